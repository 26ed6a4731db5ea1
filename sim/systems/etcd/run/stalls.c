/* Samples the goroutines of members that may be stalled. */
#include "journal/stalls.h"

#include "etcd/run.h"
#include "goroutines.h"

struct stall_sampler {
    int64_t due_ns;
    size_t calls; /* how many have been looked at */
    size_t failures;
};

void etcd_prepare_stack_samples(struct journal *journal, struct platform *platform)
{
    (void)platform;
    journal->system_state = mem_zalloc(journal->mem, 1, sizeof(struct stall_sampler));
}

void etcd_sample_stacks(struct cluster *cluster, uint64_t members)
{
    struct journal *journal = cluster->journal;
    for (size_t i = 0; i < cluster->member_count && journal_can(journal, HAS_VIRTUAL_TIME); i++) {
        const struct member *m = &cluster->members[i];
        struct buf stacks = {.mem = cluster->mem};
        struct buf text = {.mem = cluster->mem};
        if ((members & bit(i)) != 0 && m->node != NULL && !m->view->paused &&
            task_goroutines(m->node, &stacks)) {
            goroutines_describe(buf_slice(&stacks), &text);
            struct stack_sample *sample = PUSH(journal, journal->audit.stacks);
            *sample =
                (struct stack_sample){.time_ns = journal_now(journal),
                                      .member = i,
                                      .text = journal_shared(journal, slice_str(buf_cstr(&text)))};
            buf_clear(&text);
            sample->rank = goroutines_find_stuck(buf_slice(&stacks), &text);
            sample->stuck_function =
                text.len > 0 ? journal_shared(journal, buf_slice(&text)) : NULL;
        }
        buf_fini(&stacks);
        buf_fini(&text);
    }
}

void etcd_sample_stalls(struct cluster *cluster)
{
    const struct journal *journal = cluster->journal;
    struct stall_sampler *sampler = journal->system_state;
    int64_t now_ns = journal_now(journal);
    size_t failures = journal->failures.count;
    if (failures != sampler->failures) {
        sampler->failures = failures;
        etcd_sample_stacks(cluster, UINT64_MAX);
    }
    if (now_ns < sampler->due_ns || !journal_can(journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    uint64_t slow = 0;
    for (; sampler->calls < journal->calls.calls.count; sampler->calls++) {
        const struct call *call = &journal->calls.calls.items[sampler->calls];
        if (call->queued_ns > now_ns - SLOW_CALL_NS) {
            break;
        }
        slow |= call_is_own(call) && call_is_slow(call) ? call_member_set(journal, call) : 0;
    }
    sampler->due_ns = now_ns + SLOW_CALL_NS;
    etcd_sample_stacks(cluster, slow);
}

void etcd_sample_all_stacks(const struct phase_host *host)
{
    etcd_sample_stacks(&host->timeline->cluster, UINT64_MAX);
}

void etcd_sample_unserved_reads(const struct phase_host *host)
{
    if (host->timeline->journal->examination.silent != 0) {
        etcd_sample_all_stacks(host);
    }
}
