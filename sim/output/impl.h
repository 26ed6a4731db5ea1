/* What the files of sim/output share. */
#ifndef OUTPUT_IMPL_H
#define OUTPUT_IMPL_H

#include "base/macros.h"
#include "base/text.h"
#include "diagnosis/diagnosis.h"
#include "journal/journal.h"
#include "output/conclude.h"
#include "output/difference.h"
#include "output/output.h"
#include "scenario/added_flags.h"
#include "scenario/printed_command.h"

#define PRINT_WIDTH   100
#define TITLE_COLUMNS 11

struct printing {
    const struct journal *journal;
    struct buf *out;
    bool story;
    struct buf scratch;
};

/* checklist.c: `first` is the failure that the conclusion is about; NULL: the run has passed. */
void checklist_add(const struct journal *journal, const struct failure *first,
                   const struct run_outcome *outcome, struct conclusion *c);

/* conclude.c */
/* Returns the command that replays the stored run. */
struct printed_command replay_command(const struct journal *journal, const char *options);
void save_conclusion(const struct journal *journal, struct resultdb *store, int64_t number);

/* failure_sentence.c */
/* Returns what has failed, with the expected and the actual result. */
const char *failure_sentence(const struct journal *journal, const struct failure *f,
                             struct mem *mem);

/* applications.c */
/* Returns the command after `--` if it has failed and has printed something; else NULL. */
const struct instance_view *command_with_output(const struct journal *journal);
/* Prints the lines of that command as they are. */
void print_command_output(const struct journal *journal, struct buf *out);
void print_applications(const struct journal *journal, bool story, struct buf *out);
void print_instance_state(const struct journal *journal, const struct instance_view *v,
                          struct buf *out);
void json_goals(const struct journal *journal, struct json *j);
/* holdings.c */
void print_holdings(const struct journal *journal, struct buf *out);
void json_holdings(const struct journal *journal, struct json *j);

/* canaries.c */
void print_canaries(const struct journal *journal, struct buf *out);
void json_canaries(const struct journal *journal, struct json *j);
/* Adds keys to an open object. */
void save_instances(const struct journal *journal, struct resultdb *store, int64_t number);

/* store_calls.c */
/* Returns how many of the oldest calls are not stored. */
size_t calls_left_out(const struct journal *journal);
size_t stream_messages_left_out(const struct journal *journal);
void save_calls(const struct journal *journal, struct resultdb *store, int64_t number);

/* replay_facts.c: these append the text of an artifact, or nothing. */
void write_replay_facts(const struct journal *journal, struct buf *out);
void write_replay_calls(const struct journal *journal, struct buf *out);

/* store_messages.c: returns the number of older messages that it has left out. */
uint64_t save_messages(const struct journal *journal, struct resultdb *store, int64_t number);

/* store_evidence.c */
void save_origins(const struct journal *journal, struct resultdb *store, int64_t number);
void save_evidence(const struct journal *journal, struct resultdb *store, int64_t number);

/* Writes only the metrics that the lines of the outcome do not repeat. */
void print_concise_figures(const struct journal *journal, struct buf *out);
void print_figures(const struct journal *journal, const struct run_outcome *outcome,
                   struct buf *out);
/* Adds the members of an object that say what the seed has drawn with `swarm`. */
void json_drawn(const struct run_drawn *drawn, struct json *j);
/* Writes the key "figures" and its value. */
void json_figures(const struct journal *journal, struct json *j);

/* outcome.c */
/* Writes the keys "outcome" and, for a question, "answer". */
void json_outcome(const struct journal *journal, struct json *j);
void print_outcome_lines(const struct run_outcome *outcome, struct buf *out);
/* Writes a line for each member that has exited by itself, unless the failure says so. */
void print_exits(const struct journal *journal, const struct run_outcome *outcome, struct buf *out);
/* Appends the difference, the caveats, the coverage and the answer in the form of
 * outcome_write_lines, for the page. */
void write_remarks(const struct journal *journal, struct buf *out);

/* difference.c: it lives as long as the journal. */
struct shown_difference difference_of_run(const struct journal *journal);

