/* Comparison of members: one of them hashes its key space at its newest revision and asks the
 * others for their hashes at the same revision. As in etcd:
 *
 *   --experimental-initial-corrupt-check  a starting member compares itself before it serves
 * clients, and exits if it differs
 *   --experimental-corrupt-check-time     the leader compares all members at this interval, and
 * raises the alarm CORRUPT for one that differs
 *
 * Hashes are only comparable after the same compaction. Members that do not answer, lag behind or
 * have compacted the revision are left out. The records, with the sizes of their fields in bytes:
 *
 *   ask     RECORD_HASH_ASK, token 8, revision 8
 *   answer  RECORD_HASH_ANSWER, token 8, error 4, hash 4, newest revision 8, compacted revision 8
 */
#include "base/probe.h"
#include "boot/boot.h"
#include "links/links.h"
#include "log/consensus.h"
#include "node.h"
#include "rpc/rpc.h"

#define TICK_NS (100 * MS_NS)
/* Maximum number of hashes for which other members wait at the same time. */
#define ASKERS_MAX MEMBERS_MAX

enum phase {
    PHASE_IDLE,
    PHASE_HASHING, /* this member's hash is being computed */
    PHASE_ASKING,  /* the answers of the other members are awaited */
    /* Waits for a read round, so that this member has applied all that the answers show. */
    PHASE_READING,
};

struct compared {
    member_id_t id;
    bool asked;
    int64_t asked_ns;
    bool answered;
    int err;
    struct mvcc_hashkv_result result;
};

/* Another member that waits for this member's hash. */
struct asker {
    struct list link;
    struct server *server;
    struct hash_wait wait;
    member_id_t member;
    uint64_t token;
};

struct corruption {
    enum phase phase;
    bool initial; /* this is the comparison before the member serves clients */
    bool checked; /* the comparison before serving clients has ended, or is not required */
    struct env_timer timer;
    struct hash_wait wait;
    struct read_wait read;
    struct mvcc_hashkv_result own;
    uint64_t token; /* number of this comparison, by which late answers are recognised */
    int64_t since_ns;
    struct compared others[MEMBERS_MAX];
    size_t count;
    struct list askers;
    size_t asker_count;
};

static struct corruption *state_of(const struct server *server)
{
    return server->features[FEATURE_corruption];
}

bool corruption_is_checked(const struct server *server)
{
    return state_of(server)->checked;
}

/* Comparing ------------------------------------------------------------------------------------ */

/* True if the other member's state cannot result from the same log. The bounds for revisions are
 * valid only after a read round. */
static bool differs(const struct server *server, const struct compared *other)
{
    const struct corruption *self = state_of(server);
    if (!other->answered || other->err != 0) {
        return false;
    }
    bool ahead = !self->initial && (other->result.revision > mvcc_revision(server->mvcc) ||
                                    other->result.compacted > mvcc_compacted(server->mvcc));
    return ahead ||
           (other->result.compacted == self->own.compacted && other->result.hash != self->own.hash);
}

static void finish(struct server *server)
{
    struct corruption *self = state_of(server);
    bool initial = self->initial;
    size_t compared = 0;
    const struct compared *wrong = NULL;
    for (size_t i = 0; i < self->count; i++) {
        const struct compared *other = &self->others[i];
        compared += other->answered && other->err == 0;
        wrong = wrong == NULL && differs(server, other) ? other : wrong;
    }
    self->phase = PHASE_IDLE;
    self->initial = false;
    self->checked = true;
    if (wrong != NULL) {
        LOG_ABOUT(server->env, ERROR, ABOUT_OTHER_DATA, "found different data in a peer",
                  log_hex("peer", wrong->id), log_i64("revision", self->own.revision),
                  log_i64("compacted", self->own.compacted), log_hex("hash", self->own.hash),
                  log_hex("hash of the peer", wrong->result.hash));
    } else {
        LOG(server->env, INFO, "compared the keys with those of other members",
            log_u64("members", compared), log_i64("revision", self->own.revision));
    }
    if (wrong != NULL && initial) {
        server_fatal(
            server, "found data inconsistency with peers; if this member is the wrong one, remove "
                    "it (member remove), add it again (member add), and start it with its own data "
                    "directory empty and --initial-cluster-state existing");
    } else if (wrong != NULL) {
        alarm_propose(server, ALARM_CORRUPT, wrong->id, NULL);
    } else if (initial && server->published) {
        publish_serve(server);
    }
}

