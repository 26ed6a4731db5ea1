/* The instances of applications, and the command after `--`. */
#ifndef TIMELINE_APPS_IMPL_H
#define TIMELINE_APPS_IMPL_H

#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* trailing_command.c */
/* If the command can ask for faults of its links, leaves the machine CLIENT_HOST to it, and moves
 * the testbed's own commands to another one. */
void application_host_make(struct timeline *t);
void application_begin(struct timeline *t);

/* instance.c */
void instances_make(struct timeline *t);
void instances_begin(struct timeline *t);
/* Returns how many instances have a machine. A command that has its own counts as the last. */
size_t instance_machine_count(const struct timeline *t);
struct machine *instance_machine(const struct timeline *t, size_t index);

/* app_lines.c */
/* Lets each `printed` in the condition wait for a new line. `p` may be NULL. */
void printed_reset(struct timeline *t, const struct predicate *p);
void printed_forget(struct timeline *t, const struct predicate *p);
bool printed_since(struct timeline *t, const struct predicate *p, int64_t since_ns);
void printed_note_member(struct timeline *t, const struct member *m, const char *line);

/* app_settle.c */
/* True if instances keep running while the cluster settles. */
bool apps_outlast_timeline(const struct timeline *t);
/* Ends the faults of instances, and asks them to end unless they are still needed. */
void instances_settle(struct timeline *t);
/* True if the cluster has settled, or has stalled: it may then still serve an application. */
bool cluster_may_serve_instances(const struct timeline *t);

/* proxy_urls.c */
/* Appends the URLs of the proxies in the list, after a comma unless `out` is empty. */
void proxies_add_urls(struct timeline *t, const struct who_list *list, struct buf *out);

/* instance_hosts.c */
void instance_disks_list_idle(const struct step_state *st);
const char *instance_address(struct timeline *t, size_t index);
/* Adds the names of the instances to DNS. */
void instances_publish(struct timeline *t);

/* instance_sets.c */
uint64_t instances_ready(const struct timeline *t);
uint64_t instances_leading(const struct timeline *t);
/* Returns the names of these members and instances, such as "n1, worker.2". */
const char *hosts_named(struct timeline *t, uint64_t members, uint64_t instances);

/* instance_steps.c */
/* True if the action is about processes or machines, and may hit instances. */
bool instance_step_applies(const struct timeline *t, const struct action *a);
uint64_t instance_step_victims(const struct timeline *t, const struct action *a);
/* False if the step finds no instance to act on. A restart also starts one that is down. */
bool instance_step_hits(const struct timeline *t, const struct action *a);
/* With `alone`, the step hits no member, and finishes when it is done with its instances. */
void instance_step_begin(struct timeline *t, size_t index, bool alone);
/* Undoes what the step has done to instances, if anything. */
void instance_step_end(struct timeline *t, size_t index);
/* Goes on with a rolling restart whose instance is ready. */
void instance_step_look(struct timeline *t, size_t index);

#endif
