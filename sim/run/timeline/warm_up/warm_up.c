/* The warm-up; see runner.h. If the scenario names a leader, leadership is transferred to that
 * member during the warm-up, by `quoratectl move-leader`. */
#include "apps/apps_impl.h"
#include "clients/clients_impl.h"
#include "faults/faults_impl.h"
#include "journal/rule_results.h"
#include "members/members_impl.h"
#include "steps/steps_impl.h"
#include "warm_up_impl.h"

#include "base/duration.h"
#include "base/text.h"
#include "timeline/canaries.h"

bool boot_ready(const struct timeline *t)
{
    size_t leader = journal_leader(t->journal);
    if (!journal_can(t->journal, SEES_ROLES)) {
        return t->journal->epochs.items[0].complete;
    }
    bool lacks_voters = t->journal->system->founders_join_singly &&
                        t->journal->newest.voter_count < t->s->listed_count;
    if (leader == SIZE_MAX || lacks_voters) {
        return t->member_count == 0;
    }
    for (size_t i = 0; i < t->s->listed_count; i++) {
        const struct member *m = &t->members[i];
        if (!m->view->running || !m->view->published ||
            m->view->term != t->journal->members[leader].term ||
            m->view->leader != t->journal->members[leader].id) {
            return false;
        }
    }
    return learners_have_joined(t) &&
           (t->pods == NULL || t->pod_delegate->are_ready(t, t->pod_delegate->replicas(t)));
}

static void begin_timeline(struct timeline *t)
{
    t->journal->phase = RUN_TIMELINE;
    if (t->stranger != NULL && !t->s->cold) {
        (void)foreign_dir(t);
    }
    /* Output rows about the warm-up are only shown with --story. */
    for (size_t i = 0; i < t->journal->rows.count; i++) {
        t->journal->rows.items[i].kind = ROW_STORY;
    }
    size_t leader = journal_leader(t->journal);
    if (leader != SIZE_MAX) {
        struct buf text = {.mem = t->mem};
        role_write(t, &t->members[leader], &text);
        journal_add_member_row(t->journal, ROW_PLAIN, ROW_SAYS_ELECTED, leader, buf_cstr(&text));
    }
    for (size_t i = 0; i < t->member_count; i++) {
        const struct member *m = &t->members[i];
        t->notes[i].disk_requests_before =
            m->host != NULL ? machine_disk_totals(m->host).requests : 0;
    }
    probes_begin(t);
    metrics_begin(t);
    loads_begin(t);
    instances_begin(t);
    canaries_begin(t);
    steps_begin(t);
    if (t->journal->draws) {
        t->events->draws_begin(t->listener);
    }
    if (t->journal->options.apps.beside != NULL) {
        application_begin(t);
    }
    if (t->journal->options.console != NULL) {
        t->events->console_wanted(t->listener);
    }
}

static void not_formed(struct timeline *t, const char *why)
{
    const char *text = text_printf(
        t->journal->mem, "the cluster had not formed when the timeline was to begin: %s%s", why,
        oracle_elections_are_sure(&t->journal->oracle.timeouts)
            ? ""
            : "\nthe election timeout is short for the RTT between the sites");
    rule_broken(t->journal, RULE_FORMED, (struct breach){.text = text});
}

/* A pod's defect is the better explanation, so this fails the run if there is one. */
static bool pods_serve(struct timeline *t)
{
    return t->pods == NULL || t->pod_delegate->check(t, "at the end of the warm-up");
}

void boot_end(struct timeline *t)
{
    if (!t->s->cold && !boot_ready(t)) {
        if (!pods_serve(t)) {
            return;
        }
        not_formed(t, journal_can(t->journal, SEES_ROLES)
                          ? "not every listed member serves and follows one leader"
                          : "not every listed member serves");
        return;
    }
    if (t->s->leader_given && journal_leader(t->journal) != t->s->leader) {
        if (pods_serve(t)) {
            not_formed(t, "leadership could not be transferred to the scenario's `leader`");
        }
        return;
    }
    if (!t->s->cold) {
        rule_held(t->journal, RULE_FORMED);
    }
    begin_timeline(t);
}

static void on_zero(struct engine_event *event)
{
    boot_end(container_of(event, struct timeline, boot_event));
}

static void on_handed(struct task *node, void *data)
{
    (void)node;
    ((struct timeline *)data)->warm_up_transferring = false;
}

void boot_transfer(struct timeline *t)
{
    const char *words[] = {"move-leader",
                           text_printf(t->journal->mem, "%llx",
                                       (unsigned long long)t->journal->members[t->s->leader].id)};
    const char *name = ++t->warm_up_transfers == 1
                           ? "move-leader"
                           : text_printf(t->journal->mem, "move-leader-%zu", t->warm_up_transfers);
    t->warm_up_transferring = true;
    ctl_launch(t, name, UINT64_C(1) << journal_leader(t->journal), words, 2, 0, on_handed, t);
}

/* Called LINKS_OLD_NS before the timeline begins. If the cluster has formed and another member
 * leads than the scenario demands, transfers leadership by `quoratectl move-leader`. */
static void on_half(struct engine_event *event)
{
    struct timeline *t = container_of(event, struct timeline, boot_event);
    size_t leader = journal_leader(t->journal);
    event->run = on_zero;
    engine_set(t->engine, event, t->journal->zero_ns);
    if (boot_ready(t) && t->s->leader_given && leader != t->s->leader) {
        boot_transfer(t);
    }
}

static void start_members(struct timeline *t)
{
    if (t->s->cold) {
        t->boot_event.run = journal_can(t->journal, SEES_EVENTS) ? on_zero : polled_warm_up;
        engine_set(t->engine, &t->boot_event, t->journal->zero_ns);
        return;
    }
    for (size_t i = 0; i < t->s->listed_count; i++) {
        if (!timeline_start_member(t, &t->members[i], NULL)) {
            not_formed(t, "a listed member could not be started");
        }
    }
    learners_begin(t);
    t->boot_event.run = journal_can(t->journal, SEES_EVENTS) ? on_half : polled_warm_up;
    engine_set(t->engine, &t->boot_event,
               !journal_can(t->journal, SEES_EVENTS) ? journal_now(t->journal)
                                                     : t->journal->zero_ns - LINKS_OLD_NS);
}

void boot_begin(struct timeline *t)
{
    t->journal->phase = RUN_BOOTING;
    t->cluster.changed = true;
    t->boot_event.kind = ENGINE_STEP;
    foreign_begin(t);
    if (t->service != NULL) {
        discovery_service_begin(t, start_members);
    } else if (t->s->data.given) {
        data_begin(t, start_members);
    } else {
        start_members(t);
    }
}
