/* The outcome of a run in words, and as JSON. */
#include "figures/outcome.h"

#include "base/duration.h"
#include "base/json.h"
#include "base/text.h"

#define MORE_COLUMNS (sizeof("; 10 more") - 1)

static const struct {
    const char *name;
    enum grade grade;
    const char *words;
} harms[] = {
#define X(NAME, name, grade, words) {name, GRADE_##grade, words},
    HARMS(X)
#undef X
};

/* `words` are about the end of the timeline, and may be NULL; `sequel` is about the settle phase.
 */
static const struct {
    const char *name;
    const char *words;
    const char *sequel;
} recoveries[] = {
    [RECOVERY_UNKNOWN] = {"unknown", "the run ended before its timeline began", ""},
    [RECOVERY_NO_CLUSTER] = {"no-cluster", "only applications ran", ""},
    [RECOVERY_SERVES] = {"serves", "the cluster accepts writes at the end", ""},
    [RECOVERY_AFTER_REPAIR] = {"after-repair", "no writes at the end",
                               "; service returned in Quorate's recovery phase"},
    [RECOVERY_NOT_TRIED] = {"not-tried", "no writes at the end", ", and no repair was tried"},
    [RECOVERY_NO_SPACE] = {"no-space", "the cluster refuses puts at the end",
                           ": database space exceeded"},
    [RECOVERY_NO_QUORUM] = {"no-quorum",
                            "the cluster did not recover: fewer than a quorum can be started", ""},
    [RECOVERY_NO_PROGRESS] = {"no-progress", NULL,
                              "the cluster did not recover, even after the faults had ended"}};

enum grade outcome_grade(const struct run_outcome *o)
{
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        if (o->harms[harm] > 0) {
            return harms[harm].grade;
        }
    }
    return GRADE_GOOD;
}

const char *grade_name(enum grade grade)
{
    static const char *const names[] = {"good", "unknown", "degraded", "bad"};
    return names[grade];
}

const char *harm_name(enum harm harm)
{
    return harms[harm].name;
}

const char *recovery_name(enum recovery recovery)
{
    return recoveries[recovery].name;
}

/* Appends words with the placeholders of HARMS. */
static void write_amount(const char *words, int64_t amount, struct buf *out)
{
    for (const char *at = words; *at != '\0'; at++) {
        switch (*at) {
        case '#': buf_printf(out, "%lld", (long long)amount); break;
        case '@': figure_write(FIGURE_WRITE_OUTAGE, amount, out); break;
        case '%': figure_write(FIGURE_SERVED, amount, out); break;
        case '~': buf_add_str(out, text_plural(amount)); break;
        default: buf_add_u8(out, (uint8_t)*at); break;
        }
    }
}

void harm_write(enum harm harm, int64_t amount, struct buf *out)
{
    write_amount(harms[harm].words, amount, out);
}

/* True if only the states of the members say whether the cluster serves at the end. */
static bool shows_only_states(const struct run_outcome *o)
{
    return o->outage_ns == NOT_MEASURED ||
           (o->has_other_clients && o->requests == 0 && o->recovery != RECOVERY_SERVES);
}

/* Claims no more than the run has checked. */
static const char *harmless_summary(const struct run_outcome *o)
{
    if (o->recovery == RECOVERY_NO_CLUSTER) {
        return "no check of an application failed";
    }
    if (o->has_unseen_clients) {
        return "the cluster serves; not all writes of your own clients were checked";
    }
    if (o->lost_writes != 0 || o->lost_changes > 0) {
        return "no application was harmed"; /* the grade covers only them */
    }
    if (o->lost_changes == NOT_MEASURED) {
        return "the cluster serves, and no key was lost; leases and users were not checked";
    }
    return "the cluster serves, and nothing was lost";
}

void outcome_write_summary(const struct run_outcome *o, size_t columns, struct buf *out)
{
    size_t start = out->len;
    size_t left_out = 0;
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        size_t len = out->len;
        if (o->harms[harm] <= 0) {
            continue;
        }
        bool is_loss = harm == HARM_LOST_WRITES || harm == HARM_MISSED_EVENTS;
        buf_add_str(out, len > start ? "; " : "");
        buf_add_str(out, is_loss && o->losses_are_least ? "at least " : "");
        if (harm == HARM_DOWN_AT_END && shows_only_states(o)) {
            buf_printf(out, "no quorum%s at the end of the timeline",
                       o->lacks_roles ? "" : " or no leader");
        } else {
            harm_write(harm, o->harms[harm], out);
        }
        if (left_out > 0 || (len > start && out->len - start + MORE_COLUMNS > columns)) {
            out->len = len;
            left_out++;
        }
    }
    if (left_out > 0) {
        buf_printf(out, "; %zu more", left_out);
    }
    if (out->len == start) {
        buf_add_str(out, harmless_summary(o));
    }
}

