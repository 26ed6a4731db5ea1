/* After all clients have left, a member has to release what it held for them. */
#include "base/text.h"
#include "impl.h"
#include "timeline/temporary_files.h"

#define FIRST_PAUSE_NS (20 * MS_NS)
#define WATCHERS       "etcd_debugging_mvcc_watcher_total"

struct leak {
    bool is_known;    /* false: the member could not be examined */
    const char *name; /* NULL: there is none */
    const char *words;
};

static struct leak find_goroutine(struct auditing *a, size_t member)
{
    struct buf stacks = {.mem = a->mem};
    struct leak leak = {.is_known = task_goroutines(a->cluster->members[member].node, &stacks)};
    struct buf name = {.mem = a->mem};
    if (a->inspector->find_busy(buf_slice(&stacks), &name)) {
        leak.name = buf_cstr(&name);
        leak.words = text_printf(a->journal->mem, "has a goroutine in %.*s",
                                 (int)(strrchr(leak.name, '/') - leak.name), leak.name);
    }
    buf_fini(&stacks);
    return leak;
}

/* Returns the end of the fingerprint, which tells different causes apart. */
static const char *gauge_suffix(struct auditing *a, size_t member, const char *gauge,
                                struct slice value)
{
    if (slice_starts_with(value, "-")) {
        return "/negative";
    }
    struct buf stacks = {.mem = a->mem};
    bool is_in_process = strcmp(gauge, WATCHERS) == 0 && a->inspector->has_own_watcher != NULL &&
                         task_goroutines(a->cluster->members[member].node, &stacks) &&
                         a->inspector->has_own_watcher(buf_slice(&stacks));
    buf_fini(&stacks);
    return is_in_process ? "/in-process" : "";
}

static struct leak find_gauge(struct auditing *a, size_t member)
{
    static const char *const gauges[] = {WATCHERS, "etcd_debugging_mvcc_slow_watcher_total",
                                         "etcd_server_proposals_pending",
                                         "etcd_debugging_mvcc_pending_events_total"};
    struct leak leak = {.is_known = auditing_run(a, AUDIT_METRICS, bit(member)) != 0};
    for (size_t i = 0; i < COUNT(gauges) && leak.is_known && leak.name == NULL; i++) {
        const char *line =
            strstr(a->metrics[member], text_printf(a->journal->mem, "\n%s ", gauges[i]));
        struct slice rest = slice_str(line != NULL ? line + strlen(gauges[i]) + 2 : "0");
        struct slice value = slice_cut(&rest, '\n');
        if (!slice_eq_str(value, "0")) {
            leak.name = text_printf(a->journal->mem, "%s%s", gauges[i],
                                    gauge_suffix(a, member, gauges[i], value));
            leak.words = text_printf(a->journal->mem, "reports %s %s", gauges[i],
                                     text_copy_slice(a->journal->mem, value));
        }
    }
    return leak;
}

static struct leak find_file(struct auditing *a, size_t member)
{
    const struct temporary_file file = temporary_file_find(&a->cluster->members[member]);
    struct leak leak = {.is_known = true, .name = file.kind};
    if (file.name != NULL) {
        leak.words = text_printf(a->journal->mem, "has the temporary file %s", file.name);
    }
    return leak;
}

static void report(struct auditing *a, enum rule_name rule, size_t member, struct leak leak,
                   int64_t waited_ns)
{
    sample_stacks(a, bit(member));
    a->leaking |= bit(member);
    /* A file of a known bug must not hide another one. */
    for (; leak.name != NULL;
         leak = rule == RULE_AUDIT_FILES ? find_file(a, member) : (struct leak){0}) {
        const char *what =
            text_printf(a->journal->mem, "%llds after its last client has left, %s still %s",
                        (long long)(waited_ns / SEC_NS), name_of(a, member), leak.words);
        rule_broken(a->journal, rule,
                    (struct breach){.what = what, .place = leak.name, .members = bit(member)});
    }
}

/* A member passes as soon as it is seen without a leak. Requests may run until etcd's timeout. */
static void check(struct auditing *a, enum rule_name rule, uint64_t members,
                  struct leak (*find)(struct auditing *, size_t))
{
    struct journal *journal = a->journal;
    int64_t waited_ns = 0;
    for (int64_t pause_ns = FIRST_PAUSE_NS; members != 0 && auditing_goes_on(a); pause_ns *= 10) {
        uint64_t leaking = 0;
        EACH_MEMBER (i, members) {
            const struct leak leak = find(a, i);
            if (leak.name != NULL && waited_ns < a->timeout_ns) {
                leaking |= bit(i);
            } else if (leak.name != NULL) {
                report(a, rule, i, leak, waited_ns);
            } else if (leak.is_known) {
                rule_held(journal, rule);
            } else if (journal->members[i].running && rule == RULE_AUDIT_GOROUTINES) {
                journal_add_caveat(journal, CAVEAT_NOT_CHECKED,
                                   "the goroutines of a member could not be read", 1);
            }
        }
        members = leaking;
        if (members != 0) {
            pause_ns = MIN(pause_ns, a->timeout_ns - waited_ns);
            auditing_wait(a, pause_ns);
            waited_ns += pause_ns;
        }
    }
}

void auditing_check_goroutines(struct auditing *a)
{
    uint64_t members = 0;
    if (a->inspector->find_busy == NULL || !journal_can(a->journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    EACH_MEMBER (i, a->journal->audit.read & ~a->stalled & ~a->leaking) {
        members |= machine_disk_is(a->cluster->members[i].host, DISK_IS_WELL) ? bit(i) : 0;
    }
    check(a, RULE_AUDIT_GOROUTINES, members, find_goroutine);
}

void auditing_check_gauges(struct auditing *a)
{
    check(a, RULE_AUDIT_GAUGES, auditing_required(a), find_gauge);
}

void auditing_check_files(struct auditing *a)
{
    uint64_t members = 0;
    EACH_MEMBER (i, a->journal->audit.read & journal_running(a->journal) & ~a->stalled) {
        members |= temporary_files_are_checked(&a->cluster->members[i]) ? bit(i) : 0;
    }
    check(a, RULE_AUDIT_FILES, members, find_file);
}
