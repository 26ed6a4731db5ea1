/* What the files of sim/tools/each_call share. */
#ifndef EACH_CALL_IMPL_H
#define EACH_CALL_IMPL_H

#include "base/duration.h"
#include "base/each.h"
#include "base/json.h"
#include "campaign/sums.h"
#include "conclusion/conclusion.h"
#include "each_call/each_call.h"
#include "journal/journal.h"
#include "scenario/app_call.h"

/* The labels of steps in the file of the cases. */
#define OUTAGE_LABEL "table-outage"
#define HEALED_LABEL "table-healed"
#define FAULT_LABEL  "table-fault"
#define SECOND_LABEL "table-second-break"

enum call_stage {
    STAGE_START,
    STAGE_STEADY,
    STAGE_TAKEOVER, /* while the outage cuts off the leader */
    STAGE_RECOVERY,
    STAGES
};

/* See the table in columns.c. */
enum call_column {
    COLUMN_LOSE_REQUEST,
    COLUMN_SLOW_REQUEST, /* just within the lease */
    COLUMN_LATE_REQUEST, /* past the lease and the client's patience */
    COLUMN_LOSE_RESPONSE,
    COLUMN_SLOW_RESPONSE,
    COLUMN_LATE_RESPONSE,
    COLUMN_CRASH,
    COLUMN_PAUSE,
    COLUMN_CUT_OFF,
    COLUMN_OUTLIVES,
    COLUMN_LAST_RENEWAL,
    COLUMN_NO_LEADER,
    COLUMN_NO_SPACE,
    COLUMN_BREAK_WATCH,
    COLUMN_BREAK_TWICE,
    COLUMN_COMPACT_WATCH,
    CALL_COLUMNS
};

/* On a terminal, each has a grid of its own. */
enum column_group {
    GROUP_NETWORK,
    GROUP_PROCESSES,
    GROUP_WATCHES,
    COLUMN_GROUPS
};

/* The steps of a case besides the one that hits its call; see case_steps.c. */
enum script {
    SCRIPT_NONE,
    SCRIPT_CRASH,
    SCRIPT_PAUSE,
    SCRIPT_CUT_OFF,
    SCRIPT_OUTLIVES,
    SCRIPT_LAST_RENEWAL,
    SCRIPT_NO_LEADER,
    SCRIPT_NO_SPACE,
    SCRIPT_BREAK,
    SCRIPT_BREAK_TWICE,
    SCRIPT_COMPACT,
    /* These need no call. */
    SCRIPT_MEMBER_LAGS,
    SCRIPT_MINORITY,
    SCRIPT_MEMBER_REPLACED,
    SCRIPT_MEMBERS_CRASH,
    SCRIPT_LEAD_RETURNS,
    SCRIPTS
};

struct column {
    const char *name;        /* in the names of cases */
    const char *headings[2]; /* one above the other */
    enum column_group group;
    enum call_fault fault;
    enum script script;
    /* The words before and after the call, in the cause of a failure. */
    const char *cause[2];
    const char *legend; /* NULL: the headings say enough */
};

/* The rows that a limit keeps first. */
enum row_priority {
    PRIORITY_DECLARED, /* the key is one that the application must hold */
    PRIORITY_WRITE,
    PRIORITY_READ,
    ROW_PRIORITIES
};

/* The cases that the others are compared with, and the final outage. */
enum plain_case {
    PLAIN_NO_FAULTS,
    PLAIN_OUTAGE,
    PLAIN_FINAL_OUTAGE,
    PLAIN_CASES
};

/* From best to worst. */
enum case_result {
    RESULT_OK,
    RESULT_KNOWN, /* it has only failures that --known accepts */
    RESULT_NOT_RUN,
    RESULT_MISSED, /* its call did not come */
    RESULT_UNDECIDED,
    RESULT_FAILED,
    CASE_RESULTS
};

struct call_case {
    const char *name;           /* NULL: the table has no such case */
    const struct call_row *row; /* NULL: it hits no call */
    enum call_column column;    /* with a row */
    enum script script;
    const char *title;  /* of a further case, in words */
    const char *who;    /* the members and instances of its script; NULL: it has none */
    const char *others; /* those besides it */
    int64_t delay_ns;   /* of its call */
    /* The worst result of its seeds. */
    uint64_t runs;
    enum case_result result;
    enum verdict verdict;
    uint64_t seed;
    const char *failure; /* its identifier; NULL: there is none */
    const char *reason;
    const char *gap; /* why it is undecided although its runs have passed; else NULL */
    uint64_t trace_hash;
    bool broke_once;     /* in some seed, no event came for the second break */
    uint64_t restarts;   /* during a start; the most of any seed */
    int64_t stale_ns;    /* of a declared watch, while a member lagged; 0: it did no harm */
    const char *command; /* that repeats it; see cases_set_commands */
};

