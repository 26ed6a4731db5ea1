/* What a run on an unmodified server needs on both platforms: the program, a scenario without
 * impossible faults, and a verdict that does not blame the server for the platform. */
#include "base/text.h"
#include "journal/renamed_flags.h"
#include "journal/rule_results.h"
#include "pods/pods.h"
#include "processes/processes.h"
#include "run.h"
#include "scenario/etcd_resolver.h"
#include "scenario/tree.h"
#include "simulated/simulated.h"
#include "target/snapshot_writes.h"

#define COLUMNS 98

bool run_has_processes(const struct scenario *s, const struct run_options *options)
{
    return options->target != NULL || options->apps.beside != NULL || s->app_count > 0;
}

int run_find_target(const char *name, struct target *target, struct buf *why)
{
    if (target_names_store(name)) {
        return target_find_store(name, simulated_describe, target, why);
    }
    int err = target_find(name, simulated_ask, target, why);
    if (err == 0 && !target->simulated) {
        target->seccomp_err = processes_check_seccomp();
        target->lacks |= processes_check_namespaces() != 0 ? bit(CAN_FAULT_PACKETS) : 0;
    }
    return err;
}

bool run_misfit(const struct app_commands *commands, const struct scenario *s, struct position *at,
                struct buf *why)
{
    return members_are_pods(&commands->member) && pods_misfit(&commands->member, s, at, why);
}

size_t run_app_refusals(const struct app_commands *commands, const struct scenario *s,
                        struct position *first, struct buf *out)
{
    struct buf why = {.mem = out->mem};
    struct position at;
    if (run_misfit(commands, s, &at, &why)) {
        char *line =
            text_printf(out->mem, "%s:%d:%d: %s", s->path, at.line, at.column, buf_cstr(&why));
        text_wrap(out, line, 2, COLUMNS);
        mem_free(out->mem, line);
        buf_fini(&why);
        return 1;
    }
    if (members_are_pods(&commands->member) && pods_refuse(&commands->member, s, out)) {
        return 1;
    }
    return target_app_refusals(commands, s, first, out);
}

/* Says what becomes of the size of WAL segments, for which etcd has no flag. */
static enum not_done_kind describe_wal_segments(const struct target *server,
                                                const struct flag *flag, struct buf *text)
{
    buf_printf(text, "%s lacks the flag --%s", server->version, flag->name);
    if (!server->simulated) {
        return NOT_DONE_DROPPED;
    }
    if (target_wal_segment_bytes(slice_str(flag->value)) == 0) {
        buf_add_str(text, ", and the value is no number of bytes from 1024 to 1073741824");
        return NOT_DONE_DROPPED;
    }
    if (target_wal_segment_variable(server) == 0) {
        buf_add_str(text, ", and its variable wal.SegmentSizeBytes was not found in the binary");
        return NOT_DONE_DROPPED;
    }
    buf_add_str(text, ", so its variable wal.SegmentSizeBytes was set in memory instead");
    return NOT_DONE_RENAMED;
}

static void list_flag(struct run *run, enum not_done_kind kind, const struct flag *flag,
                      struct buf *text)
{
    struct not_done *entry =
        kind == NOT_DONE_DROPPED
            ? journal_drop_flag(run->journal, flag, buf_cstr(text))
            : journal_not_done(run->journal, kind, flag->at.line, buf_cstr(text));
    entry->flag = flag->name;
}

/* Lists the flags that the server does not get as written. Those from `asked` on were drawn; they
 * are only tried, unless they change the server's memory. */
static void try_flags(struct run *run, const struct target *server, const struct flag_list *flags,
                      size_t asked)
{
    for (size_t i = 0; i < flags->count; i++) {
        const struct flag *flag = &flags->items[i];
        struct buf text = {.mem = run->mem};
        enum not_done_kind kind = NOT_DONE_DROPPED;
        bool is_ignored = target_ignores(server, slice_str(flag->name));
        bool is_listed = i < asked;
        if (is_ignored && strcmp(flag->name, WAL_SEGMENT_FLAG) == 0) {
            kind = describe_wal_segments(server, flag, &text);
            is_listed = is_listed || kind == NOT_DONE_RENAMED;
        } else if (is_ignored) {
            buf_printf(&text, "%s lacks the flag --%s", server->version, flag->name);
        } else if (strcmp(flag->name, "log-level") == 0 && strcmp(flag->value, "error") == 0) {
            kind = NOT_DONE_REPLACED;
            buf_add_str(&text,
                        "--log-level=error is not passed on, because Quorate needs the whole log");
        } else if (target_renames(server, flag, &text)) {
            kind = NOT_DONE_RENAMED;
        }
        if (is_listed && kind == NOT_DONE_RENAMED) {
            journal_rename_flag(run->journal, flag->name, flag->at.line, buf_cstr(&text));
        } else if (is_listed && text.len > 0) {
            list_flag(run, kind, flag, &text);
        }
        buf_fini(&text);
    }
}

