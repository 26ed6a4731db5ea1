/* The steps of the cases. All cases share them: the variables of a case say which it has, and fill
 * in its call. */
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/cases.h"
#include "scenario/tree.h"

#define WRITTEN_KEY "quorate-each-call"
/* A watch may begin at the compacted revision, and an instance may be one revision ahead. */
#define WRITES     3
#define NEW_MEMBER "table-new"

/* TCP tries to connect again after 1 s, 3 s and 7 s. */
#define BREAK_NS      (2500 * MS_NS)
#define LONG_BREAK_NS (6500 * MS_NS)
#define NEXT_EVENT_NS (10 * SEC_NS) /* for which a second break waits */
#define NO_SPACE_NS   (10 * SEC_NS)
#define LAG_NS        (60 * SEC_NS)
#define ONLY_LAG_NS                                                              \
    (10 * SEC_NS) /* at its end, in which only the lagging member can be reached \
                   */
#define ELECTION_NS (5 * SEC_NS)
#define REPLACE_NS  (20 * SEC_NS)
#define STANDBY_NS  (10 * SEC_NS) /* in which a former leader finds out, and waits for its turn */
#define OUTLIVED_NS (5 * SEC_NS)  /* from the arrival of a write until its sender resumes */

struct writer {
    const struct call_table *table;
    struct mem *mem;
    const char *login;     /* NAME:PASSWORD; NULL: commands need none */
    const char *condition; /* of the next steps */
    const char *callers;   /* the applications with rows */
    struct buf *out;
    bool has_heal; /* a step of the user, which could end the faults of the table */
    /* What some case has. A step that none has would be a gap. */
    bool has_fault[CALL_FAULTS];
    bool has_script[SCRIPTS];
    bool has_idle_watch[SCRIPTS];
    bool has_rewritten_key[SCRIPTS];
};

static const char *const script_names[SCRIPTS] = {[SCRIPT_NONE] = "nothing",
                                                  [SCRIPT_CRASH] = "crash",
                                                  [SCRIPT_PAUSE] = "pause",
                                                  [SCRIPT_CUT_OFF] = "cut-off",
                                                  [SCRIPT_OUTLIVES] = "outlives",
                                                  [SCRIPT_LAST_RENEWAL] = "last-renewal",
                                                  [SCRIPT_NO_LEADER] = "no-leader",
                                                  [SCRIPT_NO_SPACE] = "no-space",
                                                  [SCRIPT_BREAK] = "break",
                                                  [SCRIPT_BREAK_TWICE] = "break-twice",
                                                  [SCRIPT_COMPACT] = "compact",
                                                  [SCRIPT_MEMBER_LAGS] = "lags",
                                                  [SCRIPT_MINORITY] = "minority",
                                                  [SCRIPT_MEMBER_REPLACED] = "replaced",
                                                  [SCRIPT_MEMBERS_CRASH] = "members-crash",
                                                  [SCRIPT_LEAD_RETURNS] = "returns"};

const char *script_name(enum script script)
{
    return script_names[script];
}

/* Lengths ---------------------------------------------------------------------------------------*/

/* A short crash lets the new process meet the leases of the old one. A watcher stays down for long
 * enough to miss events. */
int64_t case_downtime_ns(const struct call_table *table, const struct call_case *c)
{
    return c->row != NULL && c->row->method == METHOD_WATCH ? table->outage_ns : SEC_NS;
}

/* The majority may first have to elect a leader, and a successor needs time to act. */
static int64_t minority_ns(const struct call_table *table)
{
    return table->outage_ns + 2 * ELECTION_NS;
}

/* A new leader gives each lease its whole TTL again. */
int64_t case_length_ns(const struct call_table *table, const struct call_case *c)
{
    switch (c->script) {
    case SCRIPT_CRASH: return case_downtime_ns(table, c);
    case SCRIPT_PAUSE:
    case SCRIPT_CUT_OFF:
    case SCRIPT_LAST_RENEWAL: return table->outage_ns;
    case SCRIPT_OUTLIVES: return c->delay_ns + OUTLIVED_NS;
    case SCRIPT_NO_LEADER:
    case SCRIPT_MEMBERS_CRASH: return table->outage_ns + MAX(ELECTION_NS, table->ttl_ns);
    case SCRIPT_NO_SPACE: return NO_SPACE_NS;
    case SCRIPT_BREAK:
    case SCRIPT_COMPACT: return BREAK_NS;
    case SCRIPT_BREAK_TWICE: return LONG_BREAK_NS + NEXT_EVENT_NS;
    case SCRIPT_MEMBER_LAGS: return LAG_NS + table->ttl_ns;
    case SCRIPT_MINORITY: return minority_ns(table);
    case SCRIPT_MEMBER_REPLACED: return MAX(REPLACE_NS, ELECTION_NS + table->ttl_ns);
    case SCRIPT_LEAD_RETURNS: return 2 * table->outage_ns + STANDBY_NS;
    default: return c->delay_ns;
    }
}

