/* Checks that the writes that a new cluster epoch lacks are as many as `expect: {lost: …}` allows.
 */
#include "impl.h"
#include "journal/place.h"

/* Returns the cluster epoch that the member began or joined when this step started it; SIZE_MAX:
 * none. Members that restore the same backup start together, and the first of them begins the epoch
 * for all. */
static size_t begun_by(const struct journal *journal, size_t step)
{
    const struct step_record *st = &journal->steps[step];
    size_t member = journal->s->steps[step].action.who.items[0].member;
    for (size_t i = 0; i < journal->epoch_moves.count; i++) {
        const struct epoch_move *move = &journal->epoch_moves.items[i];
        if (st->fired_ns != NEVER_NS && move->index == member && move->epoch != 0 &&
            journal->epochs.items[move->epoch].time_ns >= st->fired_ns) {
            return move->epoch;
        }
    }
    return SIZE_MAX;
}

static void fail(struct journal *journal, size_t epoch, struct position at, const char *expected)
{
    struct buf text;
    buf_init(&text, journal->mem);
    if (at.line != 0) {
        buf_printf(&text, "%s:%d:%d: ", journal->s->path, at.line, at.column);
    }
    buf_printf(
        &text,
        "the writes lost by a new cluster epoch were not as expected\nexpected  %s\ngot       ",
        expected);
    if (epoch == SIZE_MAX) {
        buf_add_str(&text, "no new cluster epoch began");
    } else {
        epoch_words_lost(journal, epoch, &text);
    }
    rule_broken(journal, RULE_EPOCH_LOST,
                (struct breach){.text = buf_cstr(&text),
                                .place = at.line != 0 ? journal_place(journal, at) : NULL});
}

void judge_lost_writes(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    /* bit i is set if the lost writes of epoch i were compared; the first epoch has lost nothing */
    uint64_t judged = 1;
    for (size_t i = 0; i < journal->s->step_count; i++) {
        const struct compare *lost = &journal->s->steps[i].expect.lost;
        if (lost->op == COMPARE_NONE) {
            continue;
        }
        size_t epoch = begun_by(journal, i);
        judged |= epoch < 64 ? bit(epoch) : 0;
        if (epoch == SIZE_MAX || !scenario_compare(lost, (int64_t)epoch_lost(journal, epoch))) {
            fail(journal, epoch, lost->at,
                 journal_text(journal, "%s %lld writes", scenario_compare_name(lost->op),
                              (long long)lost->value));
        } else {
            rule_held(journal, RULE_EPOCH_LOST);
        }
    }
    for (size_t i = 1; i < journal->epochs.count; i++) {
        bool expected = i < 64 && (judged & bit(i)) != 0;
        if (!expected && epoch_lost(journal, i) > 0) {
            fail(journal, i, (struct position){0},
                 "nothing: no start has `expect: {lost: ...}` for it");
        } else if (!expected) {
            rule_held(journal, RULE_EPOCH_LOST);
        }
    }
}