void unmodified_try_flags(struct run *run, size_t asked)
{
    const struct target *target = run->journal->options.target;
    for (size_t k = 0; k <= target->program_count; k++) {
        const struct target *server = k == 0 ? target : &target->programs[k - 1];
        try_flags(run, server, &run->s->flags, asked);
        for (size_t i = 0; i < run->s->member_count; i++) {
            try_flags(run, server, &run->s->members[i].flags, SIZE_MAX);
        }
        for (size_t i = 0; i < run->s->step_count; i++) {
            const struct action *a = &run->s->steps[i].action;
            if (a->program == NULL || target_program(target, a->program) == server) {
                try_flags(run, server, &a->flags, SIZE_MAX);
            }
        }
    }
    journal_omit_keys(run->journal, target->omitted_keys);
}

static void set_snapshot_writes(struct run *run, struct scenario *own, uint64_t writes)
{
    struct step *steps = mem_zalloc(run->mem, own->step_count + 1, sizeof(steps[0]));
    for (size_t i = 0; i < own->step_count; i++) {
        steps[i] = own->steps[i];
        scenario_set_snapshot_writes(&steps[i].action.ctl, writes, run->mem);
    }
    own->steps = steps;
}

/* The built-in clients have no TLS in the simulator, so they need a plaintext port. */
static void choose_tls(struct run *run, struct scenario *own)
{
    const struct run_options *options = &run->journal->options;
    const enum tls_scope wanted = target_tls_scope(options->target, own);
    if (wanted != TLS_ALL || target_can(options->target, HAS_CLIENT_TLS)) {
        scenario_set_tls(own, wanted, run->mem);
        return;
    }
    own->has_tls_port =
        options->apps.beside != NULL || own->app_count > 0 || own->has_start_command;
    if (own->tls == TLS_ALL && !own->has_tls_port) {
        const bool is_optional = own->is_client_tls_optional;
        journal_not_done_as(
            run->journal, NOT_DONE_DROPPED, own->tls_at.line,
            text_printf(run->mem, "only members use TLS in the simulator%s",
                        is_optional ? "" : "; write `tls: where-possible`, or use real processes"),
            is_optional);
    }
    scenario_set_tls(own, TLS_MEMBERS, run->mem);
    if (scenario_hides_plaintext(own)) {
        scenario_move_plaintext(own, run->mem);
    }
}

/* The flags of the options override those of the scenario. A recording has both, and says which are
 * copies. */
static void merge_flags(struct run *run, const struct scenario *s, struct scenario *own)
{
    const struct target *target = run->journal->options.target;
    struct flag_list options = {0};
    for (size_t i = 0; i < target->flags.count; i++) {
        etcd_flags_set(&options, target->flags.items[i], run->mem);
    }
    const size_t count = s->flags.count + options.count;
    struct text_list *copied = &own->from.copied_flags;
    own->flags = (struct flag_list){.items = mem_zalloc(run->mem, count + 1, sizeof(struct flag))};
    *copied = (struct text_list){.items = mem_zalloc(run->mem, count + 1, sizeof(char *))};
    for (size_t i = 0; i < count; i++) {
        const bool is_option = i >= s->flags.count;
        const struct flag *flag =
            is_option ? &options.items[i - s->flags.count] : &s->flags.items[i];
        const bool is_copy = !is_option && text_is_among(flag->name, s->from.copied_flags.items,
                                                         s->from.copied_flags.count);
        if (is_copy && target->ignores_copied_flags) {
            continue;
        }
        if ((is_option || is_copy) && !text_is_among(flag->name, copied->items, copied->count)) {
            copied->items[copied->count++] = flag->name;
        }
        size_t k = 0;
        while (k < own->flags.count && strcmp(flag_short_name(own->flags.items[k].name),
                                              flag_short_name(flag->name)) != 0) {
            k++;
        }
        own->flags.items[k] = *flag;
        own->flags.count += k == own->flags.count;
    }
}

