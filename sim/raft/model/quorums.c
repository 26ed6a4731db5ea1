/* Counts quorums by the configurations in a process's own log (thesis 4.1). */
#include "base/text.h"
#include "impl.h"

bool quorum_agrees(const struct quorum_question *q, index_t floor)
{
    const struct raft_log *log = &q->process->log;
    for (const struct config_point *at = log_point(log, floor); at < log_points_end(log); at++) {
        if (config_has_quorum(&at->config, q->agrees, q)) {
            return true;
        }
    }
    return false;
}

bool may_both_vote(const struct raft_process *p, member_id_t other, index_t floor)
{
    const struct config_point *at = log_point(&p->log, floor);
    while (at < log_points_end(&p->log) && (config_roles(&at->config, p->id) &
                                            config_roles(&at->config, other) & ROLE_VOTER) == 0) {
        at++;
    }
    return at < log_points_end(&p->log);
}

const char *quorum_words(const struct quorum_question *q, index_t index, struct buf *out)
{
    const struct config *config = &log_point(&q->process->log, index)->config;
    for (size_t i = 0; i < config->count; i++) {
        member_id_t id = config->members[i].id;
        if ((config->members[i].roles & ROLE_VOTER) != 0) {
            buf_printf(out, "%s%s: %s", text_comma(out->len), peer_name(q->process, id),
                       q->agrees(q, id) ? "yes" : "no");
        }
    }
    return buf_cstr(out);
}

static const char *role_words(unsigned roles)
{
    switch (roles) {
    case ROLE_VOTER: return "";
    case ROLE_LEARNER: return " as a learner";
    default: return " unless its change was rejected";
    }
}

const char *members_words(const struct raft_process *p, const struct config *config,
                          struct buf *out)
{
    for (size_t i = 0; i < config->count; i++) {
        buf_printf(out, "%s%s%s", text_comma(i), peer_name(p, config->members[i].id),
                   role_words(config->members[i].roles));
    }
    return config->count > 0 ? buf_cstr(out) : "none";
}

void snapshot_check_members(struct raft_process *p, const char *verb, index_t index,
                            const struct config *named)
{
    const struct config_point *own = log_point(&p->log, index);
    if (!named->known || index > p->log.last || !log_knows_configs(&p->log, index)) {
        process_undecided(p, RULE_CONF_SAME);
        return;
    }
    /* The database may be ahead of the entries that a restarted process has applied again. */
    index_t until = p->start.restarts_from_database ? MAX(index, p->boot_last) : index;
    bool allowed = false;
    for (const struct config_point *at = own; at <= log_point(&p->log, until); at++) {
        allowed = allowed || config_allows(&at->config, named);
    }
    struct buf words[2] = {{.mem = p->mem}, {.mem = p->mem}};
    DEMAND(p, RULE_CONF_SAME, allowed,
           "%s a snapshot at entry %llu with the members %s, but its log implies %s (Raft "
           "dissertation, section 5.1)",
           verb, U(index), members_words(p, named, &words[0]),
           members_words(p, &own->config, &words[1]));
}
