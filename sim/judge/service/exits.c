/* Judges members that end by themselves. */
#include "impl.h"
#include "journal/last_words.h"
#include "pb/rpc.pb-c.h"

/* Polls miss the removal of a leader that was the last member to serve. */
static bool removal_was_acknowledged(const struct journal *journal, member_id_t id)
{
    bool acknowledged = false;
    for (size_t i = 0; i < journal->calls.calls.count && !acknowledged; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->method == METHOD_MEMBER_REMOVE && call->end == CALL_END_OK) {
            Etcdserverpb__MemberRemoveRequest *request = call_request(call, journal->mem);
            acknowledged = request->id == id;
            pb_free(journal->mem, &request->base);
        }
    }
    return acknowledged;
}

/* etcd means a removed member to stop, and its own tests accept any exit code then. If the member
 * learns of its removal before it serves clients, newer versions report that stop as an error. */
static bool stopped_as_removed(const struct journal *journal, const struct member_view *m,
                               const char *why)
{
    return m->exit_code == 1 && strstr(why, "listener failed") != NULL &&
           strstr(why, "server is stopping") != NULL &&
           (!config_has(&journal->newest, m->ended_as) ||
            removal_was_acknowledged(journal, m->ended_as));
}

/* True if a member that has ended with code 0 can have learned that it was removed. */
static bool may_be_removed(const struct journal *journal, const struct member_view *m)
{
    return journal_is_polled(journal) || !config_has(&journal->newest, m->ended_as) ||
           journal->epochs.count > 1 || !m->ever_booted || m->wiped || m->copied || m->foreign;
}

/* Records a failure if a member exited by itself without a valid reason. Exit code 0 is valid after
 * the member was removed. An error is valid if the member has never booted
 * (it could not join), if a step expects the exit, if its disk had a fault and the member
 * printed an error message, or if it is an etcd that has stopped because it was removed. */
void judge_exit(struct journal *journal, const struct member_view *m, bool expected)
{
    int code = m->exit_code;
    const char *why = logged_last(journal->mem, m, PRINTED_LINES);
    /* The other members refuse one whose disk was replaced, until it has served. A random fault may
     * also start another member with a copy of its directory. */
    bool refused = journal->draws ? m->wiped || m->copied : m->wiped && *why != '\0';
    bool explained = refused || (*why != '\0' && m->disk_explains_end);
    bool removed = stopped_as_removed(journal, m, why);
    if (expected || (code == 0 && may_be_removed(journal, m))) {
        rule_held(journal, RULE_NODE_EXIT);
    } else if (code == 0) {
        const char *text =
            journal_text(journal, "%s ended by itself, and was not removed", m->spec->name);
        rule_broken(journal, RULE_NODE_EXIT, (struct breach){.text = text, .place = "not-removed"});
    } else if (!m->ever_booted || explained || removed) {
        enum excuse_name excuse = !m->ever_booted ? EXCUSE_NEVER_JOINED
                                  : removed       ? EXCUSE_REMOVED_AT_START
                                  : refused       ? EXCUSE_DATA_REPLACED
                                                  : EXCUSE_DISK_FAULT;
        const char *text =
            journal_text(journal, "%s ended with an error, which was accepted because %s",
                         m->spec->name, excuse_at(excuse)->reason);
        rule_excused_as(journal, RULE_NODE_EXIT, excuse, text, 1);
    } else {
        const char *text =
            journal_text(journal, "%s ended by itself with code %d\n%s", m->spec->name, code, why);
        struct buf name = {.mem = journal->mem};
        last_words_name(slice_str(m->last_lines), code, &name);
        rule_broken(journal, RULE_NODE_EXIT,
                    (struct breach){.text = text, .place = buf_cstr(&name)});
    }
}