/* audit.c: appends nothing if the run had no audit. */
void write_audit(const struct journal *journal, struct buf *out);

/* clusters.c */
/* Writes how each further cluster epoch began, and which writes it lacks. */
void print_epochs(const struct journal *journal, struct buf *out);
/* If clusters ran side by side, writes what that means for the figures, and how each has ended. */
void print_clusters(const struct journal *journal, struct buf *out);

/* commands.c */
/* Returns what a command such as `watch` had printed when the timeline ended; NULL if the request
 * is of another kind. */
const char *command_endless_output(const struct journal *journal, size_t op);
/* Returns the index of the next call, from `from` on, that a step with `calls` has sent as this
 * request; SIZE_MAX if there is none, or if the request is of another kind. */
size_t command_next_call(const struct journal *journal, size_t op, size_t from);
/* Writes a line for each of the first calls of each step with `calls`, with tabs between: the
 * number of its row in table `op`, the times of request and answer in ns, and the outcome. */
void commands_write_calls(const struct journal *journal, struct buf *out);
/* Writes the key "commands" and its value. */
void json_commands(const struct journal *journal, struct json *j);

/* failure_page.c */
/* Writes the evidence for the worst failure, or the best of it; nothing if the run has not failed.
 * The events before the failure are only part of it if the run was recorded. */
void print_failure_page(const struct journal *journal, bool is_whole, struct buf *out);
/* Writes the evidence that a report has neither in its heading nor in its picture of the calls. */
void write_failure_analysis(const struct journal *journal, struct buf *out);
/* Writes a text in lines of at most 100 columns, each indented by `indent` spaces. */
void page_text(const char *text, size_t indent, struct buf *out);

/* failure_picture.c */
/* Appends the calls that a report draws, as contradiction_write does; nothing if there are none. */
void write_failure_calls(const struct journal *journal, const struct failure *f, struct buf *out);

/* print_text.c */
/* Writes a wrapped text, unless it is empty, with a title such as "note" in front. */
void print_titled(const char *title, const char *text, struct buf *out);
size_t print_columns(struct slice text);
/* Writes a number in groups of three digits, such as "2 811". */
void print_count(struct buf *out, uint64_t n);
/* Returns what the oracle predicted at an engine time: requests must, cannot or may succeed. */
enum oracle_state print_state_at(const struct oracle_track *track, int64_t time_ns);

/* print_table.c */
void print_rows(struct printing *t);

/* print_lanes.c */
void print_lanes(struct printing *t);

/* platform_notes.c */
/* These two write the further servers of --program, if there are any: as lines, or as the key
 * "programs" and its value. */
struct added_flags output_added_flags(const struct journal *journal);
void print_programs(const struct target *target, struct buf *out);
/* Returns who has TLS: "none", "members", also "applications", or "all". */
const char *output_tls_scope(const struct journal *journal);
void json_programs(const struct target *target, struct json *j);
void json_silent_members(const struct journal *journal, struct json *j);
void json_refusals(const struct journal *journal, struct json *j);
void print_platform_notes(const struct journal *journal, bool concise, struct buf *out);

/* hidden_inputs.c */
void print_hidden_inputs(const struct journal *journal, bool concise, struct buf *out);
void json_hidden_inputs(const struct journal *journal, struct json *j);
/* Returns the remedy for the first of them, or "". */
const char *hidden_input_advice(const struct journal *journal, struct mem *mem);
/* Appends the same as lines of output_campaign_notes. */
void add_hidden_input_notes(const struct journal *journal, struct buf *out);

/* failure_origin.c: writes the key "origin". */
void json_origin(const struct journal *journal, const struct failure *f, struct json *j);

/* known_bugs.c */
/* Returns the failure that a summary of the journal lists. */
const struct failure *failure_of(const struct journal *journal, const struct run_failure *listed);
void json_failures(const struct journal *journal, const struct run_summary *sum, struct json *j);
void save_failure_rows(const struct run_summary *sum, struct mem *mem, struct resultdb *store,
                       int64_t number);

#endif
