#include "journal/client_damage.h"

#include "base/each.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "rules/table.h"

const char *client_damage_name(enum client_damage damage)
{
    static const char *const names[DAMAGE_KINDS] = {
        [DAMAGE_SEEN] = "seen", [DAMAGE_NONE] = "none", [DAMAGE_UNKNOWN] = "unknown"};
    return names[damage];
}

/* Returns when a safety rule of Raft was first broken; INT64_MAX: never. */
static int64_t first_violation_ns(const struct journal *journal)
{
    int64_t first_ns = INT64_MAX;
    ARRAY_EACH (f, journal->failures) {
        if (f->violation != NULL && f->verdict >= VERDICT_UNSAFE) {
            first_ns = MIN(first_ns, f->time_ns);
        }
    }
    return first_ns;
}

/* True if the failure is a response that a client got, or one that it waited for in vain. */
static bool is_seen_by_clients(const struct failure *f)
{
    switch (rule_number(f->row)) {
    case RULE_AUDIT_AGREE:
    case RULE_AUDIT_KEPT:
    case RULE_APPLICATION_HISTORY:
    case RULE_SERVED:
    case RULE_WRITE_DEADLINE: return true;
    default: break;
    }
    return (f->verdict == VERDICT_UNSAFE || f->verdict == VERDICT_STALLED) &&
           (f->calls.failed != 0 ||
            strcmp(f->row->subject, rule_at(RULE_STALE_READ)->subject) == 0);
}

/* True if the failure has a known bug as its cause that has broken no invariant in this run. */
static bool has_other_cause(const struct journal *journal, const struct failure *f)
{
    ARRAY_EACH (other, journal->failures) {
        if (other->violation != NULL && other->match.bug == f->match.bug) {
            return false;
        }
    }
    return f->match.bug != NULL;
}

static const struct failure *worst_seen(const struct journal *journal, int64_t broken_ns)
{
    const struct failure *worst = NULL;
    ARRAY_EACH (f, journal->failures) {
        const bool is_later = f->is_follow_up || f->time_ns >= broken_ns;
        if (is_later && is_seen_by_clients(f) && !has_other_cause(journal, f) &&
            (worst == NULL || f->verdict > worst->verdict)) {
            worst = f;
        }
    }
    return worst;
}

/* Returns the worst failure that is not about Raft's rules; NULL: there is none. */
static const struct failure *worst_other(const struct journal *journal)
{
    const struct failure *worst = NULL;
    ARRAY_EACH (f, journal->failures) {
        if (f->violation == NULL && (worst == NULL || f->verdict > worst->verdict)) {
            worst = f;
        }
    }
    return worst;
}

/* Returns why the checks of responses can have missed damage; NULL: they cannot. */
static const char *gap_in_checks(const struct journal *journal)
{
    if (!journal_goes_on(journal) || journal->timeline_incomplete) {
        return "the run ended early";
    }
    if (history_lacks_calls(journal)) {
        return "not all responses to applications are checked";
    }
    if (journal->s->audit == AUDIT_NONE) {
        return "with `audit: none`, nobody has read the state of the members";
    }
    if (journal->epochs.count > 1) {
        return "a further cluster was started, which may lose writes";
    }
    if (journal->split != NULL) {
        return "a known bug has made members diverge";
    }
    ARRAY_EACH (caveat, journal->caveats) {
        switch (caveat->kind) {
        case CAVEAT_ORDER:
        case CAVEAT_PERMISSIONS:
        case CAVEAT_ERRORS:
        case CAVEAT_LEASE_TIMES:
        case CAVEAT_BACKUP:
        case CAVEAT_UNREAD:
        case CAVEAT_SETTLE: return caveat_words(caveat->kind);
        default: break;
        }
    }
    return NULL;
}

static size_t responses_after(const struct journal *journal, int64_t time_ns)
{
    size_t count = 0;
    ARRAY_EACH (call, journal->calls.calls) {
        count += call_is_checked(call) && call->end == CALL_END_OK && call->end_ns > time_ns;
    }
    return count;
}

struct damage_report client_damage_of(const struct journal *journal)
{
    const int64_t broken_ns = first_violation_ns(journal);
    if (broken_ns == INT64_MAX) {
        return (struct damage_report){DAMAGE_NOT_ASKED};
    }
    struct damage_report report = {DAMAGE_UNKNOWN, .failure = worst_seen(journal, broken_ns)};
    const struct failure *other = worst_other(journal);
    const char *gap = gap_in_checks(journal);
    const size_t responses = responses_after(journal, broken_ns);
    if (report.failure != NULL) {
        report.kind = DAMAGE_SEEN;
        fmt(report.text, sizeof(report.text), "saw damage: %s (%s)",
            report.failure->verdict == VERDICT_UNSAFE ? "a wrong response" : "no service",
            report.failure->checker);
    } else if (other != NULL) {
        fmt(report.text, sizeof(report.text), "may have seen damage: another check has failed too");
    } else if (gap != NULL || responses == 0) {
        fmt(report.text, sizeof(report.text), "may have seen damage: %s",
            gap != NULL ? gap : "no call succeeded after the violation");
    } else {
        report.kind = DAMAGE_NONE;
        fmt(report.text, sizeof(report.text),
            "saw no damage: all responses passed their checks, %zu of them after the violation",
            responses);
    }
    return report;
}
