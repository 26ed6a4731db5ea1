/* Writes the page docs/reference/rules.md. Each row of the table is one line of it. */
#include "impl.h"
#include "rules/explain.h"

static const char head[] =
    "# Rules\n\n"
    "A run fails only by one of these rules. `quorate explain NAME` prints the row for a rule,\n"
    "fingerprint, excuse, caveat or precondition. A fingerprint begins with the rule's ID unless\n"
    "the row names another. `--known` accepts both.\n\n"
    "Each case of a rule holds, is [excused](#excuses), or breaks the rule. A run that lacks one\n"
    "of the [preconditions](#preconditions) does not judge the rule, or some of its cases, and "
    "says so. MUST, CANNOT\n"
    "and the bound are those of [the oracle](../reference/verdicts.md#the-oracle). \"Thesis\" is "
    "Diego\n"
    "Ongaro's *Consensus: Bridging Theory and Practice*.\n";

static void write_rule(const struct rule *rule, struct buf *out)
{
    buf_printf(out, "| `%s`", rule->id);
    if (rule->fingerprint != NULL) {
        buf_printf(out, " (fingerprint `%s`)", rule->fingerprint);
    }
    buf_printf(out, " | %s | %s", verdict_name(rule->verdict), rule->law);
    if (rule->limit != NULL) {
        buf_printf(out, ". %s", rule->limit);
    }
    buf_add_str(out, " |");
    const char *comma = "";
    for (enum need i = 0; i < NEED_COUNT; i++) {
        if ((rule->needs & 1U << i) != 0) {
            buf_printf(out, "%s `%s`", comma, need_at(i)->name);
            comma = ",";
        }
    }
    buf_add_str(out, " |");
    for (size_t i = 0; i < RULE_EXEMPTIONS_MAX && rule->exemptions[i] != EXEMPTION_NONE; i++) {
        buf_printf(out, "%s `%s`", i > 0 ? "," : "", exemption_at(rule->exemptions[i])->id);
    }
    buf_add_str(out, " |\n");
}

static void write_exemptions(struct buf *out)
{
    buf_add_str(out, "\n## Excuses\n\n"
                     "An excuse without a caveat is counted only in `--json`, in the results file "
                     "and by `campaign --rules`.\n\n"
                     "| excuse | applies if | caveat |\n| --- | --- | --- |\n");
    for (size_t i = EXEMPTION_NONE + 1; i < EXEMPTION_COUNT; i++) {
        const struct exemption *exemption = exemption_at(i);
        buf_printf(out, "| `%s` | %s |", exemption->id, exemption->reason);
        if (exemption->has_caveat) {
            buf_printf(out, " `%s`", caveat_name(exemption->caveat));
        }
        buf_add_str(out, " |\n");
    }
}

void rules_write_markdown(struct buf *out)
{
    buf_add_str(out, head);
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (begins_subject(i)) {
            buf_printf(out,
                       "\n## %s\n\n| rule | verdict | law and limit | preconditions | excuses |\n"
                       "| --- | --- | --- | --- | --- |\n",
                       rule_at(i)->subject);
        }
        write_rule(rule_at(i), out);
    }
    write_exemptions(out);
    buf_add_str(out, "\n## Caveats\n\n| kind | meaning |\n| --- | --- |\n");
    for (enum caveat_kind i = 0; i < CAVEAT_COUNT; i++) {
        buf_printf(out, "| `%s` | %s |\n", caveat_name(i), caveat_words(i));
    }
    buf_add_str(out, "\n## Preconditions\n\n| precondition | holds if | is lacking if |\n"
                     "| --- | --- | --- |\n");
    for (enum need i = 0; i < NEED_COUNT; i++) {
        buf_printf(out, "| `%s` | %s | %s |\n", need_at(i)->name, need_at(i)->condition,
                   need_at(i)->lack);
    }
}