/* Steps -----------------------------------------------------------------------------------------*/

static bool has_heal(const struct scenario *s)
{
    bool found = false;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step *step = &s->steps[i];
        found |= step->action.kind == ACTION_HEAL && step->trigger.point.variable == NULL;
    }
    return found;
}

__attribute__((format(printf, 2, 3))) static void add_step(struct writer *w, const char *format,
                                                           ...)
{
    va_list args;
    va_start(args, format);
    const char *keys = text_vprintf(w->mem, format, args);
    va_end(args);
    buf_printf(w->out, "  - {if: %s, %s%s}\n", w->condition, keys,
               w->has_heal && strstr(keys, ", for: ") != NULL ? ", survives-heal: true" : "");
}

static const char *time_of(const struct writer *w, int64_t ns)
{
    return duration_text(ns, w->mem);
}

static const char *quoted(const struct writer *w, const char *text)
{
    struct buf out = {.mem = w->mem};
    write_text(&out, text);
    return buf_cstr(&out);
}

static const char *command(const struct writer *w, const char *words)
{
    return quoted(w,
                  w->login != NULL ? text_printf(w->mem, "%s --user=%s", words, w->login) : words);
}

/* Writes other keys, beginning at this point. */
static void add_writes(struct writer *w, const char *point)
{
    for (size_t i = 0; i < WRITES; i++) {
        add_step(w, "%sctl: %s", i == 0 ? text_printf(w->mem, "after: %s, ", point) : "",
                 command(w, "put " WRITTEN_KEY " 1"));
    }
}

/* The reset saves the time for which TCP would still wait with its retransmissions. */
static void add_isolation(struct writer *w, const char *trigger, const char *who, const char *label)
{
    add_step(w, "%s, partition: {isolate: \"%s\"}, for: %s, as: %s", trigger, who,
             time_of(w, w->table->outage_ns), label);
    add_step(w, "after: %s.end, link: \"%s <-> members\", reset: true", label, who);
}

/* With roles it cuts off only the leader, so that another instance has to take over. The compaction
 * follows the expiry of the leases, whose events it then covers. */
static void add_outage(struct writer *w, const struct scenario *s)
{
    const struct call_table *table = w->table;
    struct text_list isolated = {0};
    for (size_t i = 0; i < s->app_count; i++) {
        const struct app_spec *app = &s->apps[i];
        const bool hits_leader = app_has_roles(app) && !table->outage_hits_all;
        if ((table->cut_off & app_instances(app)) != 0) {
            text_list_add(&isolated,
                          text_printf(w->mem, "%s%s", app->name, hits_leader ? ".leader" : ""),
                          w->mem);
        }
    }
    w->condition = "outage == true";
    add_step(w, "at: %s, partition: {isolate: [%s]}, for: %s, as: " OUTAGE_LABEL,
             time_of(w, table->outage_at_ns), text_list_join(isolated, ", ", w->mem),
             time_of(w, table->outage_ns));
    add_writes(
        w, text_printf(w->mem, OUTAGE_LABEL " + %s", time_of(w, table->outage_ns - 2 * SEC_NS)));
    add_step(w, "compact: newest");
    add_step(
        w, "after: " OUTAGE_LABEL ".end, link: \"%s <-> members\", reset: true, as: " HEALED_LABEL,
        w->callers);
}

static void add_hits(struct writer *w)
{
    for (enum call_fault fault = 0; fault < CALL_FAULTS; fault++) {
        w->condition = text_printf(w->mem, "fault == %s", call_fault_keys[fault]);
        if (w->has_fault[fault]) {
            add_step(w, "at: \"${armed}\", %s: \"${call}\"%s, as: " FAULT_LABEL,
                     call_fault_keys[fault],
                     call_fault_is_delay(fault) ? ", for: \"${delay}\"" : "");
        }
    }
}