static void read_ready(struct read_wait *read, int err)
{
    struct server *server = read->server;
    if (err != 0 || !consensus_is_leader(server)) {
        state_of(server)->phase = PHASE_IDLE;
        return;
    }
    finish(server);
}

static void ask(struct server *server, struct compared *other)
{
    struct buf record;
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_HASH_ASK);
    buf_add_u64(&record, state_of(server)->token);
    buf_add_u64(&record, (uint64_t)state_of(server)->own.revision);
    other->asked = peers_send(&server->peers, other->id, buf_slice(&record)) == 0;
    other->asked_ns = env_now_ns(server->env);
    buf_fini(&record);
}

/* Asks members whose link has come up, and ends the comparison when no answer is expected any more.
 * A member that is not connected gets as much time as etcd allows for dialling it. A starting
 * member serves no client while it waits. So it repeats its question, and counts a member whose
 * link has failed since as not connected. */
static void ask_others(struct server *server)
{
    struct corruption *self = state_of(server);
    int64_t now_ns = env_now_ns(server->env);
    bool waits = false;
    for (size_t i = 0; i < self->count; i++) {
        struct compared *other = &self->others[i];
        bool again = self->initial && !other->answered &&
                     now_ns - other->asked_ns >= server->config.election_ns;
        bool is_up = peers_up_since(&server->peers, other->id) >= 0;
        if ((!other->asked || again) && is_up) {
            ask(server, other);
        }
        bool may_answer = other->asked && (is_up || !self->initial);
        int64_t limit_ns =
            may_answer ? server_request_timeout_ns(server) : SEC_NS + server->config.election_ns;
        waits = waits || (!other->answered && now_ns - self->since_ns < limit_ns);
    }
    if (waits) {
        env_timer_set(server->env, &self->timer, now_ns + TICK_NS);
        return;
    }
    env_timer_stop(server->env, &self->timer);
    if (self->initial) {
        finish(server);
        return;
    }
    self->phase = PHASE_READING;
    read_begin(server, &self->read, now_ns + server_request_timeout_ns(server));
}

static void hashed(struct hash_wait *wait, int err, const struct mvcc_hashkv_result *result)
{
    struct corruption *self = container_of(wait, struct corruption, wait);
    struct server *server = self->timer.data;
    env_observe_work(server->env, OBS_WORK_COMPARISON);
    if (err != 0) {
        self->phase = PHASE_IDLE;
        return;
    }
    self->own = *result;
    self->phase = PHASE_ASKING;
    self->since_ns = env_now_ns(server->env);
    self->token = server_token(server);
    self->count = 0;
    for (size_t i = 0; i < server->members.count; i++) {
        member_id_t id = server->members.members[i]->id;
        if (id != server->id) {
            self->others[self->count++] = (struct compared){.id = id};
        }
    }
    ask_others(server);
}

static void begin(struct server *server, bool initial)
{
    struct corruption *self = state_of(server);
    self->phase = PHASE_HASHING;
    self->initial = initial;
    hashkv_ask(server, &self->wait);
}

void corruption_answered(struct server *server, member_id_t from, struct slice body)
{
    struct corruption *self = state_of(server);
    struct reader r = reader_of(body);
    uint64_t token = read_u64(&r);
    struct compared answer = {.id = from, .asked = true, .answered = true};
    answer.err = (int32_t)read_u32(&r);
    answer.result.hash = read_u32(&r);
    answer.result.revision = (revision_t)read_u64(&r);
    answer.result.compacted = (revision_t)read_u64(&r);
    if (r.failed || token != self->token || self->phase != PHASE_ASKING) {
        return;
    }
    for (size_t i = 0; i < self->count; i++) {
        if (self->others[i].id == from) {
            self->others[i] = answer;
        }
    }
    ask_others(server);
}