const struct scenario *unmodified_scenario(struct run *run, const struct scenario *s)
{
    const struct target *target = run->journal->options.target;
    struct scenario *own = mem_alloc(run->mem, sizeof(*own));
    struct buf removed = {.mem = run->mem};
    *own = *s;
    if (target_snapshot_writes(target) > 0) {
        set_snapshot_writes(run, own, target_snapshot_writes(target));
    }
    own->members = mem_zalloc(run->mem, s->member_count + 1, sizeof(s->members[0]));
    for (size_t i = 0; i < s->member_count; i++) {
        own->members[i] = s->members[i]; /* a store changes their client URLs */
    }

    own->has_start_command = members_are_pods(&run->journal->options.apps.member);
    merge_flags(run, s, own);
    choose_tls(run, own);
    target_limit_nemesis(target, own, &removed);
    if (removed.len > 0) {
        buf_add_str(&removed, ": this platform does not support these random faults");
        /* Without `nemesis`, the file names no kind of fault, so a missing one is no gap. */
        const bool is_optional = own->plan.is_optional || tree_get(s->root, "nemesis") == NULL;
        buf_add_str(&removed,
                    is_optional ? "" : "; remove them, or write `optional: true` in `nemesis`");
        journal_not_done(run->journal, is_optional ? NOT_DONE_NOT_DRAWN : NOT_DONE_DROPPED, 0,
                         buf_cstr(&removed));
    }
    return own;
}

const struct step *unmodified_steps(struct run *run, const struct scenario *s)
{
    const uint64_t writes = target_snapshot_writes(run->journal->options.target);
    struct scenario own = *s;
    if (writes > 0) {
        set_snapshot_writes(run, &own, writes);
    }
    scenario_set_tls(&own, run->s->tls, run->mem);
    if (scenario_hides_plaintext(run->s)) {
        scenario_move_plaintext(&own, run->mem);
    }
    return own.steps;
}

void unmodified_keep_stacks(struct run *run)
{
    const char *name = run->journal->options.stacks_of;
    for (size_t i = 0; i < run->journal->member_count && name != NULL; i++) {
        const struct member *m = &run->timeline->cluster.members[i];
        struct buf text = {.mem = run->mem};
        if (strcmp(m->spec->name, name) == 0 && m->node != NULL && task_stacks(m->node, &text)) {
            run->journal->platform.stacks = buf_cstr(&text);
        }
    }
    for (size_t i = 0; i < run->journal->instance_count && name != NULL; i++) {
        struct task *task = instance_task(run->timeline, i);
        struct buf text = {.mem = run->mem};
        if (strcmp(task->name, name) == 0 && task_stacks(task, &text)) {
            run->journal->platform.stacks = buf_cstr(&text);
        }
    }
}

void unmodified_check(struct run *run)
{
    const struct platform *platform = run->platform;
    struct journal *journal = run->journal;
    for (size_t i = 0; i < platform->unread_connections.count; i++) {
        journal_add_caveat(journal, CAVEAT_UNREAD, platform->unread_connections.items[i], 1);
    }
    if (platform->trouble == NULL || platform->is_driver_trouble) {
        return;
    }
    /* Failures may be its consequences, but no application excuses an earlier violation of safety,
     * and nothing excuses a broken invariant after which the run has only continued. */
    journal->settle.timed_out = false;
    for (size_t i = journal->failures.count; i-- > 0;) {
        const struct failure *f = &journal->failures.items[i];
        const bool stands =
            platform->is_application_trouble || (journal->broken.event != 0 && !f->is_follow_up);
        if (!stands || f->verdict != VERDICT_UNSAFE || f->time_ns >= journal_now(journal)) {
            run_drop_failure(run, i);
        }
    }
    if (platform->trouble_kind == NULL) {
        const char *text = text_printf(journal->mem, "this machine failed, not the cluster: %s",
                                       platform->trouble);
        rule_broken(journal, RULE_MACHINE_WORKS, (struct breach){.text = text});
        return;
    }
    /* Real processes have neither runbooks, pods, images nor other stores. */
    const bool needs_simulator = journal->s->runbook || run->timeline->pods != NULL ||
                                 journal->options.apps.image_count > 0 ||
                                 platform->driver_record != NULL;
    const char *advice =
        "real processes do not have this limit, so try --on etcd or --on quorated. "
        "There, a command changes your real files";
    const char *text = text_printf(journal->mem, "%s\nthe simulator cannot continue such a run",
                                   platform->trouble);
    rule_broken(
        journal, RULE_SIMULATOR_ABLE,
        (struct breach){.text = text,
                        .advice = platform->is_process_trouble && !needs_simulator ? advice : NULL,
                        .name = platform->trouble_kind});
}