static void write_outage(const struct run_outcome *o, struct buf *out)
{
    buf_add_str(out, "outage\t");
    write_amount(o->outage_ns == NOT_MEASURED
                     ? "not measured for writes (`probe: {put: 100ms}` does)"
                     : "longest: @ without a write",
                 o->outage_ns, out);
    if (o->leaderless_ns > 0) {
        write_amount(o->outage_ns == NOT_MEASURED ? "; longest: @ without a leader"
                                                  : ", @ without a leader",
                     o->leaderless_ns, out);
    }
    if (o->harms[HARM_OUTAGE] > 0 && o->wait_ns > o->outage_ns) {
        buf_printf(out, "; %s", o->waiting_group);
        write_amount(" waited for @", o->wait_ns, out);
    }
    if (o->requests > 0) {
        write_amount("; # of ", o->failed_requests, out);
        write_amount("# request~ failed", o->requests, out);
    }
    buf_add_str(out, "\n");
}

static void write_losses(const struct run_outcome *o, struct buf *out)
{
    const struct {
        int64_t count;
        const char *words;
    } losses[] = {{o->lost_writes, "# acknowledged write~"},
                  {o->lost_changes > 0 ? o->lost_changes : NOT_MEASURED,
                   "# change~ of leases, users or roles"},
                  {o->lost_leases, "# lease~"},
                  {o->lost_locks, "# lock~"},
                  {o->lost_leaderships, "# leadership~ of a client"},
                  {o->missed_events, "# event~ of a watcher"}};
    buf_add_str(out, o->losses_are_least ? "lost\tat least " : "lost\t");
    size_t start = out->len;
    for (size_t i = 0; i < sizeof(losses) / sizeof(losses[0]); i++) {
        if (losses[i].count != NOT_MEASURED) {
            buf_add_str(out, text_comma(out->len - start));
            write_amount(losses[i].words, losses[i].count, out);
        }
    }
    if (o->lost_writes == NOT_MEASURED) {
        buf_add_str(out, out->len > start ? "; " : "");
        buf_add_str(out, "not known for acknowledged writes: ");
        buf_add_str(out, o->harms[HARM_UNSAFE] > 0
                             ? "no read confirms them after a safety violation"
                             : "no final read has confirmed them");
    } else if (o->has_unseen_clients) {
        buf_add_str(out, "; not all writes of your own clients are counted");
    }
    buf_add_str(out, "\n");
}

static void write_exit(const struct outcome_exit *e, struct buf *out)
{
    buf_printf(out, "ended\t%s ", e->member);
    write_amount(e->times > 1 ? "# times, as " : "", (int64_t)e->times, out);
    write_amount(e->time_ns < 0 ? "in the warm-up" : "at @", e->time_ns, out);
    buf_printf(out, " with %s %d%s%s\n", e->code < 0 ? "signal" : "code",
               e->code < 0 ? -e->code : e->code, *e->reason != '\0' ? ": " : "", e->reason);
}

static const char *service_words(const struct run_outcome *o)
{
    if (o->recovery == RECOVERY_NO_QUORUM && 2 * o->voters_up > o->voters) {
        return "a quorum runs at the end, but too few voters are intact to test a recovery";
    }
    switch (shows_only_states(o) ? o->recovery : RECOVERY_UNKNOWN) {
    case RECOVERY_SERVES:
        return o->lacks_roles ? "the cluster has a quorum at the end"
                              : "the cluster has a leader and a quorum at the end";
    case RECOVERY_AFTER_REPAIR:
    case RECOVERY_NOT_TRIED:
        return o->lacks_roles ? "no quorum at the end" : "no quorum or no leader at the end";
    default: return recoveries[o->recovery].words;
    }
}

/* The number of running voters is that at the end of the timeline, before any repair. */
static void write_service(const struct run_outcome *o, struct buf *out)
{
    const char *words = service_words(o);
    const char *sequel = recoveries[o->recovery].sequel;
    buf_add_str(out, words != NULL ? words : sequel);
    if (o->voters_up < o->voters) {
        buf_printf(out, " (%zu of %zu voters up%s)", o->voters_up, o->voters,
                   words != NULL ? "" : " before that");
    }
    buf_add_str(out, words != NULL ? sequel : "");
}

/* False for the harms that the checklist or another part of the impact states. */
static bool is_own_part(enum harm harm)
{
    switch (harm) {
    case HARM_DOWN:
    case HARM_DOWN_AT_END:
    case HARM_NO_SPACE:
    case HARM_UNSAFE:
    case HARM_APPLICATION:
    case HARM_OUTAGE:
    case HARM_FAILED_REQUESTS:
    case HARM_NOT_DONE:
    case HARM_FAILED_CHECK:
    case HARM_UNCHECKED: return false;
    default: return true;
    }
}

