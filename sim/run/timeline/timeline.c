/* Creates the machines, members, clients and steps of a scenario. */
#include "apps/apps_impl.h"
#include "calls/calls_impl.h"
#include "clients/clients_impl.h"
#include "commands/commands_impl.h"
#include "events/events_impl.h"
#include "faults/faults_impl.h"
#include "members/members_impl.h"
#include "network/network_impl.h"
#include "steps/steps_impl.h"
#include "timeline/adoption.h"
#include "timeline/canaries.h"
#include "warm_up/warm_up_impl.h"

struct timeline *timeline_new(struct journal *journal, struct platform *platform,
                              const struct timeline_events *events, void *listener)
{
    struct timeline *t = mem_zalloc(journal->mem, 1, sizeof(*t));
    t->s = journal->s;
    t->mem = journal->mem;
    t->journal = journal;
    t->platform = platform;
    t->engine = platform->engine;
    t->events = events;
    t->listener = listener;
    t->rng = engine_rng(t->engine, "scenario", 0);
    t->leader_known = SIZE_MAX;
    instances_publish(t);
    dns_apply(t, &t->s->dns);
    failpoints_make(t);
    call_steps_make(t);
    members_make(t);
    events->members_made(listener, t);
    instances_make(t);
    ctl_hosts_make(t);
    application_host_make(t);
    discovery_service_make(t);
    probes_make(t);
    loads_make(t);
    steps_make(t, journal->draws ? journal->step_limit : t->s->step_count + ADOPTED_STEPS_MAX);
    reaches_make(t);
    foreign_make(t);
    sites_make(t);
    canaries_make(t);
    t->asks_disks = predicates_ask_disks(t);
    journal->client_count = t->probe_count + t->clients.count;
    return t;
}

void timeline_free_images(struct timeline *t)
{
    for (size_t i = 0; i < t->s->step_count; i++) {
        if (t->steps[i].image != NULL) {
            platform_free_image(t->platform, t->steps[i].image);
        }
    }
    if (t->foreign != NULL) {
        platform_free_image(t->platform, t->foreign);
    }
}
