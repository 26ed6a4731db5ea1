/* Decides when the state of a cluster is read, and reads its versions and revision. */
#include <stdlib.h>

#include "base/each.h"
#include "base/text.h"
#include "cluster/pod_names.h"
#include "journal/backups.h"
#include "journal/call_parts.h"
#include "journal/incident.h"
#include "journal/runbook.h"
#include "pb/rpc.pb-c.h"
#include "state_reading.h"
#include "target/target.h"

static const char *kept(struct state_reading *r, const char *text)
{
    return text != NULL ? journal_shared(r->journal, slice_str(text)) : NULL;
}

struct state_fact *reading_add_fact(struct state_reading *r, enum state_topic topic, size_t member,
                                    const char *name, const char *value)
{
    struct state_fact *fact = PUSH(r->journal, r->state->facts);
    *fact = (struct state_fact){
        .topic = topic, .member = member, .name = kept(r, name), .value = kept(r, value)};
    return fact;
}

void reading_add_gap(struct state_reading *r, enum state_topic topic, size_t member,
                     const char *name, const char *why)
{
    *PUSH(r->journal, r->state->gaps) =
        (struct state_gap){topic, member, kept(r, name), kept(r, why)};
}

const char *reading_without_pod_address(const struct state_reading *r, const struct member *m,
                                        const char *text)
{
    const struct pod_names *names = m->scripted != NULL ? m->scripted->names : NULL;
    const char *address = names != NULL ? names->address : NULL;
    struct buf out = {.mem = r->mem};
    for (const char *at; address != NULL && (at = strstr(text, address)) != NULL;) {
        const char *end = at + strlen(address);
        const bool is_part =
            (*end >= '0' && *end <= '9') || (at > text && at[-1] >= '0' && at[-1] <= '9');
        buf_printf(&out, "%.*s%s", (int)(at - text), text, is_part ? address : POD_ADDRESS);
        text = end;
    }
    buf_add_str(&out, text);
    return buf_cstr(&out);
}

static struct state_reading reading_begin(struct cluster *cluster, struct cluster_state *state,
                                          struct mem_pool **pool)
{
    *pool = mem_pool_new(UINT64_MAX, -1);
    return (struct state_reading){cluster, cluster->journal, mem_pool_mem(*pool), state};
}

static void reading_end(struct state_reading *r, struct mem_pool *pool)
{
    struct cluster_state *state = r->state;
    if (state->facts.count > 0) {
        qsort(state->facts.items, state->facts.count, sizeof(state->facts.items[0]),
              state_fact_order);
    }
    mem_pool_free(pool);
}

/* Members ---------------------------------------------------------------------------------------*/

/* Returns why the process of a listed member tells nothing about it; NULL: it does. */
static const char *why_unreadable(const struct state_reading *r, const struct member *m)
{
    if (!m->view->running) {
        return "does not run";
    }
    if (m->view->foreign || m->view->epoch != r->journal->epoch) {
        return "runs in another cluster";
    }
    const bool is_known = m->scripted != NULL && target_has_known_settings(member_server(m));
    return is_known ? NULL : "is no stock etcd";
}

/* Returns the members whose keys can be read. */
static uint64_t add_processes(struct state_reading *r, uint64_t serving)
{
    uint64_t readable = 0;
    for (uint64_t rest = r->state->members; rest != 0; rest &= rest - 1) {
        struct member *m = &r->cluster->members[__builtin_ctzll(rest)];
        const char *why = why_unreadable(r, m);
        if (why != NULL) {
            why = text_printf(r->mem, "%s %s", m->spec->name, why);
            for (enum state_topic topic = TOPIC_VERSIONS; topic <= TOPIC_KEYS; topic++) {
                reading_add_gap(r, topic, m->index, NULL, why);
            }
            continue;
        }
        const char *version = member_server(m)->version;
        const char *space = strrchr(version, ' ');
        reading_add_fact(r, TOPIC_VERSIONS, m->index, "version",
                         space != NULL ? space + 1 : version);
        reading_add_settings(r, m);
        reading_add_certificates(r, m);
        if ((serving & bit(m->index)) != 0) {
            readable |= bit(m->index);
        } else {
            reading_add_gap(r, TOPIC_KEYS, m->index, NULL,
                            text_printf(r->mem, "%s does not serve", m->spec->name));
        }
    }
    return readable;
}

