#define _GNU_SOURCE /* for memfd_create */
#include "self_check/self_checks.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/fmt.h"
#include "base/macros.h"
#include "journal/journal.h"
#include "replay/twice.h"
#include "runner/checkpoint.h"
#include "runner/moments.h"
#include "simulated/inspection.h"

#define ONE_MEMBER "members: 1\nboot: quick\n"
#define WRITES     "probe: {put: 100ms}\n"
#define FAILOVER \
    "members: 3\nboot: quick\n" WRITES "timeline: [{at: 200ms, crash: leader, for: 500ms}]\n"
#define PAUSES "nemesis: {failpoints: {chance: 100%, in: [mvcc.], kinds: pause, for: 1ms..5ms}}\n"
#define VALUE  "written-by-the-self-check"

const struct self_check self_checks[] = {
    {"built-in", FAILOVER "until: 5s\n", false, PROOF_WRITES, "successful requests"},
    {"etcd", FAILOVER "until: 1s\n", true, PROOF_MESSAGES, "Raft messages"},
    {"tls", "tls: true\nmembers: 2\nboot: quick\n" WRITES "until: 300ms\n", true, PROOF_MESSAGES,
     "decrypted Raft messages"},
    {"preemption", ONE_MEMBER WRITES "until: 300ms\n", true, PROOF_POINTS,
     "runs that differ without preemption points"},
    {"failpoints", ONE_MEMBER WRITES PAUSES "until: 500ms\n", true, PROOF_FAILPOINTS,
     "failpoints that fired"},
    {"application", ONE_MEMBER "timeline: [{at: 0s, ctl: put key " VALUE "}]\nuntil: 300ms\n", true,
     PROOF_PROCESSES, "reads by a child process of etcdctl"},
    {"forks", ONE_MEMBER WRITES "checkpoint: {at: 200ms, seeds: 16}\nuntil: 500ms\n", true,
     PROOF_FORK, "runs forked from a checkpoint"},
};
const size_t self_check_count = COUNT(self_checks);

struct attempt {
    struct run_sink sink;
    const struct self_check *check;
    struct check_result *result;
    struct scenario *s;
    char path[64]; /* of the scenario, for the other process */
    struct run_options options;
    uint64_t messages;
};

/* The result of a run, which a fork can send as bytes. */
struct ending {
    uint64_t trace_hash;
    uint64_t events;
    uint64_t seen;
    char problem[1024]; /* "": the run has passed, or has found a known bug of etcd */
};

static void count_message(struct run_sink *sink, const struct run_line *line)
{
    container_of(sink, struct attempt, sink)->messages += strcmp(line->kind, "raft") == 0;
}

static uint64_t count_proof(const struct attempt *a, const struct run *run)
{
    const struct journal *journal = run_journal(run);
    uint64_t count = 0;
    switch (a->check->proof) {
    case PROOF_MESSAGES: return a->messages;
    case PROOF_FAILPOINTS:
        for (size_t i = 0; i < journal->faults.count; i++) {
            count += journal->faults.items[i].function != NULL;
        }
        return count;
    case PROOF_PROCESSES:
        for (size_t i = 0; i < journal->instance_events.count; i++) {
            const char *line = journal->instance_events.items[i].line;
            count += line != NULL && strcmp(line, VALUE) == 0;
        }
        return count;
    case PROOF_WRITES: return run_summary(run).ops_ok;
    case PROOF_POINTS:
    case PROOF_FORK: break;
    }
    return 1;
}

static struct ending ending_of(const struct attempt *a, const struct run *run)
{
    const struct run_summary sum = run_summary(run);
    struct ending end = {sum.trace_hash, sum.events, count_proof(a, run), ""};
    if (sum.verdict != VERDICT_PASS && sum.match.bug == NULL) {
        struct buf reason = {.mem = a->result->why.mem};
        run_reason(run, &reason);
        fmt(end.problem, sizeof(end.problem), "%s: %s", verdict_name(sum.verdict),
            buf_cstr(&reason));
    }
    return end;
}

static struct ending run_here(struct attempt *a)
{
    struct run_options options = a->options;
    options.sink = &a->sink;
    options.record = true;
    struct run *run = run_new(a->s, &options);
    run_go(run);
    const struct ending end = ending_of(a, run);
    run_free(run);
    return end;
}

static void adopt_seed(struct run *run, struct slice request, void *data)
{
    (void)request;
    run_adopt_seed(run, ((const struct attempt *)data)->options.seed);
}

static void report_ending(struct run *run, struct slice request, void *data, struct buf *response)
{
    (void)request;
    const struct ending end = ending_of(data, run);
    buf_add(response, &end, sizeof(end));
}

