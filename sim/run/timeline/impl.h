/* Functions that the files of sim/run/timeline call in each other. */
#ifndef TIMELINE_IMPL_H
#define TIMELINE_IMPL_H

#include "timeline/delegates.h"
#include "timeline/endpoints.h"
#include "timeline/timeline.h"

/* warm_up.c */
/* True if all listed members have published themselves and agree on a leader. */
bool boot_ready(const struct timeline *t);
/* Starts the command that gives the leadership to the member that the scenario names. */
void boot_transfer(struct timeline *t);
/* Begins the timeline, or fails the run if the cluster has not formed. */
void boot_end(struct timeline *t);

/* learners.c */
void learners_begin(struct timeline *t);
bool learners_have_joined(const struct timeline *t);
/* Sets `left_out` in the views of the members. */
void learners_find_staying(struct timeline *t);

/* polled_warm_up.c */
void polled_warm_up(struct engine_event *event);

/* first_keys.c: returns true once the cluster has the keys of `first-keys`; else puts them. */
bool first_keys_put(struct timeline *t);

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
bool printed_since(struct timeline *t, const struct predicate *p, int64_t since_ns);
void printed_note_member(struct timeline *t, const struct member *m, const char *line);

/* reaches.c */
void reaches_make(struct timeline *t);
/* To be called right before a step takes effect: when it fires, or at its failpoint. */
void reaches_note_step(struct timeline *t, size_t index);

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

/* member.c */
void members_make(struct timeline *t);

/* member_events.c */
void timeline_violated(struct cluster *cluster, const struct invariants_violation *v);
void timeline_observed(struct cluster *cluster, struct member *m, const struct obs_event *e);
/* Shows that the member has begun the cluster epoch with this index. */
void epoch_tell(struct timeline *t, const struct member *m, size_t index);
void role_record(struct timeline *t, struct member *m, bool down);
/* Appends the role of a member, and its term if the system reports terms. */
void role_write(const struct timeline *t, const struct member *m, struct buf *out);
/* Passes an event that a member reported to the cluster, and records a failure if the event breaks
 * a safety rule. */
void checks_observe(struct timeline *t, struct member *m, const struct obs_event *event);

/* member_check.c */
/* Checks the members that run for this step of a relay, and then finishes the step. */
void member_check_step(struct timeline *t, size_t index);

/* member_trace.c */
void trace_observed(struct timeline *t, const struct member *m, const struct obs_event *e);

/* random_start.c */
/* True if the `start` step still makes sense: the member was added and does not run, and may lose
 * its data if the step replaces it. */
bool drawn_start_prepare(struct timeline *t, size_t index);
/* False if the records would lead to the new address of a member that has not moved there. */
bool drawn_records_fit(const struct timeline *t, const struct dns_list *dns);

/* step.c */
void steps_make(struct timeline *t, size_t room);
void steps_begin(struct timeline *t);
/* To be called when a fault that the step began for a limited time has ended. */
void step_undone(struct timeline *t, size_t index);
/* Leaves out a step of a recorded run that makes no sense any more, and says so in the output. */
void step_skip(struct timeline *t, size_t index);
/* Lets the steps go on that wait for one whose fault has not happened. */
void step_pass_over(struct timeline *t, size_t index);
/* Restarts the time for which a timeline without `until` waits for its next step. */
void steps_limit_standstill(struct timeline *t);
/* Limits the time for which a timeline without `until` waits for the members that a step stops. */
void step_limit_stop(struct timeline *t, size_t index);
/* Records the final result of the command, process or condition of a step, to be checked. */
void step_conclude(struct timeline *t, size_t index);
/* To be called when the step has started the member. With `expect`, the step is concluded when the
 * member ends or the time limit is over. */
void step_watch_start(struct timeline *t, size_t index, const struct member *m);
/* Ends a timeline without `until` in which a step has failed without finishing, and all remaining
 * steps wait for that one. */
void steps_stop_if_blocked(struct timeline *t);

/* not_done.c */
/* Lists a step of the file, or a literal one, as not done; `why` follows its title. Does nothing
 * for a step that the run has added by itself, and then returns NULL instead of the entry. */
struct not_done *step_not_done(struct timeline *t, size_t index, enum not_done_kind kind,
                               const char *why);