/* Returns the member of the set that has got furthest; the set is not empty. */
static const struct member_view *furthest_of(const struct journal *journal, uint64_t members)
{
    const struct member_view *best = &journal->members[__builtin_ctzll(members)];
    for (; members != 0; members &= members - 1) {
        const struct member_view *m = &journal->members[__builtin_ctzll(members)];
        best = m->revision > best->revision ? m : best;
    }
    return best;
}

/* Begins the state anew, with all but its keys and backups. Returns as add_processes does. */
static uint64_t read_members(struct state_reading *r, uint64_t serving)
{
    struct cluster_state *state = r->state;
    state->facts.count = state->gaps.count = state->ignored.count = state->leases.count = 0;
    state->time_ns = journal_now(r->journal);
    state->epoch = r->journal->epoch;
    state->members = state->keys_of = 0;
    if (!r->journal->epochs.items[state->epoch].served && state->epoch == 0) {
        return 0; /* there has never been a cluster */
    }
    reading_add_members(r);
    const uint64_t readable = add_processes(r, serving);
    if (readable == 0) {
        reading_add_gap(r, TOPIC_KEYS, STATE_CLUSTER, NULL, "no member serves");
        reading_add_gap(r, TOPIC_REVISION, STATE_CLUSTER, NULL, "no member serves");
        return 0;
    }
    reading_add_fact(
        r, TOPIC_REVISION, STATE_CLUSTER, "revision",
        text_printf(r->mem, "%lld", (long long)furthest_of(r->journal, readable)->revision));
    return readable;
}

/* Before ----------------------------------------------------------------------------------------*/

static uint64_t serving_now(const struct journal *journal)
{
    uint64_t serving = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->running && m->published && !m->stopping && !m->foreign &&
            m->epoch == journal->epoch && config_has(&journal->newest, m->id)) {
            serving |= bit(i);
        }
    }
    return serving;
}

/* True if the newest call that tells about alarms has raised one, or was refused for one. */
static bool calls_show_alarm(const struct journal *journal)
{
    for (size_t i = journal->calls.calls.count; i-- > 0;) {
        const struct call *call = &journal->calls.calls.items[i];
        if (!call_is_own(call)) {
            continue;
        }
        if (call->status == GRPC_DATA_LOSS ||
            call_has_error(call, ERR_ETCD_NO_SPACE, journal->mem)) {
            return true;
        }
        if (call->end == CALL_END_OK && call->method == METHOD_PUT) {
            return false;
        }
        if (call->end == CALL_END_OK && call->method == METHOD_ALARM) {
            Etcdserverpb__AlarmRequest *request = call_request(call, journal->mem);
            const Etcdserverpb__AlarmRequest__AlarmAction action = request->action;
            pb_free(journal->mem, &request->base);
            if (action != ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__GET) {
                return action == ETCDSERVERPB__ALARM_REQUEST__ALARM_ACTION__ACTIVATE;
            }
        }
    }
    return false;
}

/* A log shows an alarm at once, but not after a restart, and never since etcd 3.6. */
static bool has_alarm(const struct journal *journal)
{
    const int64_t now_ns = journal_now(journal);
    const struct incidents *all = journal->incidents;
    return incident_during(all, INCIDENT_NOSPACE, SIZE_MAX, now_ns, now_ns) != NULL ||
           incident_during(all, INCIDENT_CORRUPT, SIZE_MAX, now_ns, now_ns) != NULL ||
           calls_show_alarm(journal);
}

static bool is_whole(const struct journal *journal)
{
    const size_t size = journal->newest.voter_count + journal->newest.learner_count;
    return size > 0 && (size_t)__builtin_popcountll(serving_now(journal)) == size &&
           !has_alarm(journal);
}

/* Reading a large database before each step would cost too much. So the keys that were read once
 * are kept, and brought up to date from the journal when the runbook begins. */