/* Where a case breaks a watch. */
struct watch_break {
    const char *sender; /* NULL: the row has no such cases */
    uint64_t nth_event; /* which is lost; 0: the watch has no events */
    int64_t wait_ns;    /* without events: from its creation to the break */
    int64_t time_ns;
    const char *rewritten_key; /* without events: a key that it covers; NULL: there is none */
};

struct lease_in_use {
    int64_t ttl_ns;  /* for a grant, that of the new lease; 0: there is no lease */
    int64_t left_ns; /* when the call is sent; 0: there is none yet, or it has expired */
};

/* A distinct call, and the occurrence of it that its cases hit. Times are those of the timeline. */
struct call_row {
    enum call_stage stage;
    const struct app_spec *app;
    const char *sender; /* as in a step: the application, an instance or a role */
    enum call_method method;
    const char *operation; /* of a Txn: "put", "delete" or "get"; else NULL */
    const char *key;       /* a pattern; NULL: the call has no key */
    enum row_priority priority;
    uint64_t nth_request;  /* 0: only its watch has cases */
    uint64_t nth_response; /* 0: it had no successful response */
    bool has_succeeded;    /* false for a Txn whose comparison was false */
    int64_t time_ns;
    struct lease_in_use lease;
    struct watch_break watch;
    /* Set by rows_choose. */
    const char *text;         /* such as "leader: Txn put /lock" */
    struct text_list similar; /* the texts of the other calls for which the row stands */
    bool is_left_out;
    struct call_case *cases; /* one for each enum call_column */
};

/* How long an application has waited for a response in the outage. */
struct patience {
    int64_t of_method_ns[METHOD_COUNT + 1]; /* 0: not seen; INT64_MAX: it has never given up */
    int64_t longest_ns;                     /* after which it has given up; 0: it never has */
};

/* A run of the campaign, for the search for the cause of a failure. */
struct case_run {
    const struct call_case *c;
    uint64_t seed;
    bool is_missed;
    struct text_list failures; /* their identifiers */
};

struct table_conclusion {
    const char *failure;   /* its identifier */
    const char *case_name; /* of the run that it describes */
    struct conclusion conclusion;
};

struct call_table {
    struct mem *mem;
    const struct campaign_options *campaign;
    const struct scenario *s; /* the user's */
    const char *title;        /* its name */
    const char *name;         /* of the scenario with the cases */
    const char *path;         /* of its file */
    const char *page;         /* NULL: it was not written */
    uint64_t tested;          /* the instances whose calls get faults */
    uint64_t callers;         /* those of them whose application has made a call */
    uint64_t cut_off;         /* those of them that have done so without faults */
    const char *login;       /* NAME:PASSWORD for the commands of the cases; NULL: they need none */
    uint64_t pinned_members; /* that an instance knows as localhost:2379 */
    int64_t ttl_ns;          /* the longest of the leases that cases outlast; 0: there is none */
    int64_t outage_at_ns;
    int64_t outage_ns;
    bool outage_hits_all;   /* also of an application with roles, because none led at that time */
    bool has_assertions;    /* an instance has written some in the run without faults */
    bool has_missed_outage; /* in some run */
    bool has_other_hit;     /* likewise: a case has hit another call than its own */
    struct patience patience[APP_COMMANDS_MAX];
    struct call_case *plain;         /* one for each enum plain_case */
    ARRAY(struct call_case) further; /* the other cases that hit no call */
    ARRAY(struct call_row) listed;   /* all distinct calls, by stage and then by time */
    ARRAY(struct call_row) rows;     /* those that rows_choose has taken */
    bool has_unlisted_calls;
    ARRAY(struct case_run) runs; /* those of the plain cases, and all that have failed */
    ARRAY(struct table_conclusion) conclusions; /* of the new failures */
    struct text_list gaps;                      /* a sentence for each part that the table lacks */
    struct text_list notes; /* the same for what does not keep it from passing */
};