/* Tells whoever has asked for a literal step why it was not carried out. */
void step_refuse(struct timeline *t, size_t index, const char *why);
/* To be called when a member has crashed at the place that a step has named. */
void steps_note_trapped(struct timeline *t, const struct member *m);

/* backup.c */
void backup_step_begin(struct timeline *t, size_t index);

/* action.c */
void action_do(struct timeline *t, size_t index);
void action_undo(struct timeline *t, size_t index);
/* Ends what the step has begun, as `heal` does. It starts and resumes no member. */
void action_end(struct timeline *t, size_t index);
/* Stops, crashes or pauses these members for the step. action_members_ended follows when their
 * processes have ended. */
void action_end_members(struct timeline *t, size_t index, uint64_t set);
void action_members_ended(struct timeline *t, size_t index);

/* member_sets.c */
/* Returns the members that run, or whose pod is starting them. */
uint64_t members_up(const struct timeline *t);
/* Returns the members that run or belong to the cluster. One that was added counts once it has run;
 * with `unstarted`, at once. */
uint64_t members_present(const struct timeline *t, bool unstarted);
/* Return the members that a scenario means by words such as `leader` or `majority`; bit i is member
 * i. */
uint64_t who_resolve(const struct timeline *t, const struct who *who);
uint64_t whos_resolve(const struct timeline *t, const struct who_list *list);
/* Returns the names of the members in a set, such as "n1, n2". */
const char *members_named(struct timeline *t, uint64_t set);

/* overlaps.c */
/* To be called when the step has begun its fault, when a process starts, and when one has ended. */
void overlaps_note_fault(struct timeline *t, size_t index);
void overlaps_note_start(struct timeline *t, enum host_kind kind, size_t host);
void overlaps_note_exit(struct timeline *t, enum host_kind kind, size_t host);
/* Returns the hosts on which `other` has a fault of the step's kind that outlasts the step's. */
uint64_t overlaps_shared(const struct timeline *t, size_t index, size_t other, enum host_kind kind);
/* Returns the hosts of the set whose process the end of the step may start, resume or stop. */
uint64_t overlaps_undone(const struct timeline *t, size_t index, enum host_kind kind, uint64_t set);

/* call_steps.c */
void call_steps_make(struct timeline *t);
void call_step_begin(struct timeline *t, size_t index);
/* To be called when the timer `late` of an armed step fires. */
void call_step_late(struct timeline *t, size_t index);
void call_step_end(struct timeline *t, size_t index);

/* call_conditions.c */
/* Begins to note the calls that the condition names. `p` may be NULL. */
void call_conditions_add(struct timeline *t, const struct predicate *p);
/* To be called before the process starts. */
void call_conditions_follow(struct app_process *process);
bool call_came_since(const struct timeline *t, const struct predicate *p, int64_t since_ns);

/* failpoints.c */
void failpoints_make(struct timeline *t);
void failpoint_step_begin(struct timeline *t, size_t index);
void failpoint_step_end(struct timeline *t, size_t index);
/* A new kind of line begins a phase for the failpoints with `distinct`. */
void failpoints_note_line(struct timeline *t, const struct member *m, const char *line);
/* To be called when the process of the member has ended. */
void failpoint_holds_end(struct timeline *t, const struct member *m);

/* restart.c */
void restart_begin(struct timeline *t, size_t index);
/* To be called when the members that the step has taken down have ended. */
void restart_ended(struct timeline *t, size_t index);
/* Goes on with a rolling restart whose member has joined. */
void restart_look(struct timeline *t, size_t index);

/* step_results.c */
/* Replaces the step's placeholders for results of other steps in the texts. Returns false, with the
 * reason in the step's record, if a value is not known. */
bool results_fill(struct timeline *t, size_t index, const char **texts, size_t count);
/* Gives the step's record its expectations for this server, with the present values of their
 * placeholders. */
void expect_fill(struct timeline *t, size_t index);

/* sites.c */
/* Sets the distances. To be called when all machines exist. */
void sites_make(struct timeline *t);
/* Returns the members of a site, also those that are not added yet or were removed. */
uint64_t site_members(const struct timeline *t, size_t site);

/* dns.c */
void dns_apply(struct timeline *t, const struct dns_list *list);