static void read_before(struct state_reading *r, bool may_keep_keys)
{
    struct cluster_state *state = r->state;
    const struct cluster_state earlier = *state;
    const bool keeps_keys =
        may_keep_keys && earlier.keys_of != 0 && earlier.epoch == r->journal->epoch;
    state->facts = (typeof(state->facts)){0};
    const uint64_t readable = read_members(r, serving_now(r->journal));
    if (keeps_keys) {
        state->keys_of = earlier.keys_of;
        ARRAY_EACH (fact, earlier.facts) {
            if (fact->topic == TOPIC_KEYS) {
                *PUSH(r->journal, state->facts) = *fact;
            }
        }
    } else if (readable != 0) {
        (void)reading_add_keys(r, bit(furthest_of(r->journal, readable)->index));
    }
    mem_free(r->journal->mem, earlier.facts.items);
}

void cluster_keep_whole_state(struct cluster *cluster)
{
    struct cluster_state *before = &cluster->journal->runbook->states->before;
    if (!before->is_taken && is_whole(cluster->journal)) {
        struct mem_pool *pool;
        struct state_reading r = reading_begin(cluster, before, &pool);
        read_before(&r, true);
        reading_end(&r, pool);
    }
}

void cluster_read_state_before(struct cluster *cluster)
{
    struct journal *journal = cluster->journal;
    struct cluster_state *before = &journal->runbook->states->before;
    if (before->is_taken) {
        return;
    }
    struct mem_pool *pool;
    struct state_reading r = reading_begin(cluster, before, &pool);
    if (before->members == 0 || is_whole(journal)) {
        read_before(&r, false);
    }
    reading_update_keys(&r);
    reading_add_given_backups(&r);
    before->is_taken = true;
    before->damaged = before->members & ~serving_now(journal);
    reading_end(&r, pool);
}

/* After -----------------------------------------------------------------------------------------*/

/* Returns 0 if it is not known. */
static revision_t first_revision(const struct epoch *e)
{
    if (e->origin == EPOCH_FOUNDED) {
        return 1;
    }
    return e->backup != NULL ? e->backup->revision + e->backup->bump : e->first;
}

/* Follows the present cluster back to that of the state before. */
static void find_beginning(struct state_reading *r)
{
    struct journal *journal = r->journal;
    const struct cluster_state *before = &journal->runbook->states->before;
    const struct state_fact *old = state_find(before, TOPIC_REVISION, "revision", STATE_CLUSTER);
    revision_t earlier = 0;
    r->state->began_at = 0;
    if (old == NULL || slice_to_i64(slice_str(old->value), &earlier) != 0 ||
        journal->epoch == before->epoch) {
        return;
    }
    epochs_correct(journal);
    for (size_t i = journal->epoch; i != before->epoch && i != 0;) {
        const struct epoch *e = &journal->epochs.items[i];
        const revision_t first = first_revision(e);
        const bool is_in_doubt = e->backup == NULL && e->first_in_doubt && e->least < earlier;
        if (first == 0 || (first >= earlier && is_in_doubt)) {
            reading_add_gap(r, TOPIC_REVISION, STATE_CLUSTER, NULL,
                            "it is not known at which revision the new cluster has begun");
        }
        if (first != 0 && (r->state->began_at == 0 || first < r->state->began_at)) {
            r->state->began_at = first;
        }
        i = e->origin == EPOCH_FOUNDED || e->parent >= i ? 0 : e->parent;
    }
}

/* Users and roles are not read, which matters once the runbook has sent a request about them. */
static void note_auth_change(struct state_reading *r)
{
    const struct runbook_record *record = r->journal->runbook;
    for (size_t i = 0; i < record->commands.count; i++) {
        ARRAY_EACH (change, record->commands.items[i].changes) {
            if (change->is_of_auth) {
                reading_add_gap(r, TOPIC_SETTINGS, STATE_CLUSTER, STATE_AUTH,
                                text_printf(r->mem,
                                            "command %zu %s, and Quorate does not compare users "
                                            "and roles",
                                            i + 1, change->what));
                return;
            }
        }
    }
}

bool cluster_read_state_after(struct cluster *cluster, const struct machine *of_operator,
                              uint64_t serving, struct cluster_state *state)
{
    struct mem_pool *pool;
    struct state_reading r = reading_begin(cluster, state, &pool);
    const uint64_t readable = read_members(&r, serving);
    const bool is_fresh = readable == 0 || reading_add_keys(&r, readable);
    find_beginning(&r);
    note_auth_change(&r);
    reading_add_backups(&r, of_operator);
    state->is_taken = true;
    reading_end(&r, pool);
    return is_fresh;
}
