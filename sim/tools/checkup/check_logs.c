/* Findings about what the merged logs state. The past is a note; only how a log ends is a reason to
 * act, and only if no status or metrics show that it is over. */
#include "state_impl.h"

#define END_NS (10 * SEC_NS) /* a fact that ends so close to a log's last line lasts until it */

const char *history_outages(const struct profile *p)
{
    const struct log_fact *longest = NULL;
    struct buf out = {.mem = p->mem};
    size_t count = 0;
    ARRAY_EACH (fact, p->history.facts) {
        if (fact->kind == FACT_NO_LEADER) {
            count++;
            if (longest == NULL ||
                fact->to_ns - fact->from_ns > longest->to_ns - longest->from_ns) {
                longest = fact;
            }
        }
    }
    if (longest == NULL) {
        return NULL;
    }
    buf_printf(&out, "the logs show %zu time%s without a leader", count, count == 1 ? "" : "s");
    if (longest->to_ns - longest->from_ns >= p->history.election_ns) {
        buf_add_str(&out, count == 1 ? ", of at least " : ", the longest at least ");
        log_duration_write(longest->to_ns - longest->from_ns, &out);
    }
    return buf_cstr(&out);
}

static const char *since(const struct cluster_state *s, const struct log_fact *fact)
{
    struct buf out = {.mem = s->mem};
    buf_add_str(&out, "From ");
    log_time_write(fact->from_ns, &out);
    buf_add_str(&out, ": ");
    log_fact_write(&s->profile->history, fact, &out);
    return buf_cstr(&out);
}

static void advise_collection(struct advice *a)
{
    advise(a, "Find out how the cluster is now: run the script `collect` of the checkup's guide, "
              "and pass its directory with the logs of all members. Restore or remove nothing "
              "because of a log alone.");
}

static void check_end(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    const struct log_history *h = &p->history;
    const struct log_fact *last = NULL;
    if (p->has_leader || findings_of_check(s, CHECK_NO_QUORUM) != NULL) {
        return;
    }
    ARRAY_EACH (fact, h->facts) {
        bool is_long = fact->to_ns - fact->from_ns > 2 * h->election_ns;
        bool lasts = fact->is_open && is_long && fact->to_ns + END_NS >= h->to_ns;
        if (lasts && (fact->kind == FACT_NO_LEADER ||
                      (fact->kind == FACT_KNOWS_NO_LEADER && last == NULL))) {
            last = fact;
        }
    }
    if (last == NULL) {
        return;
    }
    struct state_finding *f =
        last->kind == FACT_NO_LEADER
            ? finding_add(s, CHECK_LEADERLESS_LOG, SEVERITY_CRITICAL,
                          "the logs end without a leader")
            : finding_add(s, CHECK_LEADERLESS_LOG, SEVERITY_WARNING,
                          "the log of %s ends without a leader", h->members[last->member].name);
    finding_explain(f, "%s.%s", since(s, last),
                    last->kind == FACT_NO_LEADER
                        ? ""
                        : " The logs cannot tell whether the other members have one.");
    advise_collection(&f->advice);
}

static void check_alarms(struct cluster_state *s)
{
    const struct profile *p = s->profile;
    for (size_t i = 0; i < p->total; i++) {
        if (p->members[i].status.present) {
            return;
        }
    }
    ARRAY_EACH (fact, p->history.facts) {
        if (fact->is_open && (fact->kind == FACT_NO_SPACE || fact->kind == FACT_CORRUPT)) {
            struct state_finding *f =
                finding_add(s, CHECK_LOGGED_ALARM, SEVERITY_WARNING,
                            "the logs show a %s alarm, and not that it was cleared",
                            fact->kind == FACT_NO_SPACE ? "NOSPACE" : "CORRUPT");
            finding_explain(f, "%s. Writes fail while it lasts.", since(s, fact));
            advise_collection(&f->advice);
        }
    }
}

void assess_logs(struct cluster_state *s)
{
    const char *outages = history_outages(s->profile);
    check_end(s);
    check_alarms(s);
    if (outages != NULL) {
        finding_explain(finding_add(s, CHECK_PAST_OUTAGE, SEVERITY_NOTE, "%s", outages),
                        "Members notice a lost leader or quorum after one or two election "
                        "timeouts, so such a time begins up to %s before the logs show it.",
                        checkup_time(s->mem, 2 * s->profile->history.election_ns));
    }
}
