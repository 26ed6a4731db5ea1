/* Lists of names, one per line; `*` at the end matches any rest, and `#` begins a line of remarks.
 */
#include "impl.h"

#include "base/fmt.h"
#include "base/text.h"
#include "etcd_bugs/table.h"
#include "scenario/stable_labels.h"

#define IDENTIFIER_BYTES 1024

bool list_line(struct slice *text, struct slice *line)
{
    while (text->len > 0) {
        *line = text_trim(text_line(text));
        if (line->len > 0 && line->ptr[0] != '#') {
            return true;
        }
    }
    return false;
}

bool list_names(struct slice pattern, struct slice name)
{
    if (pattern.len == 0 || pattern.ptr[pattern.len - 1] != '*') {
        return slice_eq(pattern, name);
    }
    pattern.len--;
    return name.len >= pattern.len && slice_eq(pattern, slice_of(name.ptr, pattern.len));
}

/* Removes a remark at the end of a line: a blank, `#` and the rest. */
static struct slice without_remark(struct slice line)
{
    for (size_t i = 1; i < line.len; i++) {
        if (line.ptr[i] == '#' && (line.ptr[i - 1] == ' ' || line.ptr[i - 1] == '\t')) {
            return text_trim(slice_of(line.ptr, i));
        }
    }
    return line;
}

/* True if the word is the scenario's name; each case of a scenario with `vary` has that name, too.
 */
static bool names_scenario(struct slice word, const struct scenario *s)
{
    struct slice name = slice_str(s->name);
    size_t tail = s->case_name != NULL ? strlen(s->case_name) + 1 : 0;
    return slice_eq(word, name) ||
           (tail > 0 && tail < name.len && slice_eq(word, slice_of(name.ptr, name.len - tail)));
}

static bool names_fingerprint(struct slice entry, const char *fingerprint)
{
    return list_names(entry, slice_str(fingerprint)) || run_fingerprint_refines(fingerprint, entry);
}

static bool entry_names(struct slice entry, const struct scenario *s, const char *fingerprint)
{
    if (names_fingerprint(entry, fingerprint)) {
        return true;
    }
    struct slice word = text_word(&entry);
    return names_scenario(word, s) && names_fingerprint(entry, fingerprint);
}

/* True if the entry has the fingerprint and the cause, or the beginning of the cause with a `*`. */
static bool entry_names_cause(struct slice entry, const struct scenario *s, const char *fingerprint,
                              const char *identifier)
{
    struct slice rest = entry;
    if (names_scenario(text_word(&rest), s)) {
        entry = rest;
    }
    return entry.len > strlen(fingerprint) + strlen("/*") &&
           list_names(entry, slice_str(identifier));
}

/* True if the entry is the rule's ID, or its group with any name. A `*` in another place matches
 * only fingerprints, so that an entry for those does not hide a rule with a similar ID. */
static bool entry_names_rule(struct slice entry, const struct scenario *s, const struct rule *rule)
{
    bool open = entry.len > 1 && entry.ptr[entry.len - 1] == '*';
    /* In earlier releases these two were part of member/role. */
    bool of_role =
        strcmp(rule->id, "member/learner") == 0 || strcmp(rule->id, "member/leaderless") == 0;
    return (!open || entry.ptr[entry.len - 2] == '/') &&
           (entry_names(entry, s, rule->id) || (of_role && entry_names(entry, s, "member/role")));
}

/* True if the entry has the fingerprint in the form of earlier releases, which ends with a line of
 * the scenario: step/ctl/line-7. */
static bool entry_names_line(struct slice entry, const struct scenario *s, const char *fingerprint)
{
    const char *place = strstr(fingerprint, SCENARIO_PLACE_MARK);
    int first = 0;
    int last = 0;
    if (place == NULL || text_find(entry, "/line") < 0 ||
        !scenario_place_lines(s, place + 1, &first, &last)) {
        return false;
    }
    for (int line = first; line <= last; line++) {
        char earlier[128];
        fmt(earlier, sizeof(earlier), "%.*s/line-%d", (int)(place - fingerprint), fingerprint,
            line);
        if (entry_names(entry, s, earlier)) {
            return true;
        }
    }
    return false;
}

