/* `quorate campaign --each-call`: a table of the calls of applications against the faults at them.
 *
 * Two runs of a scenario list the calls. Each cell of its table becomes a case in a scenario file,
 * an ordinary campaign runs those files, and the tables collect its results. Nothing is printed. */
#ifndef EACH_CALL_EACH_CALL_H
#define EACH_CALL_EACH_CALL_H

#include "campaign/campaign.h"
#include "campaign/merged.h"

#define EACH_CALL_DIR           "quorate-calls"
#define EACH_CALL_DEFAULT_CALLS 40
#define EACH_CALL_CALLS_MAX     120 /* also of rows, whose cases have to fit into one file */

struct each_call_options {
    bool is_given;
    bool only_lists; /* the cases will not run, so the results file stays as it is */
    /* The distinct calls of a table. With 0 they are EACH_CALL_DEFAULT_CALLS, and further calls
     * keep the campaign from passing. */
    uint64_t calls_max;
    struct text_list rows;        /* a row needs all words of one of these; empty: all rows */
    const char *dir;              /* for the cases and the pages; NULL: EACH_CALL_DIR */
    struct progress_meter *meter; /* for the runs that list the calls */
};

struct call_tables;

/* Returns ERR_INVALID and appends a line for each scenario of the campaign that cannot have a
 * table. It runs nothing. */
int each_call_check(const struct campaign *c, struct buf *mistakes) MUST_CHECK;
/* Locks the pages of the scenarios in these files and directories, and removes the earlier ones.
 * The shards of a campaign have the same pages, and lock none. */
int each_call_withdraw(struct text_list paths, const struct each_call_options *options,
                       bool is_shard, struct buf *why) MUST_CHECK;
/* Lists the calls of each scenario of the campaign, writes their cases, and replaces the scenarios
 * by those. The tables are allocated from `mem`. An error has a message in `why`; it is
 * ERR_CANCELED after SIGINT or SIGTERM. */
int each_call_begin(struct campaign *c, const struct each_call_options *options, struct mem *mem,
                    struct call_tables **out, struct buf *why) MUST_CHECK;
/* To be called after campaign_go. Writes the pages, and adds the tables to the results file. */
int each_call_end(struct call_tables *tables, struct buf *why) MUST_CHECK;
/* Appends the tables for a terminal of 100 columns; only commands to copy are wider. campaign_json
 * has them as `call_tables`. */
void each_call_text(const struct call_tables *tables, struct buf *out);
/* Joins the tables of all shards, if they have any, in the results file, and appends them. `out`
 * must be in a pool. Returns 0 or ERR_IO. */
int each_call_merge(struct resultdb *store, const struct merged_campaign *merged,
                    struct buf *out) MUST_CHECK;

#endif