struct call_tables {
    struct campaign_sink sink;
    struct campaign_sink *progress; /* the sink that the campaign had before; may be NULL */
    struct mem *mem;
    struct campaign *campaign;
    ARRAY(struct call_table) list;
};

/* listing.c */
/* Adds the rows of the start and the steady state, and plans the outage. */
void list_first_calls(struct call_table *table, const struct journal *journal);
/* Adds the rows of the takeover and the recovery if the run has passed, and measures the patience.
 */
void list_recovery_calls(struct call_table *table, const struct journal *journal, bool has_passed);
/* Either may be NULL. */
bool is_same_text(const char *a, const char *b);
/* True if the outage and the rows tell the leader of the application from its other instances. */
bool app_has_roles(const struct app_spec *app);

/* call_details.c: what only the messages of a recorded run show. Times are engine times. */
struct call_shape {
    const char *operation; /* as in struct call_row */
    const char *key;
    const char *keys; /* with which a step compares its pattern */
    bool has_succeeded;
};

struct watch_events {
    size_t count; /* at most 2 */
    int64_t last_ns;
    int64_t end_ns; /* of the watch; INT64_MAX: it has not ended */
};

struct call_shape call_shape_of(const struct journal *journal, const struct app_requests *all,
                                size_t request, struct mem *mem);
/* Returns the first events that the watch of this request has had since `from_ns`. */
struct watch_events watch_events_of(const struct journal *journal, const struct app_requests *all,
                                    size_t request, int64_t from_ns);
/* Returns a key without a lease that an application has read, and that the watch covers; NULL:
 * there is none. */
const char *watch_unleased_key(const struct journal *journal, const struct app_requests *all,
                               size_t request, struct mem *mem);
/* Fills table->patience from the run with the outage, which lasted between these times. */
void patience_measure(struct call_table *table, const struct journal *journal, int64_t from_ns,
                      int64_t to_ns);

/* leases.c */
#define TTL_MAX_NS (5 * MIN_NS) /* a longer lease counts as none */

struct request_lease {
    int64_t id;     /* which the request names, or was granted; 0: none */
    int64_t ttl_ns; /* of a successful grant or renewal; else 0 */
};

/* Returns one item for each request of the instance, in the journal's memory. */
const struct request_lease *request_leases_read(const struct journal *journal,
                                                const struct app_requests *all);
struct lease_in_use lease_in_use_at(const struct app_requests *all,
                                    const struct request_lease *leases, size_t request,
                                    struct mem *mem);

/* row_choice.c */
/* Makes the rows from the listed calls, within the limits. */
void rows_choose(struct call_table *table, const struct each_call_options *options);
enum row_priority row_priority_of(const struct call_row *row, const char *keys,
                                  struct holding_list holdings, struct mem *mem);
/* True if --rows selects a row or a case with this text, or is not given. */
bool selection_has(struct text_list selection, const char *text, struct mem *mem);

/* columns.c */
extern const struct column call_columns[CALL_COLUMNS];
bool row_changes_keys(const struct call_row *row);
bool column_applies(const struct call_table *table, const struct call_row *row,
                    enum call_column column);
bool case_breaks_idle_watch(const struct call_case *c);
/* For a case with a row. */
enum call_fault case_fault(const struct call_case *c);
/* Returns for how long the case holds its call; 0: it does not. */
int64_t column_delay_ns(const struct call_table *table, const struct call_row *row,
                        enum call_column column);

/* further_cases.c */
void further_cases_choose(struct call_table *table, struct text_list selection);
/* For a case without a row. */
bool case_is_selected(const struct call_table *table, const struct call_case *c,
                      struct text_list selection);
/* False if the cases have to authenticate, and know only another user. */
bool table_acts_as_root(const struct call_table *table);
/* Returns the members that vote from the start. */
uint64_t first_voters(const struct scenario *s);

/* cases.c */
extern const char *const call_stage_names[STAGES];
/* Chooses the rows, and gives the table its cases. */
void cases_choose(struct call_table *table, const struct each_call_options *options);
/* Returns the case with this index, counted over the plain cases, the further ones and all cells,
 * whether or not it has a name; NULL after the last. */
