/* Shows the journal of a run: on a terminal, as JSON, as rows of a results file, and as a scenario.
 * runner/runner.h describes the formats. */
#ifndef OUTPUT_OUTPUT_H
#define OUTPUT_OUTPUT_H

#include "figures/figures.h"
#include "journal/summary.h"
#include "scenario/scenario.h"
#include "store/store.h"

struct journal;

/* export_scenario.c */
void output_scenario(const struct journal *journal, const char *build, struct buf *out);
void output_fired(const struct journal *journal, int64_t *fired_ns, size_t count);
struct run_past output_past(const struct journal *journal, int64_t time_ns);

/* story.c */
void output_story(struct journal *journal, size_t lines, struct buf *out);

/* member_state.c */
bool output_member_state(const struct journal *journal, const char *member, struct buf *out);

/* print.c */
void output_print(const struct journal *journal, const char *build, bool story, struct buf *out);
void output_json(const struct journal *journal, const char *build, struct buf *out);

/* store_rows.c */
void output_save(const struct journal *journal, const char *build, struct store *store,
                 int64_t number);
/* Returns what store_begin has to know of the row that run_save_summary will write. */
struct store_source run_source(const struct scenario *s, const struct run_summary *sum, bool whole);
/* Stores only the row of table `run`, from a summary that may come from another process. With
 * `whole`, the row has the text of the scenario. */
void run_save_summary(const struct scenario *s, uint64_t seed, const char *build,
                      const struct run_summary *sum, bool whole, struct store *store,
                      int64_t number);

/* figures.c */
/* Stores the rows of table `figure`, from figures that may come from another process. */
void run_save_figures(const struct scenario *s, const struct figures *figures, struct store *store,
                      int64_t number);

/* outcomes.c */
void output_outcomes(const struct journal *journal, struct buf *out);

/* Appends which figures of an unmodified program in the simulator mean nothing. */
void output_computing_note(struct buf *out);
/* Appends where etcd differs (see etcd_differences), and the beginning of a line, to which the
 * caller adds the command for sim:etcd. */
void output_etcd_note(unsigned differences, struct buf *out);

#endif