/* The worst comes first, because the end of the line may be cut. */
void outcome_write_impact(const struct run_outcome *o, struct buf *out)
{
    bool has_service = false;
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        const bool is_down = harm == HARM_DOWN || harm == HARM_NO_SPACE || harm == HARM_DOWN_AT_END;
        if (o->harms[harm] > 0 && is_down && !has_service) {
            write_service(o, out);
            buf_add_str(out, "; ");
            has_service = true;
        } else if (o->harms[harm] > 0 && is_own_part(harm)) {
            const bool is_loss = harm == HARM_LOST_WRITES || harm == HARM_MISSED_EVENTS;
            buf_add_str(out, is_loss && o->losses_are_least ? "at least " : "");
            harm_write(harm, o->harms[harm], out);
            buf_add_str(out, "; ");
        }
    }
    if (o->requests > 0) {
        write_amount("# of ", o->failed_requests, out);
        write_amount("# request~ failed; ", o->requests, out);
    }
    /* A few commands say little about outages, unless one of them has had to wait. */
    const bool has_outage = o->outage_ns > 0 && (o->requests > 0 || o->harms[HARM_OUTAGE] > 0);
    if (has_outage) {
        write_amount("the longest measured write outage was @; ", o->outage_ns, out);
    }
    if (o->leaderless_ns > (has_outage ? o->outage_ns : 0)) {
        write_amount("the longest time without a working leader was @; ", o->leaderless_ns, out);
    }
    if (o->harms[HARM_OUTAGE] > 0 && o->wait_ns > o->outage_ns) {
        buf_add_str(out, o->waiting_group);
        write_amount(" waited for @; ", o->wait_ns, out);
    }
    if (has_service) {
        out->len -= strlen("; ");
    } else {
        write_service(o, out);
    }
}

void outcome_write_lines(const struct run_outcome *o, struct buf *out)
{
    buf_add_str(out, "service\t");
    write_service(o, out);
    buf_add_u8(out, '\n');
    if (o->recovery != RECOVERY_UNKNOWN && o->recovery != RECOVERY_NO_CLUSTER) {
        write_outage(o, out);
        write_losses(o, out);
    }
}

void outcome_write_exits(const struct run_outcome *o, const char *omitted, struct buf *out)
{
    for (size_t i = 0; i < o->exit_count && i < OUTCOME_EXITS_MAX; i++) {
        const struct outcome_exit *e = &o->exits[i];
        if (omitted == NULL || e->times > 1 || strcmp(e->member, omitted) != 0) {
            write_exit(e, out);
        }
    }
    if (o->exit_count > OUTCOME_EXITS_MAX) {
        write_amount("ended\t# more member~\n", (int64_t)(o->exit_count - OUTCOME_EXITS_MAX), out);
    }
}

static void json_measured(struct json *j, const char *key, int64_t value)
{
    json_key(j, key);
    if (value == NOT_MEASURED) {
        json_null(j);
    } else {
        json_i64(j, value);
    }
}

static void json_exit(const struct outcome_exit *e, struct json *j)
{
    json_object(j);
    json_key_cstr(j, "member", e->member);
    json_key_i64(j, "time_ns", e->time_ns);
    json_key_i64(j, "code", e->code);
    json_key_cstr(j, "reason", e->reason);
    json_measured(j, "times", (int64_t)e->times);
    json_object_end(j);
}

void outcome_harms_json(const struct run_outcome *o, struct json *j)
{
    json_object(j);
    for (enum harm harm = 0; harm < HARM_KINDS; harm++) {
        if (o->harms[harm] > 0) {
            json_measured(j, harms[harm].name, o->harms[harm]);
        }
    }
    json_object_end(j);
}

void outcome_json(const struct run_outcome *o, struct json *j)
{
    struct buf summary = {.mem = j->out->mem};
    outcome_write_summary(o, SIZE_MAX, &summary);
    json_object(j);
    json_key_cstr(j, "grade", grade_name(outcome_grade(o)));
    json_key_str(j, "summary", buf_slice(&summary));
    json_key(j, "harms");
    outcome_harms_json(o, j);
    json_key_cstr(j, "service", recovery_name(o->recovery));
    json_measured(j, "voters", (int64_t)o->voters);
    json_measured(j, "voters_up", (int64_t)o->voters_up);
    json_measured(j, "outage_ns", o->outage_ns);
    json_measured(j, "leaderless_ns", o->leaderless_ns);
    json_measured(j, "wait_ns", o->wait_ns);
    json_key_cstr(j, "waiting_group", o->waiting_group);
    json_measured(j, "requests", o->requests);
    json_measured(j, "failed_requests", o->failed_requests);
    json_measured(j, "lost_writes", o->lost_writes);
    json_measured(j, "lost_changes", o->lost_changes);
    json_measured(j, "lost_leases", o->lost_leases);
    json_measured(j, "lost_locks", o->lost_locks);
    json_measured(j, "lost_leaderships", o->lost_leaderships);
    json_measured(j, "missed_events", o->missed_events);
    json_key_bool(j, "at_least", o->losses_are_least);
    json_key_array(j, "ended");
    for (size_t i = 0; i < o->exit_count && i < OUTCOME_EXITS_MAX; i++) {
        json_exit(&o->exits[i], j);
    }
    json_array_end(j);
    json_object_end(j);
    buf_fini(&summary);
}