static bool word_names_bug(struct slice word, const struct bug *bug)
{
    return bug != NULL && (slice_eq_str(word, CAMPAIGN_ETCD_BUGS) || bug_is_called(bug, word));
}

/* True if the word begins with these whole parts, or is their beginning with a star at its end. */
static bool begins_with_parts(struct slice word, const char *parts)
{
    if (parts != NULL && word.len > 1 && word.ptr[word.len - 1] == '*' &&
        word.len - 1 <= strlen(parts) && memcmp(word.ptr, parts, word.len - 1) == 0) {
        return true;
    }
    return parts != NULL && slice_starts_with(word, parts) &&
           (word.len == strlen(parts) ? strchr(parts, '/') != NULL
                                      : word.ptr[strlen(parts)] == '/');
}

bool campaign_is_entry(struct slice word)
{
    for (size_t i = 0; i < bug_count(); i++) {
        if (word_names_bug(word, bug_at(i))) {
            return true;
        }
    }
    for (size_t i = 0; i < rule_count(); i++) {
        if (begins_with_parts(word, rule_at(i)->id) ||
            begins_with_parts(word, rule_at(i)->fingerprint)) {
            return true;
        }
    }
    return false;
}

static bool entry_names_bug(struct slice entry, const struct scenario *s, const struct bug *bug)
{
    if (word_names_bug(entry, bug)) {
        return true;
    }
    struct slice word = text_word(&entry);
    return names_scenario(word, s) && word_names_bug(entry, bug);
}

bool known_has(struct slice known, const struct scenario *s, const struct run_failure *failure)
{
    struct slice line;
    char identifier[IDENTIFIER_BYTES];
    fmt(identifier, sizeof(identifier), "%s/%s", failure->fingerprint, failure->cause.name);
    while (list_line(&known, &line)) {
        struct slice entry = without_remark(line);
        if (entry_names(entry, s, failure->fingerprint) ||
            entry_names_cause(entry, s, failure->fingerprint, identifier) ||
            entry_names_rule(entry, s, failure->rule) ||
            entry_names_bug(entry, s, failure->match.bug) ||
            entry_names_line(entry, s, failure->fingerprint)) {
            return true;
        }
    }
    return false;
}

static void tell_entry(const struct campaign *c, struct slice entry, struct buf *out)
{
    bool matched = false;
    for (size_t i = 0; i < c->kinds.count; i++) {
        const struct kind *k = &c->kinds.items[i];
        for (size_t j = 0; j < k->runs.count && k->known; j++) {
            const struct scenario *s = c->parts.items[k->runs.items[j].part].s;
            if (k->runs.items[j].reason == NULL) {
                continue; /* not the first run of its scenario */
            }
            if (entry_names(entry, s, k->fingerprint) || entry_names_rule(entry, s, k->rule) ||
                entry_names_cause(entry, s, k->fingerprint, k->identifier) ||
                entry_names_bug(entry, s, k->match.bug)) {
                return;
            }
            if (entry_names_line(entry, s, k->fingerprint)) {
                buf_printf(out, "known: \"%.*s\" breaks when lines move; write \"%s %s\"\n",
                           (int)entry.len, (const char *)entry.ptr, s->name, k->fingerprint);
                matched = true;
            }
        }
    }
    if (!matched && !slice_eq_str(entry, CAMPAIGN_ETCD_BUGS)) {
        buf_printf(out, "known: \"%.*s\" matched no failure\n", (int)entry.len,
                   (const char *)entry.ptr);
    }
}

void known_tell(const struct campaign *c, struct buf *out)
{
    struct slice known = c->options.known;
    struct slice line;
    while (list_line(&known, &line)) {
        tell_entry(c, without_remark(line), out);
    }
}