/* network.c */
/* What a network fault has hit. `client_links` and `link_ends` are those of struct fault. */
struct network_hit {
    const char *target; /* the names in each of its ends */
    const char *links;  /* for the row of its step; NULL: the step's own words tell them */
    uint64_t members;   /* of its ends */
    uint64_t client_links;
    uint64_t link_ends[2];
};
struct network_hit network_begin(struct timeline *t, size_t index, const char *label);
void network_heal(struct timeline *t, size_t index, const char *label);

/* link_warnings.c */
/* To be called with the running members when one has started, and with the endpoints and the
 * machine of a command when that starts. */
void link_warnings_look(struct timeline *t, uint64_t members, const struct machine *commands);

/* disk.c */
void action_disk_begin(struct timeline *t, size_t index);
void action_disk_end(struct timeline *t, size_t index);
/* Lists the step's faults that are in force and have met no request. */
void disk_list_idle(struct timeline *t, size_t index);
/* To be called right before the member's process starts. If the process would read damaged data
 * that the other members cannot replace, ends the recurring faults of its disk. */
void disk_starts(struct timeline *t, struct member *m);
/* To be called right before the power of the member's machine fails. The disk keeps the data of
 * false syncs if the other members could not replace it, unless their step began beyond the budget.
 */
void disk_power_fails(struct timeline *t, struct member *m);

/* tls.c */
bool certificates_hit(const struct timeline *t, const struct action *a);
void certificates_begin(struct timeline *t, size_t index);
void certificates_end(struct timeline *t, size_t index);
/* Ends what certificates do to links, after the timeline. Restarts members where that needs it. */
void certificates_repair(struct timeline *t);

/* machine.c */
/* `offset_ns` is how far steps have moved the machine's wall clock. */
void clock_fault_begin(struct machine *host, const struct clock_action *clock, int64_t *offset_ns);
void clock_fault_end(struct machine *host, const struct clock_action *clock, int64_t *offset_ns);
/* Like clock_fault_begin, without the jumps. */
void clock_fault_restore(struct machine *host, const struct clock_action *clock,
                         int64_t *offset_ns);
void machine_begin(struct timeline *t, size_t index);
/* Records that the step's fault of a clock or CPU replaces the earlier ones of these hosts. */
void machine_note_replacement(struct timeline *t, size_t index, uint64_t members,
                              uint64_t instances);
void machine_end(struct timeline *t, size_t index);

/* command.c */
void ctl_do(struct timeline *t, size_t index);
void ctl_hosts_make(struct timeline *t);
/* Returns the members that a command asks without `via`: all that run, except learners; if there is
 * none, those that are listed or were started before. */
uint64_t ctl_default_members(const struct timeline *t);
/* Returns the text with the present values of placeholders such as ${n1.id}. */
const char *members_fill(struct timeline *t, const char *text);

/* command_result.c */
/* Records what the command of a step has done. `result` is what it printed. */
void command_ended(struct timeline *t, const struct step_state *st, const char *result);
enum load_outcome command_call_outcome(struct timeline *t, const struct call *call);

/* command_gaps.c */
/* Lists a written command that has sent no request, or has had no effect. `error` is NULL unless it
 * has failed. */
void command_note_gap(struct timeline *t, const struct step_state *st, const char *error);

/* foreign_cluster.c */
/* Adds its machine if a step needs the directory, or if `nemesis` may draw such a step. */
void foreign_make(struct timeline *t);
void foreign_begin(struct timeline *t);
/* Ends the member at the first call, and returns its disk. */
const struct image *foreign_dir(struct timeline *t);

/* discovery.c */
/* Adds the machine of the discovery service if the scenario has one. To be called before any member
 * starts. */
void discovery_service_make(struct timeline *t);
/* Starts the discovery service, and creates the token with which the members find each other. Then
 * calls `ready`. */
void discovery_service_begin(struct timeline *t, void (*ready)(struct timeline *t));

/* initial_data.c: calls `ready` when each listed member has the scenario's `data`. */
void data_begin(struct timeline *t, void (*ready)(struct timeline *t));
void discovery_service_crash(struct timeline *t);
void discovery_service_start(struct timeline *t);

