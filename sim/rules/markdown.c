/* Writes the page docs/reference/rules.md, with an entry for each rule. */
#include <ctype.h>

#include "base/text.h"
#include "impl.h"
#include "rules/explain.h"

#define PAGE_COLUMNS 120

static const char head[] =
    "# Rules\n\n"
    "A run fails only if it violates one of these rules. `quorate explain NAME` prints the entry "
    "for a rule, fingerprint,\n"
    "exemption, warning or precondition. The [glossary](../concepts/glossary.md) defines the "
    "terms.\n\n"
    "Each entry says what must hold, and where that comes from. It then gives the scope and the "
    "time limit of the check, and:\n\n"
    "* **Verdict:** the [verdict](../concepts/runs.md#verdicts) of a run that violates the rule.\n"
    "* **Fingerprint:** how the fingerprint of such a failure begins, if not with the rule's ID. "
    "`--known` accepts both.\n"
    "* **Preconditions:** a run that does not meet [one of these](#preconditions) leaves the rule "
    "wholly or partly\n"
    "  unchecked, and says so. Most rules also need etcd's API; the others say that they apply to "
    "stores.\n"
    "* **Exemptions:** the reasons for which an apparent violation is accepted. Some print a "
    "[warning](#warnings). The others\n"
    "  are only counted, in `--json`, in the results file and by `campaign --rules`.\n";

static void write_paragraph(struct buf *text, size_t indent, struct buf *out)
{
    text_wrap(out, buf_cstr(text), indent, PAGE_COLUMNS - indent);
    buf_clear(text);
}

/* Writes a clause as a sentence. The names of binaries keep their lower case. */
static void add_sentence(const char *clause, struct buf *out)
{
    const bool is_name = slice_starts_with(slice_str(clause), "etcd") ||
                         slice_starts_with(slice_str(clause), "quorate");
    buf_printf(out, "%c%s.", is_name ? *clause : toupper((unsigned char)*clause), clause + 1);
}

static bool is_shared(size_t exemption)
{
    size_t rules = 0;
    for (size_t i = 0; i < RULE_COUNT; i++) {
        rules += rule_has_exemption(rule_at(i), exemption);
    }
    return rules > 1;
}

static void add_reason(const struct exemption *exemption, struct buf *out)
{
    add_sentence(exemption->reason, out);
    if (exemption->has_caveat) {
        buf_printf(out, " Prints the warning `%s`.", caveat_name(exemption->caveat));
    }
}

static void write_preconditions(const struct rule *rule, struct buf *text, struct buf *out)
{
    for (enum need i = 0; i < NEED_COUNT; i++) {
        if ((rule->needs & 1U << i) != 0) {
            buf_printf(text, "%s`%s`", text->len > 0 ? ", " : "**Preconditions:** ",
                       need_at(i)->name);
        }
    }
    if (text->len > 0) {
        buf_add_str(out, "* ");
        write_paragraph(text, 2, out);
    }
}

/* An exemption of several rules has an entry of its own, to which they link. */
static void write_exemptions_of(const struct rule *rule, struct buf *text, struct buf *out)
{
    for (size_t i = 0; i < RULE_EXEMPTIONS_MAX && rule->exemptions[i] != EXEMPTION_NONE; i++) {
        const struct exemption *exemption = exemption_at(rule->exemptions[i]);
        if (is_shared(rule->exemptions[i])) {
            buf_printf(text, "**Exemption** [`%s`](#%s)", exemption->id, exemption->id);
        } else {
            buf_printf(text, "**Exemption** `%s`: ", exemption->id);
            add_reason(exemption, text);
        }
        buf_add_str(out, "* ");
        write_paragraph(text, 2, out);
    }
}

static void write_rule(const struct rule *rule, struct buf *text, struct buf *out)
{
    buf_printf(out, "\n### `%s`\n\n", rule->id);
    add_sentence(rule->law, text);
    write_paragraph(text, 0, out);
    if (rule->limit != NULL) {
        buf_add_str(out, "\n");
        text_wrap(out, rule->limit, 0, PAGE_COLUMNS);
    }
    buf_printf(out, "\n* **Verdict:** `%s`\n", verdict_name(rule->verdict));
    if (rule->fingerprint != NULL) {
        buf_printf(out, "* **Fingerprint:** `%s`\n", rule->fingerprint);
    }
    if (rule->any_system) {
        buf_add_str(out, "* **Applies to stores.**\n");
    }
    write_preconditions(rule, text, out);
    write_exemptions_of(rule, text, out);
}

static void write_shared_exemptions(struct buf *text, struct buf *out)
{
    buf_add_str(out, "\n## Exemptions of several rules\n");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        if (is_shared(i)) {
            buf_printf(out, "\n### `%s`\n\n", exemption_at(i)->id);
            add_reason(exemption_at(i), text);
            write_paragraph(text, 0, out);
        }
    }
}

void rules_write_markdown(struct buf *out)
{
    struct buf text = {.mem = out->mem};
    buf_add_str(out, head);
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (begins_subject(i)) {
            buf_printf(out, "\n## %s\n", rule_at(i)->subject);
        }
        write_rule(rule_at(i), &text, out);
    }
    write_shared_exemptions(&text, out);
    buf_fini(&text);
    buf_add_str(out, "\n## Warnings\n\n"
                     "The [class](verdicts.md#warnings) of a warning says what it does to the "
                     "verdict.\n\n"
                     "| warning | class | meaning |\n| --- | --- | --- |\n");
    for (enum caveat_kind i = 0; i < CAVEAT_COUNT; i++) {
        buf_printf(out, "| `%s` | %s | %s |\n", caveat_name(i), caveat_class_name(i),
                   caveat_words(i));
    }
    buf_add_str(out, "\n## Preconditions\n\n| precondition | is met if |\n| --- | --- |\n");
    for (enum need i = 0; i < NEED_COUNT; i++) {
        buf_printf(out, "| `%s` | %s |\n", need_at(i)->name, need_at(i)->condition);
    }
}
