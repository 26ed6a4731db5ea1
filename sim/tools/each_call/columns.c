/* The columns of the table: the calls to which each applies, and for how long it holds them. */
#include "base/macros.h"
#include "impl.h"

#define LATE_MIN_NS      (35 * SEC_NS) /* more than the usual timeouts of clients */
#define LATE_PAST_NS     (5 * SEC_NS)
#define NO_LEASE_NS      (5 * SEC_NS) /* in place of the TTL, for a program without leases */
#define USUAL_TIMEOUT_NS (5 * SEC_NS) /* for a client that has made no call in the outage */
#define WITHIN_NS        (200 * MS_NS)
#define MOMENT_NS        MS_NS /* for a step that only has to find its call */
/* A request waits until the members have noticed that they lack a leader, or have the alarm. */
#define NO_LEADER_NS (2750 * MS_NS)
#define NO_SPACE_NS  (400 * MS_NS)

const struct column call_columns[CALL_COLUMNS] = {
    [COLUMN_LOSE_REQUEST] = {"lose-request",
                             {"request", "lost"},
                             GROUP_NETWORK,
                             CALL_LOSE_REQUEST,
                             .cause = {"the request", " is lost"}},
    [COLUMN_SLOW_REQUEST] = {"slow-request",
                             {"request", "slow"},
                             GROUP_NETWORK,
                             CALL_DELAY_REQUEST,
                             .cause = {"the request", " is delayed"}},
    [COLUMN_LATE_REQUEST] = {"late-request",
                             {"request", "late"},
                             GROUP_NETWORK,
                             CALL_DELAY_REQUEST,
                             .cause = {"the request", " is delayed"}},
    [COLUMN_LOSE_RESPONSE] = {"lose-response",
                              {"response", "lost"},
                              GROUP_NETWORK,
                              CALL_LOSE_RESPONSE,
                              .cause = {"the response to", " is lost"}},
    [COLUMN_SLOW_RESPONSE] = {"slow-response",
                              {"response", "slow"},
                              GROUP_NETWORK,
                              CALL_DELAY_RESPONSE,
                              .cause = {"the response to", " is delayed"}},
    [COLUMN_LATE_RESPONSE] = {"late-response",
                              {"response", "late"},
                              GROUP_NETWORK,
                              CALL_DELAY_RESPONSE,
                              .cause = {"the response to", " is delayed"}},
    [COLUMN_CRASH] = {"crash",
                      {"sender", "crash"},
                      GROUP_PROCESSES,
                      CALL_DELAY_RESPONSE,
                      SCRIPT_CRASH,
                      {"the sender of", " is killed when that has taken effect, and starts again"},
                      "crash: killed when the call has taken effect, and started again."},
    [COLUMN_PAUSE] = {"pause",
                      {"sender", "pause"},
                      GROUP_PROCESSES,
                      CALL_DELAY_RESPONSE,
                      SCRIPT_PAUSE,
                      {"the sender of", " is paused past its lease, right after the response"},
                      "pause, cut off: after the response, past the lease."},
    [COLUMN_CUT_OFF] = {"cut-off",
                        {"cut", "off"},
                        GROUP_PROCESSES,
                        CALL_DELAY_RESPONSE,
                        SCRIPT_CUT_OFF,
                        {"the sender of", " is cut off past its lease, right after the response"}},
    [COLUMN_OUTLIVES] = {"outlives",
                         {"write", "outlives"},
                         GROUP_PROCESSES,
                         CALL_DELAY_REQUEST,
                         SCRIPT_OUTLIVES,
                         {"the write", " arrives after its sender has been paused past its lease"},
                         "outlives: it arrives when its paused sender has lost the lease."},
    [COLUMN_LAST_RENEWAL] = {"last-renewal",
                             {"last", "renewal"},
                             GROUP_PROCESSES,
                             CALL_DELAY_RESPONSE,
                             SCRIPT_LAST_RENEWAL,
                             {"the response to", " is slow, and no later renewal arrives"},
                             "last renewal: its response is slow, and no later one arrives."},
    [COLUMN_NO_LEADER] = {"no-leader",
                          {"no", "leader"},
                          GROUP_PROCESSES,
                          CALL_DELAY_REQUEST,
                          SCRIPT_NO_LEADER,
                          {"the request", " meets members without a quorum"}},
    [COLUMN_NO_SPACE] = {"no-space",
                         {"no", "space"},
                         GROUP_PROCESSES,
                         CALL_DELAY_REQUEST,
                         SCRIPT_NO_SPACE,
                         {"the request", " meets the alarm NOSPACE"}},
    [COLUMN_BREAK_WATCH] = {"break-watch",
                            {"watch", "broken"},
                            GROUP_WATCHES,
                            CALL_LOSE_RESPONSE,
                            SCRIPT_BREAK,
                            {"the stream of", " breaks"}},
    [COLUMN_BREAK_TWICE] = {"break-twice",
                            {"broken", "twice"},
                            GROUP_WATCHES,
                            CALL_LOSE_RESPONSE,
                            SCRIPT_BREAK_TWICE,
                            {"the stream of", " breaks, and again at its next event"}},
    [COLUMN_COMPACT_WATCH] = {"compact-watch",
                              {"watch", "compacted"},
                              GROUP_WATCHES,
                              CALL_LOSE_RESPONSE,
                              SCRIPT_COMPACT,
                              {"the stream of", " breaks, and its revision is compacted"}}};

/* Calls -----------------------------------------------------------------------------------------*/

/* The alarm NOSPACE refuses these. */
static bool needs_space(const struct call_row *row)
{
    switch (row->method) {
    case METHOD_PUT:
    case METHOD_LEASE_GRANT:
    case METHOD_LOCK:
    case METHOD_CAMPAIGN:
    case METHOD_PROCLAIM: return true;
    default: return is_same_text(row->operation, "put");
    }
}

