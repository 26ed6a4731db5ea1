/* What cluster epochs share with each other, and what they have lost. */
#include "journal/journal.h"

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

static revision_t shared(const struct journal *journal, size_t epoch)
{
    const struct epoch *e = &journal->epochs.items[epoch];
    revision_t here = check_revision(e->check, e->kept);
    return here != 0 ? here : check_revision(journal->epochs.items[e->parent].check, e->kept);
}

revision_t epoch_shares(const struct journal *journal, size_t epoch, size_t other)
{
    revision_t most = INT64_MAX;
    while (epoch != other) {
        if (epoch == 0) {
            return 0;
        }
        revision_t own = shared(journal, epoch);
        most = own < most ? own : most;
        epoch = journal->epochs.items[epoch].parent;
    }
    return most;
}

static revision_t written(const struct journal *journal, size_t epoch)
{
    return check_revision(journal->epochs.items[journal->epochs.items[epoch].parent].check,
                          UINT64_MAX);
}

uint64_t epoch_lost(const struct journal *journal, size_t epoch)
{
    revision_t kept = shared(journal, epoch);
    revision_t last = written(journal, epoch);
    return last > kept ? (uint64_t)(last - kept) : 0;
}

void epoch_words_lost(const struct journal *journal, size_t epoch, struct buf *out)
{
    uint64_t lost = epoch_lost(journal, epoch);
    if (lost == 0) {
        buf_add_str(out, "nothing");
        return;
    }
    revision_t last = written(journal, epoch);
    buf_printf(out, "%llu write%s (revision", (unsigned long long)lost, lost == 1 ? "" : "s");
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
        performed += check_performed(journal->epochs.items[i].check);
    }
    return performed;
}

uint64_t checks_violations(const struct journal *journal)
{
    uint64_t violations = 0;
    for (size_t i = 0; i < journal->epochs.count; i++) {
        violations += check_violation_count(journal->epochs.items[i].check);
    }
    return violations;
}
