/* What clients and the operator do while a goroutine is paused (`conflicts` of `failpoints`): they
 * change, remove and read what it may be working on, and its caller may disconnect. All of this is
 * done by ordinary steps, so it is checked, recorded and shrunk like any other. */
#include "base/duration.h"
#include "base/text.h"
#include "conflict_objects.h"
#include "impl.h"
#include "journal/command.h"

#define ON_TOPIC_PPM   500000
#define REMOVAL_PPM    900000 /* on topic; most races end in the use of something that is gone */
#define OFF_TOPIC_PPM  100000
#define CANCEL_PPM     330000      /* if the goroutine seems to serve a call */
#define ANY_CANCEL_PPM 60000       /* otherwise; it may serve an older stream */
#define ELSEWHERE_PPM  200000      /* share of the conflicts that are sent to any member */
#define GAP_NS         (3 * MS_NS) /* about what a write takes */
#define IMPATIENT_NS   (15 * MS_NS)
#define OWN_LEASES     0x51000000 /* the IDs of leases that conflicts grant begin here */

/* In a request, $K and $E stand for the key and the end of its range, $V for a new value, $L for
 * the lease and $O for a new one, $N for the name of the lock, $U and $R for the user and the role,
 * $C for the current revision and $D for the next. */
static const struct conflict {
    unsigned topics;
    const char *first;
    const char *second; /* may be NULL */
    uint64_t triggers;  /* of known bugs */
    bool removes;
} conflicts[] = {
    {TOPIC_KEYS | TOPIC_LEASES, .first = "Put: {key: $K, value: $V, prev_kv: true}"},
    {TOPIC_KEYS | TOPIC_LEASES, .first = "DeleteRange: {key: $K, range_end: $E, prev_kv: true}"},
    {TOPIC_KEYS | TOPIC_DATABASE, .first = "Range: {key: $K, range_end: $E}"},
    {TOPIC_DATABASE, .first = "Range: {key: $K, range_end: $E, revision: $C, serializable: true}"},
    {TOPIC_KEYS,
     .first = "Txn: {compare: [{key: $K, target: MOD, result: LESS, mod_revision: $D}], success: "
              "[{request_put: {key: $K, value: $V}}], failure: [{request_range: {key: $K}}]}"},
    {TOPIC_KEYS, .first = "Txn: {success: [{request_range: {key: $K, range_end: $E}}]}"},
    {TOPIC_KEYS,
     .first =
         "Watch: {create_request: {key: $K, range_end: $E, start_revision: $C, prev_kv: true}}"},
    {TOPIC_KEYS | TOPIC_DATABASE, .first = "Put: {key: $K, value: $V}", "Compact: {revision: $D}",
     .removes = true},

    {TOPIC_DATABASE, .first = "Defragment: {}", .removes = true},
    {TOPIC_DATABASE, .first = "HashKV: {}"},
    {TOPIC_DATABASE, .first = "Status: {}"},
    {0, .first = "Hash: {}"},
    {0, .first = "Snapshot: {}"},

    {TOPIC_LEASES, .first = "LeaseRevoke: {ID: $L}", .removes = true},
    {TOPIC_LEASES, .first = "LeaseKeepAlive: {ID: $L}"},
    {TOPIC_LEASES, .first = "LeaseTimeToLive: {ID: $L, keys: true}"},
    {TOPIC_LEASES, .first = "Put: {key: $K, value: $V, lease: $L}"},
    {TOPIC_LEASES, .first = "LeaseGrant: {ID: $O, TTL: 1}", "LeaseLeases: {}"},
    {0, .first = "LeaseRevoke: {ID: $L}", "LeaseGrant: {ID: $L, TTL: 2}", AVOIDING(LEASE_IDS)},

    {TOPIC_LOCKS, .first = "LeaseGrant: {ID: $O, TTL: 1}", "Lock: {name: $N, lease: $O}"},

    {TOPIC_USERS, .first = "UserDelete: {name: $U}", .removes = true},
    {0, .first = "UserAdd: {name: $U, password: usual}", "UserGrantRole: {user: $U, role: $R}"},
    {TOPIC_USERS, .first = "UserRevokeRole: {name: $U, role: $R}"},
    {TOPIC_USERS, .first = "RoleDelete: {role: $R}"},
    {TOPIC_USERS, .first = "RoleRevokePermission: {role: $R, key: $K, range_end: $E}"},
    {0, .first = "UserChangePassword: {name: $U, password: usual}"},

    {TOPIC_MEMBERS, .first = "MemberList: {}"},
};

