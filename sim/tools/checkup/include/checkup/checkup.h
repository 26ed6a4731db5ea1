/* The questions that an operator has about a cluster, as scenarios, and their answers. The caller
 * writes the scenarios into files, runs them, and passes each run back. */
#ifndef CHECKUP_CHECKUP_H
#define CHECKUP_CHECKUP_H

#include "campaign/campaign.h"
#include "checkup/state.h"

#define CHECKUP_ANSWERS_MAX 13
/* A remedy is only offered if it and its event ran with at least so many seeds. */
#define REMEDY_SEEDS 3
/* For --only: the present state, which is always assessed. */
#define CHECKUP_STATE "state"

struct play_values {
    int64_t *items; /* one for each run, sorted */
    size_t count;
    size_t cap;
};

/* One scenario, with what its runs have shown. */
struct play {
    const char *name; /* NULL: there is no such play */
    const char *title;
    const char *finding; /* the last words of its summary if it passes; may be NULL */
    struct buf text;
    bool has_data;
    bool by_chance;   /* an election decides its figures, so it needs more seeds */
    bool unexplained; /* a run did not pass, and no known bug explains it */
    uint64_t runs;
    struct play_values values[FIGURE_KIND_COUNT]; /* of the writers, or else of the cluster */
    struct outcome_sums outcomes;
    /* Of its worst run. */
    struct run_outcome outcome;
    enum verdict verdict;
    const char *failure;   /* NULL: none */
    const struct bug *bug; /* all its failures are known bugs, such as this one */
    const char *command;
};

/* From best to worst. */
enum answer_status {
    ANSWER_OK,
    ANSWER_EXPECTED, /* there is harm, which this event does to any cluster */
    ANSWER_ACCEPTED, /* by --accept */
    ANSWER_UNKNOWN,
    ANSWER_ACT,
    ANSWER_FAILED /* a rule was broken, and no known bug explains it */
};

struct answer {
    struct play event;
    struct play remedy;
    enum figure_kind measure; /* the figure that the remedy is to improve */
    uint32_t usual;           /* the harms that any cluster would have, as bits */
    const char *concern;      /* a reason to act that the files show; NULL: none */
    const char *limit;        /* what the runs cannot show; NULL: nothing special */
    const char *skipped;      /* why it is not answered; NULL: it is */
    /* A known bug that it shows, and against which users can do nothing; may be NULL. */
    const struct bug *usual_bug;
    /* Its clients use only a member that is cut off for this time; 0: it has no partition. */
    int64_t partition_ns;
    /* Replaces the outage if that lasts until an operator acts; may be NULL. */
    const char *consequence;
    const char *estimate;  /* NULL: the simulated database represents the real one */
    bool lacks_estimate;   /* `estimate` rests on none of the user's metrics */
    struct advice runbook; /* what to do in this event */
    struct advice remedy_steps;
    bool of_bugs; /* it sums up the known bugs, and has no scenario of its own */
    bool accepted;
    enum answer_status status;
};

/* The ways in which a known bug is played, in their order. */
enum trial {
    TRIAL_EVENT,      /* its shipped scenario on the user's etcd */
    TRIAL_WORKAROUND, /* the shipped scenario avoid-NAME, if there is one */
    TRIAL_UPGRADE,    /* the first scenario on the etcd of --program */
    TRIALS
};

struct checkup_bug {
    const struct bug *bug;
    enum impact impact;
    bool is_likely;       /* the ordinary use of this cluster can trigger it */
    const char *excluded; /* why this cluster cannot meet it; NULL: it can */
    const char *command;  /* NULL: it has no scenario */
    struct play plays[TRIALS];
    bool shown[TRIALS];
};

struct checkup {
    struct mem *mem;
    const struct profile *profile;
    struct cluster_state *state;
    const struct target *target; /* NULL: there is no etcd */
    const char *skipped;         /* why nothing is simulated; may be NULL */
    bool runs_bugs;              /* they were asked for, and the target is the user's version */
    const char *dir;
    struct flag_list flags; /* those that the scenarios have; the others stay with the target */
    struct answer answers[CHECKUP_ANSWERS_MAX];
    size_t count;
    ARRAY(struct checkup_bug) bugs;
    const char *bugs_version; /* that has them; NULL: it is unknown, and all bugs are listed */
    bool is_unasked;          /* only logs are known, and the user has asked for no what-if */
    bool interrupted;
};

/* Returns the name of a question that a checkup can have; NULL after the last one. */
const char *checkup_question_name(size_t index);
/* Writes the scenarios, and moves the target's flags into them where they can have them. */
void checkup_init(struct checkup *c, struct cluster_state *state, struct target *target,
                  const char *dir);
/* Keeps only some questions, and accepts the findings of some: names with commas, or NULL. Returns
 * ERR_USAGE and appends the cause to `why` for an unknown name. */
int checkup_choose(struct checkup *c, const char *only, const char *accepted,
                   struct buf *why) MUST_CHECK;
/* True if the runs of the event so far show something wrong, so that its remedy is worth running.
 */
bool checkup_needs_remedy(const struct checkup *c, const struct answer *a);
/* True if the remedy did clearly better than the event over several seeds, and served no less. */
bool remedy_helps(const struct answer *a);
void checkup_count(struct checkup *c, const struct campaign_run *run);
/* Returns the bug for which this shipped scenario has to run in a trial; NULL: none. An event is
 * repeated until its bug shows, and remedies get as many runs. */
struct checkup_bug *checkup_bug_due(struct checkup *c, enum trial trial, const struct scenario *s);
void checkup_count_bug(struct checkup *c, enum trial trial, const struct campaign_run *run);
/* Checks the answers, and sorts them, the worst first. */
void checkup_finish(struct checkup *c);
int checkup_exit(const struct checkup *c);

/* Appends what follows the present state. */
void checkup_tell(const struct checkup *c, struct buf *out);
void checkup_json(const struct checkup *c, int exit_code, struct buf *out);
/* Appends the gnuplot script for a chart of the logs, which writes chart.svg. They count from 0.
 * Returns false if there are no more. */
bool checkup_chart(const struct checkup *c, size_t number, struct buf *script);
/* `now_ns` counts from 1970. `drawn` is the HTML of those charts. */
void checkup_page(const struct checkup *c, int64_t now_ns, const struct buf *drawn,
                  struct buf *out);

#endif