struct call_case *case_at(const struct call_table *table, size_t index);
/* Returns a pattern for people and for a scenario, with the text of all scripts as it is. */
const char *key_text(const char *pattern, struct mem *mem);
const char *duration_text(int64_t ns, struct mem *mem);
const char *case_command(const struct call_table *table, const struct call_case *c,
                         const char *verb);
void cases_set_commands(struct call_table *table);

/* case_steps.c */
const char *script_name(enum script script);
/* Appends the steps that the cases of the table share, and that their variables select. */
void case_steps_write(const struct call_table *table, const struct scenario *s, struct buf *out);
/* Returns how long the steps of the case last, from the hit of its call or from their beginning. */
int64_t case_length_ns(const struct call_table *table, const struct call_case *c);
/* Returns for how long the sender of a crash stays down. */
int64_t case_downtime_ns(const struct call_table *table, const struct call_case *c);

/* case_times.c */
/* The part of the user's timeline that follows the faults. Each case moves it by its own time. */
struct late_times {
    int64_t over_ns; /* when the faults have to be over, before it moves */
    int64_t until_ns;
    int64_t least_shift_ns; /* at most 0 */
    ARRAY(int64_t) times;   /* the variables time-1, time-2 and so on */
};

/* Replaces the late times of the scenario by variables, and takes its `until` away. */
struct late_times late_times_take(const struct call_table *table, struct scenario *s,
                                  struct mem *mem);
int64_t case_shift_ns(const struct call_table *table, const struct late_times *late,
                      const struct call_case *c);
/* Returns for how long the step of a case with a row waits for its call. */
int64_t case_within_ns(const struct call_table *table, const struct late_times *late,
                       const struct call_case *c);

/* scenario_file.c */
/* Appends the scenario with the cases that the table has so far. Returns true if one of them ends
 * before the scenario's own `until`. */
bool scenario_file_write(const struct call_table *table, struct buf *out);

/* results.c */
extern const char *const case_result_names[CASE_RESULTS];
/* Returns "", or a clause about a harm that the verdict of the case does not show. */
const char *case_remark(const struct call_table *table, const struct call_case *c);
/* Appends what case_add_run needs as campaign_run.description. */
void case_describe_run(const struct run *run, struct buf *out);
/* True if the outage has cut off no instance, in this run or in the one so described. */
bool outage_has_missed(const struct journal *journal);
bool description_has_missed_outage(struct slice description);
/* True if that outage or the fault at a call has not hit. */
bool description_has_miss(struct slice description);
/* Returns the pattern of the key that the case has hit, if that is another call than its own;
 * else NULL. */
const char *description_other_hit(const struct call_table *table, const struct call_case *c,
                                  struct slice description);
void case_add_run(const struct call_table *table, struct call_case *c,
                  const struct campaign_run *run);
/* Adds further runs of the same case. The lowest seed with the worst result stands for all. */
void case_add(struct call_case *c, const struct call_case *more);
/* After the campaign: makes the cases undecided that it has not tested, and adds the reasons to the
 * gaps of the table. */
void table_take_gaps(struct call_table *table, const struct campaign_sums *sums);
/* Returns a text such as "38 cases: 35 ok, 3 failed". */
const char *table_totals(const struct call_table *table);
/* True if the case has a failure, and no earlier one has the same. */
bool case_has_new_failure(const struct call_table *table, size_t index);
bool cases_fail_alike(const struct call_case *a, const struct call_case *b);

/* causes.c */
void table_note_run(struct call_table *table, const struct call_case *c,
                    const struct campaign_run *run);
/* Gives each new failure of the campaign the fault of its case as the cause, unless the run without
 * that fault fails in the same way. An error has a message in `why`. */
int tables_name_causes(struct call_tables *tables, struct buf *why) MUST_CHECK;

/* shards.c */
void call_tables_pack(struct call_tables *tables, struct buf *out);

/* print.c, page.c and json.c. The text needs only what shards.c packs. */
extern const char *const cell_texts[CASE_RESULTS];
/* True if some row has a case in this column. */
bool call_table_has_column(const struct call_table *table, enum call_column column);
/* For a case without a row. */
const char *case_title(const struct call_table *table, const struct call_case *c);
/* Returns the sentences that explain the columns and the cells. */
const char *table_legend(const struct call_table *table);
void call_table_text(const struct call_table *table, struct buf *out);
void call_table_page(const struct call_table *table, struct buf *out);
void call_table_json(const struct call_table *table, struct json *j);

#endif