bool row_changes_keys(const struct call_row *row)
{
    switch (row->method) {
    case METHOD_DELETE_RANGE:
    case METHOD_LEASE_REVOKE:
    case METHOD_UNLOCK:
    case METHOD_RESIGN: return true;
    case METHOD_LEASE_GRANT: return false;
    default: return needs_space(row) || is_same_text(row->operation, "delete");
    }
}

bool column_applies(const struct call_table *table, const struct call_row *row,
                    enum call_column column)
{
    const struct watch_break *watch = &row->watch;
    const bool has_call =
        (call_fault_hits_response(call_columns[column].fault) ? row->nth_response
                                                              : row->nth_request) > 0;
    switch (column) {
    case COLUMN_CRASH: return has_call && app_may_be_killed(row->app, &table->campaign->apps);
    case COLUMN_OUTLIVES: return has_call && row_changes_keys(row);
    case COLUMN_LAST_RENEWAL: return has_call && row->method == METHOD_LEASE_KEEP_ALIVE;
    case COLUMN_NO_LEADER: return has_call && __builtin_popcountll(first_voters(table->s)) > 1;
    case COLUMN_NO_SPACE: return has_call && needs_space(row) && table_acts_as_root(table);
    case COLUMN_BREAK_TWICE: return watch->nth_event > 0 || watch->rewritten_key != NULL;
    case COLUMN_BREAK_WATCH:
    case COLUMN_COMPACT_WATCH: return watch->sender != NULL;
    default: return has_call;
    }
}

bool case_breaks_idle_watch(const struct call_case *c)
{
    return c->row != NULL && call_columns[c->column].group == GROUP_WATCHES &&
           c->row->watch.nth_event == 0;
}

/* For a watch without events, the step only has to find its creation. */
enum call_fault case_fault(const struct call_case *c)
{
    return case_breaks_idle_watch(c) ? CALL_DELAY_RESPONSE : call_columns[c->column].fault;
}

/* Delays ----------------------------------------------------------------------------------------*/

static int64_t just_within(int64_t limit_ns)
{
    const int64_t delay_ns = limit_ns - MIN(WITHIN_NS, limit_ns / 5);
    return MAX(delay_ns - delay_ns % (10 * MS_NS), 10 * MS_NS);
}

static const struct patience *patience_of(const struct call_table *table,
                                          const struct call_row *row)
{
    return &table->patience[row->app - table->s->apps];
}

static int64_t lease_ttl_ns(const struct call_table *table, const struct call_row *row)
{
    if (row->lease.ttl_ns > 0) {
        return row->lease.ttl_ns;
    }
    return table->ttl_ns > 0 ? table->ttl_ns : NO_LEASE_NS;
}

static int64_t lease_left_ns(const struct call_table *table, const struct call_row *row)
{
    return row->lease.left_ns > 0 ? row->lease.left_ns : lease_ttl_ns(table, row);
}

/* Returns a delay within the lease, after which the client still waits for the response. */
static int64_t awaited_ns(const struct call_table *table, const struct call_row *row,
                          int64_t lease_ns)
{
    const struct patience *patience = patience_of(table, row);
    const int64_t own_ns = patience->of_method_ns[row->method];
    const int64_t patience_ns = own_ns != 0 ? own_ns : patience->longest_ns;
    return just_within(patience_ns > 0 ? MIN(lease_ns, patience_ns) : lease_ns);
}

/* A read that arrives after its client has given up changes nothing. */
static int64_t slow_read_ns(const struct call_table *table, const struct call_row *row)
{
    const struct patience *patience = patience_of(table, row);
    const bool is_known = patience->of_method_ns[row->method] != 0 || patience->longest_ns != 0;
    const int64_t lease_ns = lease_left_ns(table, row);
    return awaited_ns(table, row, is_known ? lease_ns : MIN(lease_ns, USUAL_TIMEOUT_NS));
}

int64_t column_delay_ns(const struct call_table *table, const struct call_row *row,
                        enum call_column column)
{
    const int64_t patience_ns = patience_of(table, row)->longest_ns / SEC_NS * SEC_NS;
    /* A grant or a renewal begins the lease anew. */
    const bool renews = row->method == METHOD_LEASE_GRANT || row->method == METHOD_LEASE_KEEP_ALIVE;
    switch (column) {
    case COLUMN_SLOW_REQUEST:
        return renews || row_changes_keys(row) ? just_within(lease_left_ns(table, row))
                                               : slow_read_ns(table, row);
    case COLUMN_SLOW_RESPONSE:
        return awaited_ns(table, row,
                          renews ? lease_ttl_ns(table, row) : lease_left_ns(table, row));
    case COLUMN_LATE_REQUEST:
    case COLUMN_LATE_RESPONSE:
        return MAX(LATE_MIN_NS, MAX(table->ttl_ns, patience_ns) + LATE_PAST_NS);
    case COLUMN_CRASH:
    case COLUMN_PAUSE:
    case COLUMN_CUT_OFF: return MOMENT_NS;
    case COLUMN_OUTLIVES: return table->outage_ns + LATE_PAST_NS;
    case COLUMN_LAST_RENEWAL: return awaited_ns(table, row, lease_left_ns(table, row) / 2);
    case COLUMN_NO_LEADER: return NO_LEADER_NS;
    case COLUMN_NO_SPACE: return NO_SPACE_NS;
    case COLUMN_BREAK_WATCH:
    case COLUMN_BREAK_TWICE:
    case COLUMN_COMPACT_WATCH: return row->watch.nth_event == 0 ? MOMENT_NS : 0;
    default: return 0;
    }
}
