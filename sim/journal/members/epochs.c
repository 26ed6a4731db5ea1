/* What cluster epochs share with each other, and what they have lost. */
#include "journal/backups.h"
#include "journal/responder.h"

#include "base/macros.h"
#include "base/text.h"

size_t epoch_of_answer(const struct journal *journal, member_id_t member, int64_t time_ns)
{
    for (size_t i = journal->epoch_moves.count; i > 0; i--) {
        const struct epoch_move *move = &journal->epoch_moves.items[i - 1];
        if (move->member == member && move->time_ns <= time_ns) {
            return move->epoch;
        }
    }
    return 0;
}

size_t epoch_of_machine(const struct journal *journal, size_t index, int64_t time_ns)
{
    for (size_t i = journal->epoch_moves.count; i > 0; i--) {
        const struct epoch_move *move = &journal->epoch_moves.items[i - 1];
        if (move->index == index && move->time_ns <= time_ns) {
            return move->epoch;
        }
    }
    return 0;
}

bool epochs_overlap(const struct journal *journal)
{
    for (size_t i = 0; i < journal->member_count && journal->epochs.count > 1; i++) {
        if (journal->members[i].running && journal->members[i].epoch != journal->epoch) {
            return true;
        }
    }
    return false;
}

size_t epoch_rival(const struct journal *journal, size_t epoch)
{
    size_t rival = SIZE_MAX;
    bool answered = false;
    for (size_t i = 0; i < journal->calls.calls.count && (rival == SIZE_MAX || !answered); i++) {
        const struct call *call = &journal->calls.calls.items[i];
        bool of_keys = call->method == METHOD_PUT || call->method == METHOD_DELETE_RANGE ||
                       call->method == METHOD_TXN || method_is_range(call->method);
        if (!of_keys || !call_is_checked(call) || call->end != CALL_END_OK ||
            call->end_ns < journal->epochs.items[epoch].served_ns ||
            call->end_ns <= journal->epochs.items[epoch].time_ns) {
            continue;
        }
        /* The response of a proxy names the member behind it. */
        const size_t member = call_went_to_proxy(journal, call)
                                  ? call_responder(journal, call)
                                  : journal_find_endpoint(journal, call->route->endpoint);
        if (member == SIZE_MAX) {
            continue;
        }
        size_t by = epoch_of_machine(journal, member, call->sent_ns);
        bool is_news = by == epoch
                           ? !answered
                           : by < epoch && rival == SIZE_MAX && !epoch_is_trial(journal, by);
        if (is_news && !call_is_serializable_range(call, journal->mem)) {
            answered = answered || by == epoch;
            rival = by < epoch ? by : rival;
        }
    }
    return answered && !epoch_is_trial(journal, epoch) ? rival : SIZE_MAX;
}

revision_t epoch_shared(const struct journal *journal, size_t epoch)
{
    const struct epoch *e = &journal->epochs.items[epoch];
    if (e->backup != NULL && e->backup->epoch == SIZE_MAX) {
        return 0;
    }
    if (e->polled) {
        return e->first > e->bump ? e->first - e->bump : 0;
    }
    revision_t here = invariants_revision(e->check, e->kept);
    return here > e->bump ? here - e->bump
                          : invariants_revision(journal->epochs.items[e->parent].check, e->kept);
}

/* Returns the last revision that is no loss. The first one belongs to no write. */
static revision_t shared(const struct journal *journal, size_t epoch)
{
    revision_t kept = epoch_shared(journal, epoch);
    return kept > 1 ? kept : 1;
}

static revision_t written(const struct journal *journal, size_t epoch)
{
    return journal->epochs.items[journal->epochs.items[epoch].parent].revision;
}

static uint64_t lost_after(const struct journal *journal, size_t epoch, revision_t kept)
{
    if ((journal->epochs.items[epoch].polled && journal->epochs.items[epoch].first == 0) ||
        epoch_is_trial(journal, epoch)) {
        return 0;
    }
    revision_t lost = written(journal, epoch) - kept;
    /* The revisions that a restore has skipped are no writes. */
    for (size_t i = journal->epochs.items[epoch].parent; i != 0;) {
        const struct epoch *e = &journal->epochs.items[i];
        lost -= epoch_shared(journal, i) >= kept ? e->bump : 0;
        i = e->origin == EPOCH_FOUNDED ? 0 : e->parent;
    }
    return lost > 0 ? (uint64_t)lost : 0;
}

void epoch_words_start(const struct journal *journal, size_t epoch, struct buf *out)
{
    const struct epoch *e = &journal->epochs.items[epoch];
    if (!e->polled) {
        buf_printf(out, " after entry %llu", (unsigned long long)e->kept);
    } else if (e->backup != NULL && e->backup->epoch == SIZE_MAX) {
        buf_add_str(out, " from a backup of another cluster");
    } else if (e->first != 0) {
        buf_printf(out, " after revision %lld%s", (long long)epoch_shared(journal, epoch),
                   e->first_in_doubt ? " or earlier" : "");
    }
}

uint64_t epoch_lost(const struct journal *journal, size_t epoch)
{
    return lost_after(journal, epoch, shared(journal, epoch));
}

uint64_t epoch_lost_at_most(const struct journal *journal, size_t epoch)
{
    const struct epoch *e = &journal->epochs.items[epoch];
    if (!e->first_in_doubt) {
        return epoch_lost(journal, epoch);
    }
    const revision_t above_least = e->first > e->least ? e->first - e->least : e->first;
    const revision_t kept = shared(journal, epoch) - MIN(e->doubtful_writes, above_least);
    return lost_after(journal, epoch, MAX(kept, 1));
}

void epoch_words_lost(const struct journal *journal, size_t epoch, struct buf *out)
{
    uint64_t lost = epoch_lost(journal, epoch);
    if (journal->epochs.items[epoch].polled && journal->epochs.items[epoch].first == 0) {
        buf_add_str(out, "an unknown number of writes, because its status could never be read");
        return;
    }
    if (lost == 0) {
        buf_add_str(out, "nothing");
        return;
    }
    revision_t last = written(journal, epoch);
    buf_printf(out, "%llu write%s (revision", (unsigned long long)lost, text_plural(lost));
    if (lost > 1) {
        buf_printf(out, "s %lld to", (long long)shared(journal, epoch) + 1);
    }
    buf_printf(out, " %lld)", (long long)last);
}

uint64_t checks_count(const struct journal *journal)
{
    return journal->member_events;
}

uint64_t checks_performed(const struct journal *journal)
{
    uint64_t performed = 0;
    for (size_t i = 0; i < journal->epochs.count; i++) {
        performed += invariants_performed(journal->epochs.items[i].check);
    }
    return performed;
}

uint64_t checks_violations(const struct journal *journal)
{
    uint64_t violations = 0;
    for (size_t i = 0; i < journal->epochs.count; i++) {
        violations += invariants_violation_count(journal->epochs.items[i].check);
    }
    return violations;
}
