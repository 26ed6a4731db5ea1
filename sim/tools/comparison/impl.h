/* What the files of sim/tools/comparison share. */
#ifndef COMPARISON_IMPL_H
#define COMPARISON_IMPL_H

#include "comparison/comparison.h"
#include "figures/figures.h"
#include "journal/not_done.h"
#include "journal/summary.h"
#include "rules/caveat.h"
#include "scenario/added_flags.h"

struct sample {
    int64_t value;
    uint64_t seed;
};

/* One figure of one side, in all runs that have it. */
struct series {
    enum figure_kind kind;
    const char *group;            /* "" for the cluster */
    ARRAY(struct sample) samples; /* after comparison_finish: from the best to the worst */
    int64_t worst_bound; /* the least favourable one of all runs; may be FIGURE_UNBOUNDED */
    /* The runs that may be worse than their values, by more than requests in flight or the pause
     * between two polls; and that with the least favourable bound among them. */
    uint64_t uncertain_runs;
    struct figure uncertain;
    uint64_t uncertain_seed;
};

struct side {
    const struct scenario *s;
    const struct target *target;
    const char *label; /* what tells it from the other sides */
    uint64_t runs;
    uint64_t verdicts[VERDICT_COUNT];
    uint64_t first_seed[VERDICT_COUNT]; /* the lowest seed with each verdict */
    struct outcome_sums outcomes;
    ARRAY(struct series) series;
    ARRAY(int64_t) all_serve_ns;    /* of the runs that have it; see figures/all_serve.h */
    uint64_t caveats[CAVEAT_COUNT]; /* the number of runs with each kind */
    struct not_done_sums not_done;
    const char *untested; /* why the case was not tested, whatever its runs say; NULL: it was */
    enum verdict untested_verdict;
};

/* How the sides differ in a figure. */
enum difference {
    DIFFERENCE_NONE,
    DIFFERENCE_SMALL,
    DIFFERENCE_OF_TAILS,
    DIFFERENCE_OF_MEDIANS
};

/* A figure that at least one side has. */
struct subject {
    enum figure_kind kind;
    const char *group;
    const char *title;
    enum difference difference;
};

struct comparison {
    struct mem *mem;
    const struct app_commands *apps;
    const char *title;
    bool is_of_part; /* the figures are those of a part of the timeline */
    ARRAY(struct side) sides;
    ARRAY(struct subject) subjects; /* those of the cluster first, then by group */
    /* Table and picture show these: figures that differ, the most different first; with one side,
     * those that are not always 0. */
    ARRAY(struct subject) shown;
    ARRAY(struct subject) equal; /* figures with the same median, p99 and worst on all sides */
    ARRAY(struct subject) zeros; /* figures that are 0 in every run */
};

struct added_flags comparison_added_flags(const struct comparison *c);
/* Returns NULL if no run of the side has the figure. */
const struct series *side_series(const struct side *side, const struct subject *subject);
/* Appends "TITLE3 runs: TEXT" for each kind of caveat that distorts the side's metrics. */
void side_write_distortions(const struct side *side, const char *title, struct buf *out);
/* Appends such a line for each figure that has uncertain runs. */
void side_write_bounds(const struct side *side, const char *title, struct buf *out);
const char *side_platform(const struct side *side);
/* Percentile 100 is the worst run; of several equally bad ones that with the lowest seed. */
struct sample series_percentile(const struct series *series, size_t percent);
/* Appends the titles of the figures that are always 0, as a sentence; nothing if there are none. */
void comparison_zeros(const struct comparison *c, struct buf *out);
/* True if a run has not passed, or a case was not tested. */
bool comparison_has_failed(const struct comparison *c);
/* Returns the scenario of the first side if all are cases of one question; otherwise NULL. */
const struct scenario *comparison_question(const struct comparison *c);
/* agreement.c: one entry for each simulated and real side with the same scenario and server. */
void agreements_write(const struct comparison *c, struct buf *out);
void agreements_json(const struct comparison *c, struct json *j);
/* table.c: appends the command for one run as an example: a failed one if there is any, else that
 * with the worst value of the first figure of the cluster. */
void comparison_command(const struct comparison *c, struct buf *out);

#endif
