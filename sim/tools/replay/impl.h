/* What the parts of a replay share. Functions with a result of type int return the exit code. */
#ifndef REPLAY_IMPL_H
#define REPLAY_IMPL_H

#include "output/replay_facts.h"
#include "replay/replay.h"
#include "replay/trace_printer.h"

/* replay.c */
int replay_list_calls(const struct replay *r, const struct run_calls *calls);
/* True for the options that look at more than the trace and the calls. */
bool replay_needs_live_run(const struct replay *r);
/* Warns that the run ends at this time of the journal, before --until. */
void replay_warn_of_end(const struct replay *r, const struct journal *journal, int64_t end_ns);

/* stored_selection.c */
struct stored_selection {
    struct replay_facts facts;
    struct run_calls calls; /* without a log unless the selection needs them */
    enum verdict verdict;   /* up to --until */
};

/* True if the options only select lines or calls, and the results file has all of these. */
bool stored_selection_find(const struct replay *r, struct stored_selection *stored);
int stored_selection_print(const struct replay *r, struct stored_selection *stored,
                           struct line_printer *print);
/* Prints the trace up to --until without causes, and with the calls if they have a log.
 * Returns 0, or ERR_IO after a message. */
int replay_print_stored_lines(const struct replay *r, struct run_calls calls,
                              struct line_printer *print);

/* stored_causes.c */
struct stored_causes *stored_causes_new(const struct replay *r, struct resultdb_trace *trace,
                                        const struct replay_facts *facts);
/* Returns the words for the line's cause, which last until the next call. */
const char *stored_causes_describe(struct stored_causes *c, const struct resultdb_line *line);

/* changed_inputs.c */
/* Starts no program. Compares the servers' binaries, the commands, and the files that they name. */
bool replay_inputs_seem_unchanged(const struct replay *r);
/* After saved_run_choose_platform: also compares images, charts, tools and libraries. */
bool replay_opened_inputs_are_unchanged(const struct replay *r);

/* stored_run.c */
int replay_show_stored(const struct replay *r, struct line_printer *print);
bool replay_can_show_stored_trace(const struct replay *r);
int replay_show_foreign_trace(const struct replay *r, struct line_printer *print);

/* replay_check.c */
/* Says whether the repetition was the stored run. */
int replay_compare(const struct replay *r, const struct run *run);
/* Likewise for a repetition that has stopped at --until, but it only warns of differences. */
void replay_compare_beginning(const struct replay *r, const struct run *run);

#endif