/* A `calls` step that is being written. */
struct script {
    struct nemesis *nemesis;
    struct rng *rng;
    struct conflict_objects objects;
    const char *login; /* the key `user` after a comma, or empty */
    struct buf text;
    int64_t length_ns;
};

/* Returns NULL if no such object is known. */
static const char *placeholder(const struct script *s, char letter)
{
    const struct conflict_objects *o = &s->objects;
    struct journal *journal = s->nemesis->journal;
    size_t unique = s->nemesis->scenario->step_count * 256 + (size_t)(s->length_ns / GAP_NS);
    switch (letter) {
    case 'K': return o->key;
    case 'E': return o->range_end;
    case 'V': return text_printf(journal->mem, "conflict-%zx", unique);
    case 'L': return o->lease;
    case 'O': return text_printf(journal->mem, "%zu", OWN_LEASES + unique);
    case 'N': return o->lock;
    case 'U': return o->user;
    case 'R': return o->role;
    default: return text_printf(journal->mem, "%lld", (long long)o->revision + (letter == 'D'));
    }
}

/* Appends a call and a pause. Returns false if an object of the request is not known. */
static bool add_call(struct script *s, const char *request)
{
    struct slice method = slice_of(request, strcspn(request, ":"));
    buf_add_u8(&s->text, '{');
    for (const char *at = request; *at != '\0'; at++) {
        if (*at != '$') {
            buf_add_u8(&s->text, (uint8_t)*at);
            continue;
        }
        const char *value = placeholder(s, *++at);
        if (value == NULL) {
            return false;
        }
        buf_printf(&s->text, strchr("LOCD", *at) != NULL ? "%s" : "\"%s\"", value);
    }
    if (!slice_eq_str(method, "Watch") && !slice_eq_str(method, "LeaseKeepAlive") &&
        !slice_eq_str(method, "Snapshot")) {
        /* Each change of a user with an unknown outcome doubles the states that are checked. */
        bool is_patient = slice_starts_with(method, "User") || slice_starts_with(method, "Role");
        int64_t timeout_ns =
            is_patient ? SEC_NS : ONE_OF(s->rng, IMPATIENT_NS, SEC_NS, SEC_NS, SEC_NS);
        buf_printf(&s->text, ", wait: false, timeout: %lldms", (long long)(timeout_ns / MS_NS));
    }
    buf_printf(&s->text, "%s}, %lldms, ", s->login, (long long)(GAP_NS / MS_NS));
    return true;
}

static void add_conflict(struct script *s, const struct conflict *conflict)
{
    size_t len = s->text.len;
    bool races_login = s->objects.is_login_open && strstr(conflict->first, "$U") != NULL;
    uint64_t triggers = conflict->triggers | (races_login ? AVOIDING(LOGIN_RACES) : 0);
    if ((triggers & s->nemesis->scenario->avoided) == 0 && add_call(s, conflict->first) &&
        (conflict->second == NULL || add_call(s, conflict->second))) {
        s->length_ns += conflict->second != NULL ? 2 * GAP_NS : GAP_NS;
    } else {
        s->text.len = len;
    }
}

/* No call waits for the one before it, which the paused goroutine may block. The order is random,
 * because a blocked defragmentation in turn blocks all that follow. */
