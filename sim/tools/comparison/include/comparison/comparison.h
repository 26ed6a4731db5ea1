/* Puts the figures of many runs side by side. A side is one case of a scenario on one platform. For
 * each figure it has the median, the 99th percentile and the worst value over the seeds.
 *
 * Percentiles are by nearest rank, counted from the best value: 99 % of the runs are no worse than
 * the 99th percentile, also for a share served. Runs count whatever their verdict, if they have the
 * figure. The module prints nothing and starts no runs. */
#ifndef COMPARISON_COMPARISON_H
#define COMPARISON_COMPARISON_H

#include "campaign/campaign.h"

/* So many runs show whether the simulator and real processes agree. Single ones are too noisy. */
#define AGREEMENT_SEEDS     5
#define AGREEMENT_REAL_RUNS 3

struct comparison;

/* agreement.c: true if the first runs in the simulator, and the second is the same server on real
 * processes. NULL is the built-in server. */
bool comparison_simulates(const struct target *simulated, const struct target *real);

/* `title` says which runs are compared, and `is_of_part` that their figures are of a part of the
 * timeline. The title, the scenarios and the targets have to live as long as the comparison, which
 * is freed with the pool of `mem`. */
struct comparison *comparison_new(struct mem *mem, const char *title, bool is_of_part,
                                  const struct app_commands *apps);
/* Adds a side. They are shown in this order. `target` is NULL for the simulator. */
void comparison_add_side(struct comparison *c, const struct scenario *s,
                         const struct target *target);
/* Adds a run to the side with its scenario. */
void comparison_add_run(struct comparison *c, const struct campaign_run *run);
/* Marks the sides that this finished campaign has not tested. */
void comparison_add_gaps(struct comparison *c, const struct campaign *campaign);
/* To be called once, after the last run and before the functions below. */
void comparison_finish(struct comparison *c);

/* table.c: appends a table for a terminal. */
void comparison_table(const struct comparison *c, struct buf *out);
/* formats.c: appends one JSON object and a newline. */
void comparison_json(const struct comparison *c, struct buf *out);
/* Appends a line of titles, and a line for each side and figure (RFC 4180). */
void comparison_csv(const struct comparison *c, struct buf *out);
/* Appends a gnuplot script that writes NAME.svg and NAME.png. */
void comparison_script(const struct comparison *c, const char *name, struct buf *out);
/* page.c: appends a page that needs no other file. `svg` is the picture of that script, or empty;
 * `notes` are lines about the platforms. */
void comparison_page(const struct comparison *c, struct slice svg, const char *notes,
                     struct buf *out);

#endif