static struct ending run_forked(struct attempt *a)
{
    struct ending end = {.problem = "not forked from its checkpoint; is QUORATE_NO_FORK set?"};
    struct buf response = {.mem = a->result->why.mem};
    struct checkpoint checkpoint;
    checkpoint_open(&checkpoint, &(struct checkpoint_options){.s = a->s,
                                                              .run = a->options,
                                                              .at_ns = a->s->checkpoint.at_ns,
                                                              .adapt = adopt_seed,
                                                              .report = report_ending,
                                                              .data = a});
    if (checkpoint_fork(&checkpoint, slice_str("run"), &response) && response.len == sizeof(end)) {
        memcpy(&end, response.ptr, sizeof(end));
    }
    checkpoint_close(&checkpoint);
    return end;
}

/* A preemption point takes virtual time, so the trace hash shows whether one was ever passed. */
static struct ending run_with_and_without_points(struct attempt *a)
{
    struct ending end = run_here(a);
    simulated_omit_points(true);
    const struct ending without = run_here(a);
    simulated_omit_points(false);
    end.seen = end.trace_hash != without.trace_hash;
    if (end.problem[0] == '\0') {
        memcpy(end.problem, without.problem, sizeof(end.problem));
    }
    return end;
}

static struct ending run_first(struct attempt *a)
{
    if (a->check->proof == PROOF_FORK) {
        return run_forked(a);
    }
    return a->check->proof == PROOF_POINTS ? run_with_and_without_points(a) : run_here(a);
}

static enum check_status run_and_repeat(struct attempt *a)
{
    const struct target *target = a->options.target;
    struct buf *why = &a->result->why;
    const struct ending end = run_first(a);
    a->result->trace_hash = end.trace_hash;
    a->result->seen = end.seen;
    if (end.problem[0] != '\0') {
        buf_printf(why, "the run is %s\n", end.problem);
        return CHECK_FAILED;
    }
    struct buf comparison = {.mem = why->mem};
    int err =
        twice_compare(&(struct twice_run){.path = a->path,
                                          .seed = a->options.seed,
                                          .inputs = {.on = target != NULL ? target->name : NULL,
                                                     .apps = a->options.apps}},
                      end.trace_hash, end.events, &comparison);
    if (err != 0) {
        buf_add_slice(why, buf_slice(&comparison));
        return err == ERR_CORRUPT ? CHECK_DIFFERS : CHECK_FAILED;
    }
    if (end.seen == 0) {
        buf_printf(why, "the run repeats, but there are no %s\n", a->check->proof_text);
        return CHECK_FAILED;
    }
    return CHECK_REPEATS;
}

/* The scenario's file is in memory, so the check needs no writable directory. */
static enum check_status run_scenario(struct attempt *a)
{
    struct buf *why = &a->result->why;
    struct buf text = {.mem = why->mem};
    size_t mistakes = 0;
    enum check_status status = CHECK_FAILED;
    buf_printf(&text, "version: 2\nscenario: self-check\n%s", a->check->scenario);
    int fd = memfd_create("self-check", MFD_CLOEXEC);
    fmt(a->path, sizeof(a->path), "/proc/%d/fd/%d", (int)getpid(), fd);
    if (fd < 0 || write(fd, text.ptr, text.len) != (ssize_t)text.len ||
        access(a->path, R_OK) != 0) {
        buf_printf(why, "no file can be made in memory (memfd_create, /proc): %s\n",
                   strerror(errno));
        status = CHECK_NOT_RUN;
    } else if (scenario_parse(buf_slice(&text), a->path, &a->s, why, &mistakes) == 0) {
        status = run_and_repeat(a);
    }
    scenario_free(a->s);
    if (fd >= 0) {
        close(fd);
    }
    return status;
}

void self_check_run(const struct self_check *check, const struct target *etcd, uint64_t seed,
                    struct check_result *result)
{
    struct attempt a = {.sink = {count_message},
                        .check = check,
                        .result = result,
                        .options = run_options_default(seed)};
    const char *command[] = {NULL, "lock", "mutex", "--", NULL, "get", "key", NULL};
    a.options.target = check->needs_etcd ? etcd : NULL;
    if (check->proof == PROOF_PROCESSES) {
        command[0] = command[4] = target_etcdctl(etcd, result->why.mem);
        a.options.apps.beside = command;
    }
    if (a.options.apps.beside != NULL && command[0] == NULL) {
        buf_printf(&result->why, "there is no etcdctl; put it beside %s\n", etcd->path);
        result->status = CHECK_NOT_RUN;
        return;
    }
    result->status = run_scenario(&a);
}