static void send_conflicts(struct script *s, size_t member)
{
    struct nemesis *nemesis = s->nemesis;
    buf_add_u8(&s->text, '[');
    for (uint64_t left = bit(COUNT(conflicts)) - 1; left != 0;) {
        size_t row = draw_element(s->rng, left);
        left &= ~bit(row);
        bool is_on_topic = (conflicts[row].topics & s->objects.topics) != 0;
        uint32_t on_topic_ppm = conflicts[row].removes ? REMOVAL_PPM : ON_TOPIC_PPM;
        if (rng_chance(s->rng, is_on_topic ? on_topic_ppm : OFF_TOPIC_PPM)) {
            add_conflict(s, &conflicts[row]);
        }
    }
    if (s->length_ns == 0) {
        return;
    }
    size_t index;
    struct step *step = nemesis_step(nemesis, NEMESIS_COMMANDS, ACTION_CTL, &index);
    step->at = nemesis->scenario->failpoints.at;
    buf_printf(&s->text, "%lldms]", (long long)(GAP_NS / MS_NS));
    scenario_step_calls(nemesis->scenario, index, buf_cstr(&s->text), nemesis->mem);
    if (rng_chance(s->rng, ELSEWHERE_PPM)) {
        member = draw_element(s->rng, journal_running(nemesis->journal) | bit(member));
    }
    nemesis_name(nemesis, &step->action.ctl.via, member);
    nemesis_after(nemesis, index, SIZE_MAX, 0);
}

/* A server cancels the calls and streams of a connection that ends. */
static void disconnect_callers(struct nemesis *nemesis, size_t member, int64_t delay_ns)
{
    size_t index;
    struct step *step = link_step_add(nemesis, bit(member), bit(member), &index);
    step->at = step->action.at = nemesis->scenario->failpoints.at;
    step->duration = range_between(MS_NS, MS_NS);
    step->action.link.clients = step->action.link.reset_now = true;
    nemesis_after(nemesis, index, SIZE_MAX, delay_ns);
}

/* Only a scenario with random membership changes gets one, of the kinds that it has. */
static void change_members(struct nemesis *nemesis, struct rng *rng, bool is_on_topic)
{
    const struct nemesis_spec *spec = &nemesis->scenario->nemesis[NEMESIS_MEMBERSHIP];
    if (spec->mean_ns == 0 || !rng_chance(rng, is_on_topic ? ON_TOPIC_PPM : OFF_TOPIC_PPM / 2)) {
        return;
    }
    if (!is_on_topic || !change_remove_learner(nemesis)) {
        nemesis_inject(nemesis, NEMESIS_MEMBERSHIP, SIZE_MAX);
    }
}

bool conflicts_are_wanted(const struct nemesis *nemesis)
{
    const uint64_t ppm = nemesis->scenario->failpoints.conflicts_ppm;
    return nemesis->journal->system->has_grpc_clients &&
           nemesis->journal->options.seed % 1000000 * ppm % 1000000 < ppm;
}

int64_t conflicts_draw(struct nemesis *nemesis, struct rng *rng, size_t member,
                       const char *function)
{
    struct journal *journal = nemesis->journal;
    const char *password = root_password(&journal->calls, 0, nemesis->mem);
    struct script s = {.nemesis = nemesis,
                       .rng = rng,
                       .objects = conflict_objects_find(journal, member, function),
                       .login = password != NULL && conflict_is_plain(slice_str(password))
                                    ? text_printf(journal->mem, ", user: \"root:%s\"", password)
                                    : "",
                       .text.mem = nemesis->mem};
    send_conflicts(&s, member);
    buf_fini(&s.text);
    if (rng_chance(rng, s.objects.has_caller ? CANCEL_PPM : ANY_CANCEL_PPM)) {
        disconnect_callers(nemesis, member, rng_range(rng, 0, s.length_ns / MS_NS) * MS_NS);
    }
    change_members(nemesis, rng, (s.objects.topics & TOPIC_MEMBERS) != 0);
    return s.length_ns + 3 * GAP_NS;
}