/* Scripts ---------------------------------------------------------------------------------------*/

/* A watch without events is broken by a reset, some time after its creation. */
static void add_break(struct writer *w, enum script script)
{
    const char *own = w->condition;
    w->condition = text_printf(w->mem, "%s and wait != none", own);
    if (w->has_idle_watch[script]) {
        add_step(w, "after: \"" FAULT_LABEL
                    ".end + ${wait}\", link: \"${app} <-> members\", reset: true");
    }
    w->condition = own;
    add_step(w, "partition: {isolate: \"${app}\"}, for: %s, as: table-break",
             time_of(w, script == SCRIPT_BREAK_TWICE ? LONG_BREAK_NS : BREAK_NS));
    w->condition = text_printf(w->mem, "%s and rewrites == true", own);
    if (w->has_rewritten_key[script]) {
        add_step(w, "ctl: %s", command(w, "put ${key} --ignore-value --ignore-lease"));
    }
    w->condition = own;
    add_writes(w, "table-break + 100ms");
    if (script == SCRIPT_COMPACT) {
        add_step(w, "compact: newest");
    } else if (script == SCRIPT_BREAK_TWICE) {
        add_step(w,
                 "after: table-break.end, optional: true,\n     lose-response: {from: "
                 "\"${app}.sender\", method: " APP_CALL_WATCH_EVENT
                 ", within: %s}, as: " SECOND_LABEL,
                 time_of(w, NEXT_EVENT_NS));
    }
}

/* Steps that set the cluster up may still be under way when a call of the start is hit. So the
 * commands of the scenario go on for a moment, and then wait until the fault of the members is
 * over. Returns the trigger of that fault. */
static const char *hold_commands(struct writer *w, bool is_at_call, int64_t for_ns)
{
    const char *trigger =
        is_at_call
            ? "after: " FAULT_LABEL " + 200ms"
            : text_printf(w->mem, "at: %s", time_of(w, w->table->outage_at_ns + 200 * MS_NS));
    add_step(w, "%s, ctl-via: none, for: %s, as: table-held", trigger, time_of(w, for_ns));
    return "after: table-held + 50ms";
}

static void add_no_leader(struct writer *w)
{
    const int64_t length_ns = w->table->outage_ns;
    add_step(w, "%s, partition: members <-> members, for: %s, as: table-split",
             hold_commands(w, true, length_ns + ELECTION_NS), time_of(w, length_ns));
    add_step(w, "after: table-split.end, link: members <-> members, reset: true");
}

static void add_no_space(struct writer *w, const struct scenario *s)
{
    add_step(w,
             "%s, as: table-alarm,\n     calls: {Alarm: {action: ACTIVATE, memberID: \"${%s.id}\", "
             "alarm: NOSPACE}%s}",
             hold_commands(w, true, NO_SPACE_NS + SEC_NS),
             s->members[__builtin_ctzll(first_voters(s))].name,
             w->login != NULL ? text_printf(w->mem, ", user: %s", quoted(w, w->login)) : "");
    add_step(w, "after: table-alarm + %s, ctl: %s", time_of(w, NO_SPACE_NS),
             command(w, "alarm disarm"));
}

/* At the end, a program that has left the member is driven back to it, and to its old state. */
static void add_lag(struct writer *w)
{
    add_step(w, "%s, partition: \"${who} <-> other-members\", for: %s, as: table-lag",
             hold_commands(w, false, ELECTION_NS), time_of(w, LAG_NS));
    add_step(w, "after: table-held, ctl-via: \"${others}\", for: %s",
             time_of(w, LAG_NS + ELECTION_NS));
    add_step(w, "after: table-lag + %s, link: \"%s <-> ${others}\", reject: reset, for: %s",
             time_of(w, LAG_NS - ONLY_LAG_NS), w->callers, time_of(w, ONLY_LAG_NS));
    add_step(w, "after: table-lag.end, link: \"${who} <-> other-members\", reset: true");
}