/* condition.c */
/* Evaluates a condition. Events and lines count from `since_ns` on. */
bool predicate_holds(struct timeline *t, const struct predicate *p, int64_t since_ns);
/* True if the condition of some step depends on the number of disk requests. */
bool predicates_ask_disks(const struct timeline *t);

/* probe.c */
/* Returns the flag with which clients wait `given_ns`; with 0, at least as long as the longest
 * limit of a `must`. */
const char *client_timeout_flag(struct timeline *t, int64_t given_ns);
void probes_make(struct timeline *t);
void probe_begin(struct timeline *t, struct load_client *probe);
void probes_begin(struct timeline *t);
void metrics_begin(struct timeline *t); /* metrics.c */
/* Returns the observer with which the program of a client has to be started. */
struct observer *client_observer(struct load_client *client);

/* unfinished_moves.c */
void moves_find_unfinished(struct timeline *t);

/* settle.c */
/* Returns in how many ns all these leases must have ended after the timeline, if the leader stays.
 * 0: they have; INT64_MAX: there is no leader. */
int64_t leases_left_ns(const struct timeline *t);

/* holder.c */
const struct env_program *holder_program_of(const struct load_spec *load);
void holder_add_arguments(struct timeline *t, const struct load_client *client,
                          struct arguments *args);
void holder_changed(struct timeline *t, const struct load_client *client, bool held,
                    struct slice why);

/* load.c */
void loads_make(struct timeline *t);
void loads_begin(struct timeline *t);
/* Ends the clients of `load`. To be called at the end of the timeline. */
void loads_end(struct timeline *t);

/* offline_tools.c: the tools of an unmodified server */
/* Returns which command of a tool the step is. Its `line` must have been read. */
enum tool_command tool_of_step(const struct timeline *t, size_t index);
/* Returns why the tool must not start; NULL: it may. */
const char *tool_obstacle(struct timeline *t, size_t index, enum tool_command tool,
                          const struct task_start *start);
/* Like cluster_start_command, on the node of the step. */
bool tool_launch(struct timeline *t, size_t index, enum tool_command tool, uint64_t via,
                 struct task_start start);

/* protocol_events.c */
void protocol_event(struct timeline *t, const struct member *m, enum nemesis_aim event);
/* To be called before the view of the member contains the event. */
void protocol_observe(struct timeline *t, const struct member *m, const struct obs_event *e);
/* To be called with each line that a member logs. */
void protocol_note_line(struct timeline *t, const struct member *m, const char *line);
void protocol_note_return(struct timeline *t, const struct member *m);
/* To be called when a fault of links has ended, before the views of the members show that. */
void protocol_note_healing(struct timeline *t);
/* To be called when the newest configuration has other members than before. */
void protocol_note_config(struct timeline *t, const struct oracle_config *before);
void timeline_message(struct cluster *cluster, struct member *m, const struct etcd_message *e,
                      bool sent);

/* campaigns.c */
struct campaigns *campaigns_new(struct mem *mem);
void campaigns_note(struct timeline *t, const struct member *m, struct obs_note note);
void campaigns_note_message(struct timeline *t, const struct member *m,
                            const struct etcd_message *received);
void campaigns_note_exit(struct timeline *t, const struct member *m);
/* To be called before the view of the member contains the event. */
void campaigns_observe(struct timeline *t, const struct member *m, const struct obs_event *e);

/* expiries.c */
struct expiries *expiries_new(struct mem *mem);
void expiries_note_applied(struct timeline *t, const struct member *m, int64_t lease);
void expiries_note_saved(struct cluster *cluster, struct member *m, index_t index, term_t term,
                         struct slice data);
void expiries_note_commit(struct timeline *t, const struct member *m, index_t commit);

/* situations.c */
void situation_reached(struct timeline *t, enum situation situation);
void situations_observe(struct timeline *t, const struct member *m, const struct obs_event *e);
void situations_note_event(struct timeline *t, const struct member *m, enum nemesis_aim event);
void situations_note_change(struct timeline *t, const struct oracle_config *before);
/* To be called when the view of the member has a new configuration. */
void situations_note_config(struct timeline *t, const struct member *m);
void situations_note_down(struct timeline *t, const struct member *m);

/* client_machines.c: adds a machine at this address, or at another one if that is taken. */
struct machine *client_machine_new(struct timeline *t, const char *name, const char *address);

#endif