/* Answering ------------------------------------------------------------------------------------ */

static void free_asker(struct asker *asker)
{
    struct server *server = asker->server;
    list_remove(&asker->link);
    state_of(server)->asker_count--;
    mem_free(server->env->mem, asker);
}

static void answer(struct hash_wait *wait, int err, const struct mvcc_hashkv_result *result)
{
    const struct mvcc_hashkv_result none = {0};
    struct asker *asker = container_of(wait, struct asker, wait);
    struct server *server = asker->server;
    struct buf record;
    result = result != NULL ? result : &none;
    buf_init(&record, server->env->mem);
    buf_add_u8(&record, RECORD_HASH_ANSWER);
    buf_add_u64(&record, asker->token);
    buf_add_u32(&record, (uint32_t)err);
    buf_add_u32(&record, result->hash);
    buf_add_u64(&record, (uint64_t)result->revision);
    buf_add_u64(&record, (uint64_t)result->compacted);
    if (peers_send(&server->peers, asker->member, buf_slice(&record)) != 0) {
        PROBE("server.hash_answer_not_sent");
    }
    buf_fini(&record);
    free_asker(asker);
}

void corruption_asked(struct server *server, member_id_t from, struct slice body)
{
    struct corruption *self = state_of(server);
    struct reader r = reader_of(body);
    uint64_t token = read_u64(&r);
    revision_t revision = (revision_t)read_u64(&r);
    if (r.failed || server->phase != SERVER_RUNNING || self->asker_count == ASKERS_MAX) {
        return;
    }
    list_each (it, &self->askers) {
        const struct asker *waiting = container_of(it, struct asker, link);
        if (waiting->member == from && waiting->token == token) {
            return; /* the question was repeated while its hash is being computed */
        }
    }
    struct asker *asker = mem_zalloc(server->env->mem, 1, sizeof(*asker));
    asker->server = server;
    asker->member = from;
    asker->token = token;
    asker->wait.revision = revision;
    asker->wait.done = answer;
    list_push_back(&self->askers, &asker->link);
    self->asker_count++;
    hashkv_ask(server, &asker->wait);
}

/* The feature ---------------------------------------------------------------------------------- */

static void on_timer(struct env_timer *timer)
{
    struct server *server = timer->data;
    struct corruption *self = state_of(server);
    if (self->phase == PHASE_ASKING) {
        ask_others(server);
    } else if (self->phase == PHASE_IDLE && consensus_is_leader(server)) {
        begin(server, false);
    }
}

static void turn(struct server *server)
{
    struct corruption *self = state_of(server);
    int64_t interval_ns = server->config.corrupt_check_ns;
    if (server->phase != SERVER_RUNNING || self->phase != PHASE_IDLE || replay_is_running(server)) {
        return;
    }
    if (!self->checked) {
        begin(server, true);
    } else if (interval_ns > 0 && !env_timer_is_set(&self->timer)) {
        env_timer_set(server->env, &self->timer, env_now_ns(server->env) + interval_ns);
    }
}

static void init(struct server *server)
{
    struct corruption *self = state_of(server);
    self->checked = !server->config.initial_corrupt_check;
    self->timer.fire = on_timer;
    self->timer.data = server;
    self->wait.done = hashed;
    self->read.ready = read_ready;
    list_init(&self->wait.link);
    list_init(&self->askers);
}

static void stop(struct server *server)
{
    struct corruption *self = state_of(server);
    env_timer_stop(server->env, &self->timer);
    hashkv_cancel(server, &self->wait);
    while (!list_empty(&self->askers)) {
        struct asker *asker = container_of(self->askers.next, struct asker, link);
        hashkv_cancel(server, &asker->wait);
        free_asker(asker);
    }
    if (self->phase == PHASE_READING) {
        read_cancel(&self->read);
    }
    self->phase = PHASE_IDLE;
}

const struct feature feature_corruption = {
    .state_bytes = sizeof(struct corruption), .init = init, .turn = turn, .stop = stop};
