/* Writes rows of the table for a terminal, and as JSON. */
#include "rules/explain.h"

#include "base/text.h"
#include "impl.h"

#define FIELD_INDENT 15
#define ID_COLUMNS   38

void rule_write_command(const struct rule *rule, struct buf *out)
{
    buf_add_str(out, "quorate explain ");
    text_shell_word(out, rule->id);
}

void rules_write_list(struct buf *out)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (begins_subject(i)) {
            buf_printf(out, "%s%s\n", i > 0 ? "\n" : "", rule_at(i)->subject);
        }
        buf_printf(out, "  %-*s", ID_COLUMNS - 2, rule_at(i)->id);
        text_wrap(out, rule_at(i)->law, ID_COLUMNS, LINE_COLUMNS - ID_COLUMNS);
    }
}

static void field(struct buf *out, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void field(struct buf *out, const char *name, const char *format, ...)
{
    struct buf text = {.mem = out->mem};
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    buf_printf(out, "  %-*s", FIELD_INDENT - 2, name);
    text_wrap(out, buf_cstr(&text), FIELD_INDENT, LINE_COLUMNS - FIELD_INDENT);
    buf_fini(&text);
}

static void title(struct buf *out, const char *kind, const char *name)
{
    buf_printf(out, "%s%s %s\n", out->len > 0 ? "\n" : "", kind, name);
}

static void write_rule(const struct rule *rule, struct buf *out)
{
    title(out, "rule", rule->id);
    field(out, "must hold", "%s", rule->law);
    if (rule->limit != NULL) {
        field(out, "scope", "%s", rule->limit);
    }
    field(out, "verdict", "%s (exit %d)", verdict_name(rule->verdict), verdict_exit(rule->verdict));
    field(out, "fingerprint", "%s%s", rule_fingerprint(rule),
          rule_parts(rule).name.len == 0 ? "/..." : "");
    for (enum need i = 0; i < NEED_COUNT; i++) {
        if ((rule->needs & 1U << i) != 0) {
            field(out, "checked if", "%s (%s)", need_at(i)->condition, need_at(i)->name);
        }
    }
    for (size_t i = 0; i < RULE_EXEMPTIONS_MAX && rule->exemptions[i] != EXEMPTION_NONE; i++) {
        const struct exemption *exemption = exemption_at(rule->exemptions[i]);
        field(out, "exempt if", "%s (%s%s%s)", exemption->reason, exemption->id,
              exemption->has_caveat ? "; warning " : "",
              exemption->has_caveat ? caveat_name(exemption->caveat) : "");
    }
}

/* Writes the rules that list the exemption, or that have one of the preconditions. */
static void field_rules(struct buf *out, size_t exemption, unsigned needs)
{
    struct buf list = {.mem = out->mem};
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (rule_has_exemption(rule_at(i), exemption) || (rule_at(i)->needs & needs) != 0) {
            list_next(&list);
            buf_add_str(&list, rule_at(i)->id);
        }
    }
    field(out, "rules", "%s", buf_cstr(&list));
    buf_fini(&list);
}

void rules_write_text(const struct rule_choice *choice, struct buf *out)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (choice->rules[i]) {
            write_rule(rule_at(i), out);
        }
    }
    for (enum caveat_kind i = 0; i < CAVEAT_COUNT; i++) {
        if (choice->caveats[i]) {
            title(out, "warning", caveat_name(i));
            field(out, "means", "%s", caveat_words(i));
            field(out, "class", "%s", caveat_class_name(i));
            if (*caveat_remedy(i) != '\0') {
                field(out, "remedy", "%s", caveat_remedy(i));
            }
        }
    }
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        const struct exemption *exemption = exemption_at(i);
        if (choice->exemptions[i]) {
            title(out, "exemption", exemption->id);
            field(out, "applies if", "%s", exemption->reason);
            field(out, "warning", "%s",
                  exemption->has_caveat ? caveat_name(exemption->caveat)
                                        : "none; --json and `campaign --rules` count it");
            field_rules(out, i, 0);
        }
    }
    for (enum need i = 0; i < NEED_COUNT; i++) {
        if (choice->needs[i]) {
            title(out, "precondition", need_at(i)->name);
            field(out, "holds if", "%s", need_at(i)->condition);
            field_rules(out, EXEMPTION_NONE, 1U << i);
        }
    }
}

static void json_rule(const struct rule *rule, struct json *j)
{
    json_object(j);
    json_text(j, "id", rule->id);
    json_text(j, "subject", rule->subject);
    json_text(j, "law", rule->law);
    json_text(j, "limit", rule->limit != NULL ? rule->limit : "");
    json_text(j, "verdict", verdict_name(rule->verdict));
    json_number(j, "exit", (uint64_t)verdict_exit(rule->verdict));
    json_text(j, "fingerprint", rule_fingerprint(rule));
    json_needs(j, "needs", rule->needs);
    json_key_array(j, "excuses");
    for (size_t i = 0; i < RULE_EXEMPTIONS_MAX && rule->exemptions[i] != EXEMPTION_NONE; i++) {
        json_cstr(j, exemption_at(rule->exemptions[i])->id);
    }
    json_array_end(j);
    json_object_end(j);
}

static void json_exemption(size_t number, struct json *j)
{
    const struct exemption *exemption = exemption_at(number);
    json_object(j);
    json_text(j, "id", exemption->id);
    json_text(j, "reason", exemption->reason);
    json_text(j, "caveat", exemption->has_caveat ? caveat_name(exemption->caveat) : "");
    json_rules_of(j, number);
    json_object_end(j);
}

static void json_need(enum need need, struct json *j)
{
    json_object(j);
    json_text(j, "id", need_at(need)->name);
    json_text(j, "condition", need_at(need)->condition);
    json_key_array(j, "rules");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if ((rule_at(i)->needs & 1U << need) != 0) {
            json_cstr(j, rule_at(i)->id);
        }
    }
    json_array_end(j);
    json_object_end(j);
}

/* JSON names exempts and preconditions by their IDs, so it has those of the chosen rules, too. */
static struct rule_choice with_references(const struct rule_choice *choice)
{
    struct rule_choice all = *choice;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        for (size_t k = 0; k < EXEMPTION_COUNT && choice->rules[i]; k++) {
            all.exemptions[k] |= rule_has_exemption(rule_at(i), k);
        }
        for (enum need k = 0; k < NEED_COUNT && choice->rules[i]; k++) {
            all.needs[k] |= (rule_at(i)->needs & 1U << k) != 0;
        }
    }
    return all;
}

void rules_write_json(const struct rule_choice *choice, struct buf *out)
{
    const struct rule_choice all = with_references(choice);
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_array(&j, "rules");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (all.rules[i]) {
            json_rule(rule_at(i), &j);
        }
    }
    json_array_end(&j);
    json_key_array(&j, "excuses");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        if (all.exemptions[i]) {
            json_exemption(i, &j);
        }
    }
    json_array_end(&j);
    json_key_array(&j, "caveats");
    for (enum caveat_kind i = 0; i < CAVEAT_COUNT; i++) {
        if (all.caveats[i]) {
            json_object(&j);
            json_text(&j, "kind", caveat_name(i));
            json_text(&j, "class", caveat_class_name(i));
            json_text(&j, "text", caveat_words(i));
            json_object_end(&j);
        }
    }
    json_array_end(&j);
    json_key_array(&j, "needs");
    for (enum need i = 0; i < NEED_COUNT; i++) {
        if (all.needs[i]) {
            json_need(i, &j);
        }
    }
    json_array_end(&j);
    json_object_end(&j);
    buf_add_str(out, "\n");
}
