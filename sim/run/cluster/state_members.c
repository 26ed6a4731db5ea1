/* Reads the members of a state from the newest member list that a poll has seen. */
#include "base/text.h"
#include "scenario/etcd_settings.h"
#include "state_reading.h"

/* Returns the member that has applied most when it gave its list; NULL: none has given one. */
static const struct member *best_lister(const struct cluster *cluster)
{
    const struct member *best = NULL;
    for (const struct member *m = cluster->members; m < cluster->members + cluster->member_count;
         m++) {
        const struct scripted *s = m->scripted;
        if (s != NULL && s->list.len > 0 && s->list_epoch == cluster->journal->epoch &&
            (best == NULL || s->list_applied > best->scripted->list_applied)) {
            best = m;
        }
    }
    return best;
}

static void add_urls(struct state_reading *r, const struct member *m, const char *name,
                     const char *urls)
{
    const char *stable = reading_without_pod_address(r, m, urls);
    reading_add_fact(r, TOPIC_MEMBERS, m->index, name,
                     etcd_setting_normal(r->mem, "advertise-client-urls", stable));
}

static void add_member(struct state_reading *r, const struct list_entry *entry)
{
    const struct listed *listed = &entry->listed;
    const char *role = listed->learner ? "learner" : "voter";
    const char *id = text_printf(r->mem, "%llx", (unsigned long long)listed->id);
    if (listed->member == SIZE_MAX || (r->state->members & bit(listed->member)) != 0) {
        reading_add_fact(r, TOPIC_MEMBERS, STATE_CLUSTER, text_printf(r->mem, "member %s", id),
                         text_printf(r->mem, "%s at %s", role, listed->peer_url));
        return;
    }
    const struct member *m = &r->cluster->members[listed->member];
    r->state->members |= bit(m->index);
    reading_add_fact(r, TOPIC_MEMBERS, m->index, "role", role);
    reading_add_fact(r, TOPIC_MEMBERS, m->index, "id", id);
    add_urls(r, m, "peer-urls", listed->peer_url);
    if (*entry->client_urls != '\0') {
        add_urls(r, m, "client-urls", entry->client_urls);
    }
}

/* True if the list has the members and roles of the newest configuration. */
static bool is_newest(const struct oracle_config *newest, const struct list_entry *all,
                      size_t count)
{
    bool is_same = count == newest->voter_count + newest->learner_count;
    for (size_t i = 0; i < count; i++) {
        const struct listed *listed = &all[i].listed;
        is_same &=
            config_has(newest, listed->id) && config_votes(newest, listed->id) != listed->learner;
    }
    return is_same;
}

/* Without a list, the configuration still tells the roles of the members whose IDs are known. */
static void add_configuration(struct state_reading *r)
{
    const struct oracle_config *newest = &r->journal->newest;
    const char *why = "no member has answered with the newest member list";
    for (size_t i = 0; i < newest->voter_count + newest->learner_count; i++) {
        const bool is_learner = i >= newest->voter_count;
        const member_id_t id =
            is_learner ? newest->learners[i - newest->voter_count] : newest->voters[i];
        const size_t member = journal_find_member(r->journal, id);
        const struct listed listed = {id, member, "an unknown URL", .learner = is_learner};
        add_member(r, &(struct list_entry){listed, ""});
        if (member != SIZE_MAX) {
            reading_add_gap(r, TOPIC_MEMBERS, member, "peer-urls", why);
            reading_add_gap(r, TOPIC_MEMBERS, member, "client-urls", why);
        }
    }
    if (newest->voter_count == 0) {
        reading_add_gap(r, TOPIC_MEMBERS, STATE_CLUSTER, NULL, why);
    }
}

void reading_add_members(struct state_reading *r)
{
    const struct member *lister = best_lister(r->cluster);
    struct list_entry all[ORACLE_MEMBERS_MAX];
    const size_t count =
        lister != NULL ? member_list_read(r->cluster, buf_slice(&lister->scripted->list), all) : 0;
    if (count == 0 || !is_newest(&r->journal->newest, all, count)) {
        add_configuration(r);
        return;
    }
    /* Of two entries for one machine, the one that runs there is its member. */
    for (size_t i = 0; i < count; i++) {
        const size_t member = all[i].listed.member;
        if (member != SIZE_MAX && r->journal->members[member].id == all[i].listed.id) {
            add_member(r, &all[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        const size_t member = all[i].listed.member;
        if (member == SIZE_MAX || r->journal->members[member].id != all[i].listed.id) {
            add_member(r, &all[i]);
        }
    }
}
