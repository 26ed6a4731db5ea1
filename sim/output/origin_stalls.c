/* The origin of a lack of progress. The member that a client waits for is often waiting itself, so
 * the Raft messages decide, where the run has them. */
#include "origin.h"
#include "rafthttp/message_log.h"

#define WINDOW_NS (5 * SEC_NS) /* of the messages that count, at the end of the stall */
#define REPEATED  3            /* so many requests without a response are no accident */

/* What one member has sent to another one. Requests count when they are read. */
struct flow {
    size_t vote_requests;
    size_t vote_responses;
    size_t grants;
    size_t appends; /* with snapshots */
    size_t appends_sent;
    size_t append_responses;
    size_t acknowledgements;
    size_t heartbeats;
    size_t heartbeat_responses;
    size_t proposals;
    size_t read_requests;
    size_t read_responses;
    index_t commit;       /* in the last heartbeat */
    index_t acknowledged; /* in the first acknowledgement */
    int64_t last_request_ns;
};

struct flows {
    struct flow (*of)[SCENARIO_MEMBERS_MAX]; /* by sender and receiver */
    bool has_leader;
};

static size_t member_named(const struct journal *journal, const char *name)
{
    for (size_t i = 0; i < journal->member_count; i++) {
        if (strcmp(journal->members[i].spec->name, name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

static void count_message(struct flow *flow, const struct logged_message *m, bool was_read)
{
    switch (m->message.type) {
    case ETCD_VOTE:
    case ETCD_PRE_VOTE:
        flow->vote_requests += was_read;
        flow->last_request_ns = was_read ? m->received_ns : flow->last_request_ns;
        break;
    case ETCD_VOTE_RESULT:
    case ETCD_PRE_VOTE_RESULT:
        flow->vote_responses++;
        flow->grants += !m->message.rejected;
        break;
    case ETCD_APPEND:
    case ETCD_SNAPSHOT:
        flow->appends_sent++;
        flow->appends += was_read;
        flow->last_request_ns = was_read ? m->received_ns : flow->last_request_ns;
        break;
    case ETCD_APPEND_RESULT:
        flow->append_responses++;
        if (!m->message.rejected && flow->acknowledgements++ == 0 && was_read) {
            flow->acknowledged = m->message.index;
        }
        break;
    case ETCD_HEARTBEAT:
        flow->heartbeats += was_read;
        flow->commit = m->message.commit;
        break;
    case ETCD_HEARTBEAT_RESULT: flow->heartbeat_responses += was_read; break;
    case ETCD_PROPOSAL: flow->proposals += was_read; break;
    case ETCD_READ_INDEX: flow->read_requests += was_read; break;
    case ETCD_READ_INDEX_RESULT: flow->read_responses++; break;
    case ETCD_TIMEOUT_NOW: break;
    }
}

static struct flows flows_of(const struct inquiry *q, int64_t from_ns, int64_t to_ns)
{
    const struct message_log *log = q->journal->platform.messages;
    struct flows flows = {
        .of = mem_zalloc(q->scene->mem, q->journal->member_count + 1, sizeof(*flows.of))};
    for (size_t i = 0; log != NULL && i < log->messages.count; i++) {
        const struct logged_message *m = &log->messages.items[i];
        if (m->sent_ns < from_ns || m->sent_ns > to_ns) {
            continue;
        }
        const size_t sender = member_named(q->journal, m->sender);
        const size_t receiver = member_named(q->journal, m->receiver);
        if (sender != SIZE_MAX && receiver != SIZE_MAX) {
            count_message(&flows.of[sender][receiver], m, m->received_ns <= to_ns);
            flows.has_leader |= etcd_message_is_of_leader(&m->message) && m->received_ns <= to_ns;
        }
    }
    return flows;
}

/* A heartbeat's commit index is capped at what its receiver has acknowledged. */
static index_t highest_commit(const struct inquiry *q, const struct flows *flows, size_t leader)
{
    index_t commit = 0;
    for (size_t i = 0; i < q->journal->member_count; i++) {
        commit = MAX(commit, flows->of[leader][i].commit);
    }
    return commit;
}

/* Returns when `a` last sent entries or a snapshot to `b`, and names that message. */
static int64_t last_append_ns(const struct inquiry *q, size_t a, size_t b, const char **words)
{
    const struct message_log *log = q->journal->platform.messages;
    for (size_t i = log->messages.count; i-- > 0;) {
        const struct logged_message *m = &log->messages.items[i];
        if ((m->message.type == ETCD_APPEND || m->message.type == ETCD_SNAPSHOT) &&
            m->sent_ns <= q->origin.to_ns && member_named(q->journal, m->sender) == a &&
            member_named(q->journal, m->receiver) == b) {
            *words = inquiry_text(q, " since its %s at %s", etcd_message_name(&m->message),
                                  inquiry_time(q, m->sent_ns));
            return m->sent_ns;
        }
    }
    return q->origin.from_ns;
}

/* Returns true if the messages between the two members explain the stall. */
static bool inquire_pair(struct inquiry *q, const struct flows *flows, size_t a, size_t b)
{
    const struct flow *out = &flows->of[a][b];
    const struct flow *back = &flows->of[b][a];
    const char *name = inquiry_name(q, a);
    const char *since = "";
    if (!flows->has_leader && out->vote_requests >= REPEATED && back->vote_responses == 0) {
        q->origin.acted_ns = out->last_request_ns;
        inquiry_blame(q, b,
                      inquiry_text(q, "read %zu requests of %s for its vote, and responded to none",
                                   out->vote_requests, name));
    } else if (!flows->has_leader && out->vote_requests >= REPEATED && back->grants == 0 &&
               back->vote_requests == 0) {
        q->origin.acted_ns = out->last_request_ns;
        inquiry_blame(q, b,
                      inquiry_text(q,
                                   "refused its vote to %s %zu times, and did not campaign itself",
                                   name, back->vote_responses));
    } else if (out->appends >= REPEATED && back->append_responses == 0) {
        q->origin.acted_ns = out->last_request_ns;
        inquiry_blame(q, b,
                      inquiry_text(q, "read %zu appends of the leader %s, and responded to none",
                                   out->appends, name));
    } else if (out->appends_sent == 0 && back->heartbeat_responses >= REPEATED &&
               out->commit < highest_commit(q, flows, a)) {
        q->origin.from_ns = q->origin.acted_ns = last_append_ns(q, a, b, &since);
        inquiry_blame(q, a,
                      inquiry_text(q,
                                   "leads, and has sent neither entries nor a snapshot to %s%s, "
                                   "although %s is behind and responds to heartbeats",
                                   inquiry_name(q, b), since, inquiry_name(q, b)));
    } else if (back->append_responses >= REPEATED * REPEATED && back->acknowledgements == 0) {
        q->origin.why = inquiry_text(q, "%s rejected all %zu appends of the leader %s",
                                     inquiry_name(q, b), back->append_responses, name);
    } else {
        return false;
    }
    q->origin.members |= bit(a) | bit(b);
    return true;
}

/* Returns true if a leader that a quorum responds to leaves its work undone. */
static bool inquire_leader(struct inquiry *q, const struct flows *flows, size_t leader)
{
    const struct oracle_sample *sample = journal_sample_at(q->journal, q->origin.to_ns);
    const index_t commit = highest_commit(q, flows, leader);
    struct flow all = {0};
    size_t responders = 1;
    size_t holders = 1;
    for (size_t i = 0; i < q->journal->member_count && sample != NULL; i++) {
        const struct flow *in = &flows->of[i][leader];
        const bool votes = config_votes(&sample->newest, sample->ids[i]);
        responders += votes && in->heartbeat_responses >= REPEATED;
        holders += votes && in->heartbeat_responses >= REPEATED && in->acknowledged > commit;
        all.proposals += in->proposals;
        all.read_requests += in->read_requests;
        all.read_responses += flows->of[leader][i].read_responses;
        all.appends_sent += flows->of[leader][i].appends_sent;
    }
    const size_t quorum = sample != NULL ? MAX(oracle_quorum(sample->newest.voter_count), 2) : 2;
    const char *why = NULL;
    if (holders >= quorum) {
        why = inquiry_text(
            q, "leads, and does not commit the entries after %llu that a quorum has acknowledged",
            (unsigned long long)commit);
    } else if (all.proposals >= REPEATED && all.appends_sent == 0) {
        why = inquiry_text(q, "leads, and read %zu proposals without sending an entry",
                           all.proposals);
    } else if (all.read_requests >= REPEATED && all.read_responses == 0) {
        why = inquiry_text(q, "leads, and read %zu requests for a read index without a response",
                           all.read_requests);
    }
    if (why != NULL && responders >= quorum) {
        inquiry_blame(q, leader, why);
    }
    return q->origin.culprit != NULL;
}

static bool inquire_messages(struct inquiry *q)
{
    const int64_t to_ns = q->origin.to_ns;
    const struct flows flows = flows_of(q, MAX(q->origin.from_ns, to_ns - WINDOW_NS), to_ns);
    for (size_t a = 0; a < q->journal->member_count; a++) {
        for (size_t b = 0; b < q->journal->member_count; b++) {
            if (a != b && inquire_pair(q, &flows, a, b)) {
                return true;
            }
        }
    }
    const size_t leader = leader_at(q->journal, to_ns);
    return leader != SIZE_MAX && inquire_leader(q, &flows, leader);
}

/* Returns the call of the first write that was not served after the last one that was; INT64_MAX:
 * there is none. */
static int64_t outage_begin_ns(const struct inquiry *q)
{
    int64_t served_ns = NEVER_NS;
    int64_t begin_ns = INT64_MAX;
    ARRAY_EACH (op, q->journal->ops) {
        if (op->service == SERVICE_WRITES && op->outcome == LOAD_OK && op->return_ns != NEVER_NS &&
            op->return_ns <= q->origin.to_ns) {
            served_ns = MAX(served_ns, op->call_ns);
        }
    }
    ARRAY_EACH (op, q->journal->ops) {
        if (op->service == SERVICE_WRITES && op->call_ns > served_ns &&
            op->call_ns <= q->origin.to_ns) {
            begin_ns = MIN(begin_ns, op->call_ns);
        }
    }
    return begin_ns;
}

/* True if another member has served a call of the same method within this call. */
static bool others_served(const struct inquiry *q, const struct call *stuck)
{
    ARRAY_EACH (call, q->journal->calls.calls) {
        if (call->end == CALL_END_OK && call->method == stuck->method &&
            call->sent_ns >= stuck->sent_ns && call->end_ns <= q->origin.to_ns &&
            call_member_set(q->journal, call) != call_member_set(q->journal, stuck)) {
            return true;
        }
    }
    return false;
}

static const struct journal *journal_at_failure(const struct inquiry *q)
{
    return q->f->moment != NULL ? journal_at_moment(q->journal, q->f->moment, q->scene->mem)
                                : q->journal;
}

/* Returns the only running member of the configuration that had not applied what another had, when
 * the rule failed; otherwise SIZE_MAX. */
static size_t only_laggard(const struct inquiry *q)
{
    const struct journal *then = journal_at_failure(q);
    const uint64_t healed = q->f->row == rule_at(RULE_SETTLE) && then->settle.healed != 0
                                ? then->settle.healed
                                : UINT64_MAX;
    uint64_t behind = 0;
    for (size_t i = 0; i < then->member_count; i++) {
        const struct member_view *m = &then->members[i];
        if (m->running && config_has(&then->newest, m->id) &&
            (!m->published || m->applied < then->commit_max)) {
            behind |= bit(i) & healed;
        }
    }
    return __builtin_popcountll(behind) == 1 ? (size_t)__builtin_ctzll(behind) : SIZE_MAX;
}

static void inquire_election(struct inquiry *q)
{
    const struct journal *then = journal_at_failure(q);
    bool has_had_leader = q->f->row == rule_at(RULE_FORMED);
    ARRAY_EACH (change, then->roles) {
        has_had_leader |= !change->down && change->role == OBS_LEADER;
    }
    /* The driver of a store need not report roles. */
    q->origin.why = has_had_leader ? "there was no leader" : NULL;
    for (size_t i = 0; i < then->member_count && journal_can(then, SEES_EVENTS); i++) {
        const struct member_view *m = &then->members[i];
        if (m->running && !m->paused && m->open_to != 0 && config_votes(&then->newest, m->id) &&
            config_has(&m->config, m->id) && !config_votes(&m->config, m->id)) {
            inquiry_blame(q, i,
                          "is a voter but takes itself for a learner, and no leader was elected");
        }
    }
}

static void inquire_members(struct inquiry *q)
{
    const struct scene *scene = q->scene;
    const struct call *call =
        scene->call != CALL_NONE ? &q->journal->calls.calls.items[scene->call] : NULL;
    const uint64_t asked = call != NULL ? call_member_set(q->journal, call) : 0;
    const size_t leader = leader_at(q->journal, q->origin.to_ns);
    const bool awaits_member =
        q->f->row == rule_at(RULE_SETTLE) || q->f->row == rule_at(RULE_CATCHES_UP);
    const size_t laggard = awaits_member && leader != SIZE_MAX ? only_laggard(q) : SIZE_MAX;
    q->origin.members |= asked;
    q->origin.acted_ns = asked != 0 && call->sent_order != CALL_NONE ? call->sent_ns : 0;
    if (call != NULL && call->end == CALL_END_OK && asked != 0) {
        inquiry_blame(q, (size_t)__builtin_ctzll(asked), "served the call");
    } else if (asked != 0 && others_served(q, call)) {
        inquiry_blame(q, (size_t)__builtin_ctzll(asked),
                      "did not serve the call while other members served theirs");
    } else if (q->f->row == rule_at(RULE_AUDIT_RESPONDS) &&
               __builtin_popcountll(q->f->members) == 1) {
        inquiry_blame(q, (size_t)__builtin_ctzll(q->f->members), "did not respond to the audit");
    } else if (q->journal->member_count == 1 && q->f->verdict == VERDICT_STALLED) {
        inquiry_blame(q, 0, "is the only member, and does not serve");
    } else if (laggard != SIZE_MAX && laggard == leader) {
        inquiry_blame(q, leader, "leads, and has not applied all committed entries");
    } else if (laggard != SIZE_MAX) {
        q->origin.members |= bit(leader);
        inquiry_blame(q, laggard,
                      inquiry_text(q, "is the only member that stays behind the leader %s",
                                   inquiry_name(q, leader)));
    } else if (leader == SIZE_MAX) {
        inquire_election(q);
    } else {
        q->origin.members |= bit(leader);
        q->origin.why =
            inquiry_text(q, "%s was the leader, and the run does not show what it waited for",
                         inquiry_name(q, leader));
    }
}

void inquire_stall(struct inquiry *q)
{
    const struct journal *journal = q->journal;
    q->origin.to_ns = q->scene->failed_ns;
    int64_t from_ns = q->origin.from_ns != 0 ? q->origin.from_ns : q->scene->from_ns;
    if (q->f->row == rule_at(RULE_SETTLE)) {
        from_ns = journal->end_ns;
    } else if (q->f->row == rule_at(RULE_FORMED)) {
        from_ns = journal->roles.count > 0 ? journal->roles.items[0].time_ns : from_ns;
    }
    q->origin.from_ns = MIN(from_ns, outage_begin_ns(q));
    if (!inquire_messages(q)) {
        inquire_members(q);
    }
}