static void add_minority(struct writer *w)
{
    const int64_t length_ns = minority_ns(w->table);
    add_step(w, "%s, partition: [\"${who}\", \"${others}\"], for: %s, as: table-split",
             hold_commands(w, false, ELECTION_NS), time_of(w, length_ns));
    add_step(w, "after: table-held, ctl-via: \"${others}\", for: %s",
             time_of(w, length_ns + ELECTION_NS));
    add_step(w, "after: table-split.end, link: \"${who} <-> ${others}\", reset: true");
}

static void add_replacement(struct writer *w)
{
    add_step(w, "%s, power-off: \"${who}\"", hold_commands(w, false, REPLACE_NS));
    add_step(w, "after: %s, ctl: %s", time_of(w, 2 * ELECTION_NS),
             command(w, "member remove ${who}"));
    add_step(w, "after: 1s, ctl: %s", command(w, "member add " NEW_MEMBER));
    add_step(w, "start: " NEW_MEMBER);
}

static void add_script(struct writer *w, const struct scenario *s, enum script script)
{
    const int64_t outage_ns = w->table->outage_ns;
    const char *outage = time_of(w, outage_ns);
    w->condition = text_printf(w->mem, "then == %s", script_names[script]);
    switch (script) {
    case SCRIPT_CRASH: add_step(w, "crash: \"${app}.sender\", for: \"${down}\""); break;
    case SCRIPT_PAUSE:
        add_step(w, "after: " FAULT_LABEL ".end + 1us, pause: \"${app}.sender\", for: %s", outage);
        break;
    case SCRIPT_CUT_OFF:
        add_isolation(w, "after: " FAULT_LABEL ".end", "${app}.sender", "table-cut");
        break;
    case SCRIPT_OUTLIVES:
        add_step(w, "pause: \"${app}.sender\", for: %s", time_of(w, outage_ns + 2 * OUTLIVED_NS));
        break;
    case SCRIPT_LAST_RENEWAL: /* the held response has already crossed the network */
        add_isolation(w, "after: " FAULT_LABEL, "${app}.sender", "table-cut");
        break;
    case SCRIPT_NO_LEADER: add_no_leader(w); break;
    case SCRIPT_NO_SPACE: add_no_space(w, s); break;
    case SCRIPT_BREAK:
    case SCRIPT_BREAK_TWICE:
    case SCRIPT_COMPACT: add_break(w, script); break;
    case SCRIPT_MEMBER_LAGS: add_lag(w); break;
    case SCRIPT_MINORITY: add_minority(w); break;
    case SCRIPT_MEMBER_REPLACED: add_replacement(w); break;
    case SCRIPT_MEMBERS_CRASH:
        add_step(w, "%s, crash: all, for: %s", hold_commands(w, false, outage_ns + ELECTION_NS),
                 outage);
        break;
    case SCRIPT_LEAD_RETURNS:
        add_isolation(w, text_printf(w->mem, "at: %s", time_of(w, w->table->outage_at_ns)),
                      "${who}", "table-cut");
        add_isolation(w, text_printf(w->mem, "after: table-cut.end + %s", time_of(w, STANDBY_NS)),
                      "${others}", "table-return");
        break;
    default: break;
    }
}

void case_steps_write(const struct call_table *table, const struct scenario *s, struct buf *out)
{
    struct writer w = {.table = table,
                       .mem = out->mem,
                       .login = table->login,
                       .has_heal = has_heal(s),
                       .out = out};
    struct text_list callers = {0};
    const struct call_case *c;
    for (size_t i = 0; i < s->app_count; i++) {
        if ((table->cut_off & app_instances(&s->apps[i])) != 0) {
            text_list_add(&callers, s->apps[i].name, w.mem);
        }
    }
    w.callers = text_list_join(callers, ", ", w.mem);
    for (size_t i = 0; (c = case_at(table, i)) != NULL; i++) {
        w.has_script[c->script] = true;
        if (c->row != NULL) {
            w.has_fault[case_fault(c)] = true;
        }
        if (c->row != NULL && case_breaks_idle_watch(c)) {
            w.has_idle_watch[c->script] = true;
            w.has_rewritten_key[c->script] |= c->row->watch.rewritten_key != NULL;
        }
    }
    if (table->plain[PLAIN_OUTAGE].name != NULL) {
        add_outage(&w, s);
    }
    add_hits(&w);
    for (enum script script = 0; script < SCRIPTS; script++) {
        if (w.has_script[script]) {
            add_script(&w, s, script);
        }
    }
}
