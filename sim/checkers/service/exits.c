/* Checks members that end by themselves, or report a data race. */
#include <errno.h>
#include <signal.h>

#include "base/text.h"
#include "impl.h"
#include "journal/call_fields.h"
#include "journal/call_parts.h"
#include "journal/crash_lines.h"
#include "journal/exit_output.h"
#include "journal/incident.h"
#include "pb/rpc.pb-c.h"
#include "scenario/driver.h"
#include "scenario/edges.h"

#define REQUEST_COLUMNS 400

bool removal_was_requested_since(const struct journal *journal, member_id_t id, int64_t since_ns)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_MEMBER_REMOVE && call->sent_ns != INT64_MAX &&
            call->end_ns >= since_ns && !call_is_refused(call) &&
            !call_has_error(call, ERR_ETCD_UNHEALTHY, journal->mem) &&
            target_of(journal, call) == id) {
            return true;
        }
    }
    return false;
}

bool removal_was_requested(const struct journal *journal, member_id_t id)
{
    return removal_was_requested_since(journal, id, INT64_MIN);
}

static bool adds_url(const struct journal *journal, const struct call *call, const char *url)
{
    Etcdserverpb__MemberAddRequest *add = call_request(call, journal->mem);
    bool found = false;
    for (size_t i = 0; i < add->n_peerurls; i++) {
        found |= strcmp(add->peerurls[i], url) == 0;
    }
    pb_free(journal->mem, &add->base);
    return found;
}

/* True if the store has accepted the member again since the last request to remove it. The member
 * keeps its ID, and `status` may show it late, or not at all while it is a learner. */
static bool was_added_again(const struct journal *journal, const struct member_view *m)
{
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_MEMBER_ADD && call->end == CALL_END_OK &&
            adds_url(journal, call, m->spec->peer_url) &&
            !removal_was_requested_since(journal, m->ended_as, call->sent_ns)) {
            return true;
        }
    }
    return false;
}

/* True if the member's address was added again after a removal, and its new process has started
 * without data under the removed ID. It then stops as a removed member, which it is not. */
static bool joined_with_removed_id(const struct journal *journal, const struct member_view *m)
{
    const struct incidents *all = journal->incidents;
    const struct incident *start =
        incident_during(all, INCIDENT_NEW_MEMBER, m->index, journal_now(journal), INT64_MAX);
    int64_t removed_ns = INT64_MAX;
    if (start == NULL) {
        return false;
    }
    const struct incident *process =
        incident_during(all, INCIDENT_PROCESS, m->index, start->from_ns, start->from_ns);
    ARRAY_EACH (it, *all) {
        if (it->kind == INCIDENT_REMOVED && it->number == start->number) {
            removed_ns = MIN(removed_ns, it->from_ns);
        }
    }
    ARRAY_EACH (call, journal->calls.calls) {
        if (call->method == METHOD_MEMBER_ADD && call->end == CALL_END_OK &&
            call->end_ns > removed_ns && call->end_ns < process->from_ns &&
            adds_url(journal, call, m->spec->peer_url)) {
            return true;
        }
    }
    return false;
}

/* etcd means a removed member to stop, and its own tests accept any exit code then. If the member
 * learns of its removal before it serves clients, newer versions report that stop as an error. */
static bool stopped_as_removed(const struct journal *journal, const struct member_view *m,
                               const char *why)
{
    return m->exit_code == 1 && strstr(why, "listener failed") != NULL &&
           strstr(why, "server is stopping") != NULL &&
           incident_during(journal->incidents, INCIDENT_LEAVING, m->index, journal_now(journal),
                           INT64_MAX) != NULL &&
           (!config_has(&journal->newest, m->ended_as) ||
            removal_was_requested(journal, m->ended_as));
}

static bool was_recovered(const struct journal *journal)
{
    ARRAY_EACH (epoch, journal->epochs) {
        if (epoch->origin == EPOCH_RECOVERED) {
            return true;
        }
    }
    return false;
}

/* A poll does not show the log. It counts as empty until the member has served with its present
 * disk, flags and binary. */
static bool has_empty_log(const struct journal *journal, const struct member_view *m)
{
    return journal_can(journal, SEES_EVENTS) ? m->last == 0 : !m->ever_booted || m->wiped;
}

/* True if quorated has an empty log, and stops because a restored or forced cluster rejects it: the
 * cluster expects it to have the backup, or does not list it. */
static bool is_left_out_of_recovery(const struct journal *journal, const struct member_view *m)
{
    const struct slice error = last_words_error(slice_str(m->last_lines));
    if (m->exit_code != 1 || !has_empty_log(journal, m) || !was_recovered(journal)) {
        return false;
    }
    return text_find(error, "restored from a backup, and this member was not") >= 0 ||
           (text_find(error, "does not list this member") >= 0 &&
            !config_has(&journal->newest, m->ended_as));
}

/* True if the member's error is what its disk has done to it. */
static bool reports_disk_fault(const struct member_view *m)
{
    struct slice error = last_words_error(slice_str(m->last_lines));
    return (m->disk_has_failed && text_find(error, err_text(ERR_IO)) >= 0) ||
           ((m->disk_has_failed || m->disk_was_full) &&
            text_find(error, err_text(ERR_NO_SPACE)) >= 0) ||
           (m->disk_is_damaged && last_words_refuse_data(slice_str(m->last_lines))) ||
           (m->db_is_damaged && last_words_refuse_pages(slice_str(m->last_lines)));
}

/* Some stores stop after a disk error with a panic or an abort. Either its message has that error,
 * or the errors that directly lead to it, or the very last lines of the output. */
static bool panics_with(const struct member_view *m, int error, int number)
{
    const char *text = err_text(error);
    const struct slice words = slice_str(m->last_lines);
    const struct slice final = slice_str(m->final_lines);
    struct slice stack = last_words_panic(words);
    const struct slice panic = slice_cut(&stack, '\n');
    if (last_words_mention(panic, text)) {
        return true;
    }
    if (!last_words_are_deliberate(words, m->exit_code) ||
        !last_words_are_deliberate(final, m->exit_code)) {
        return false;
    }
    const bool is_own_error = panic.len > 0
                                  ? last_words_name_error(panic, text, number)
                                  : crash_log_ends_with_error(slice_str(m->last_log), text, number);
    return (is_own_error || last_words_mention(slice_str(m->final_log), text)) &&
           !crash_lines_show_defect(words, text, number) &&
           !crash_lines_show_defect(final, text, number);
}

/* True if the process has crashed in a way that no fault explains. */
static bool has_defect(const struct journal *journal, const struct member_view *m)
{
    const bool has_crashed = last_words_are_a_defect(slice_str(m->last_lines), m->exit_code);
    if (!journal->system->has_unknown_errors || m->final_lines == NULL) {
        return has_crashed;
    }
    const bool stops_for_disk =
        (m->disk_has_failed && panics_with(m, ERR_IO, EIO)) ||
        ((m->disk_has_failed || m->disk_was_full) && panics_with(m, ERR_NO_SPACE, ENOSPC));
    return !stops_for_disk &&
           (has_crashed || last_words_are_a_defect(slice_str(m->final_lines), m->exit_code));
}

/* The start command has chosen etcd's user and the owners of its files. */
static bool is_denied_in_pod(const struct journal *journal, const struct member_view *m)
{
    return members_are_pods(&journal->options.apps.member) && m->exit_code == 1 &&
           text_find(last_words_error(slice_str(m->last_lines)), ": permission denied") >= 0;
}

/* True if the error is that of reading a file of TLS that one of the member's flags names. */
static bool cannot_read_tls_file(const struct member_view *m, struct slice error, struct mem *mem)
{
    static const char *const flags[] = {
        "cert-file",           "key-file",        "trusted-ca-file",
        "peer-cert-file",      "peer-key-file",   "peer-trusted-ca-file",
        "client-cert-file",    "client-key-file", "peer-client-cert-file",
        "peer-client-key-file"};
    struct buf words = {.mem = mem};
    bool found = false;
    for (size_t i = 0; i < COUNT(flags) && !found; i++) {
        const char *path = member_view_flag(m, NULL, flags[i]);
        if (path != NULL && *path != '\0') {
            buf_clear(&words);
            buf_printf(&words, " %s: ", path);
            found = text_find(error, buf_cstr(&words)) >= 0;
        }
    }
    buf_fini(&words);
    return found;
}

/* True if etcd refuses a file, directory or address that its pod has given it. These are settings
 * that can change while the flags stay. `pod/serves` checks whether the pod recovers. */
static bool refuses_pod(const struct journal *journal, const struct member_view *m)
{
    static const char *const refusals[] = {"tls: failed to find",
                                           "tls: failed to parse",
                                           "tls: private key",
                                           "tls: found a certificate",
                                           "cannot listen on TLS",
                                           "KeyFile and CertFile",
                                           "bind: cannot assign requested address"};
    const struct slice words = slice_str(m->last_lines);
    const struct slice error = last_words_error(words);
    if (!members_are_pods(&journal->options.apps.member) || m->exit_code != 1 ||
        !journal->s->settle || is_denied_in_pod(journal, m)) {
        return false;
    }
    for (size_t i = 0; i < COUNT(refusals); i++) {
        if (text_find(error, refusals[i]) >= 0) {
            return true;
        }
    }
    return cannot_read_tls_file(m, error, journal->mem) ||
           (!m->ever_booted && text_find(error, "cannot access data directory") >= 0);
}

/* Returns why a member may have ended with an error; EXEMPTION_NONE: it may not. */
static enum exemption_name exemption_of_error(const struct journal *journal,
                                              const struct member_view *m, const char *why)
{
    struct slice words = slice_str(m->last_lines);
    if (journal->system->has_unknown_errors) {
        if (m->disk_has_failed || m->disk_was_full || m->disk_is_damaged) {
            return EXEMPTION_DISK_FAULT;
        }
        bool is_removed =
            m->exit_code != DRIVER_HALTED && !config_has(&journal->newest, m->ended_as) &&
            removal_was_requested(journal, m->ended_as) && !was_added_again(journal, m);
        return is_removed ? EXEMPTION_REMOVED_FROM_STORE : EXEMPTION_NONE;
    }
    /* The other members refuse one whose disk was replaced, until it has served. A random fault may
     * also start another member with a copy of its directory. */
    bool replaced = m->wiped || (m->copied && journal->draws);
    const bool refuses_data =
        (replaced && last_words_refuse_data(words)) ||
        (m->lost_directory && text_find(last_words_error(words), "no such file or directory") >= 0);
    if (reports_disk_fault(m)) {
        return EXEMPTION_DISK_FAULT;
    }
    if (last_words_panic(words).len > 0) {
        return EXEMPTION_NONE;
    }
    if (!m->ever_booted && last_words_refuse_start(words)) {
        return EXEMPTION_NEVER_JOINED;
    }
    if (refuses_pod(journal, m)) {
        return EXEMPTION_GIVEN_BY_POD;
    }
    if (stopped_as_removed(journal, m, why)) {
        return EXEMPTION_REMOVED_AT_START;
    }
    if (is_left_out_of_recovery(journal, m)) {
        return EXEMPTION_LEFT_OUT_OF_RECOVERY;
    }
    return refuses_data ? EXEMPTION_DATA_REPLACED : EXEMPTION_NONE;
}

/* The same for an end without an error, of a member that the newest configuration has. */
static enum exemption_name exemption_of_success(const struct journal *journal,
                                                const struct member_view *m)
{
    bool other_data = !m->ever_booted || m->wiped || m->copied || m->foreign;
    return journal->epochs.count > 1 || other_data ? EXEMPTION_REMOVAL_UNKNOWN : EXEMPTION_NONE;
}

static const char *pending_page(struct journal *journal)
{
    size_t count = journal->client_checks.count;
    if (count == 0 || journal->client_checks.items[count - 1].subject != LOAD_CHECK_REQUEST) {
        return NULL;
    }
    return journal->client_checks.items[count - 1].text;
}

/* Returns the last request of `random-edges` if it is still waiting for its response; otherwise
 * NULL. That workload sends one request at a time, so this one is the likely cause of an exit. */
static const char *pending_edge_request(struct journal *journal)
{
    const struct call *call = NULL;
    if (!scenario_sends_only_edges(journal->s)) {
        return NULL;
    }
    ARRAY_EACH (it, journal->calls.calls) {
        if (it->route->client->source == SOURCE_LOAD && it->sent_order != CALL_NONE) {
            call = it;
        }
    }
    if (call == NULL || call->end_order != CALL_NONE) {
        return pending_page(journal);
    }
    struct buf fields = {.mem = journal->mem};
    ProtobufCMessage *request = call_request(call, journal->mem);
    call_fields(request, &fields);
    pb_free(journal->mem, request);
    return text_printf(journal->mem, "%s %.*s%s", call_method_name(call->method), REQUEST_COLUMNS,
                       buf_cstr(&fields), fields.len > REQUEST_COLUMNS ? "..." : "");
}

/* The last part of a fingerprint, and what tells exits with that fingerprint apart. */
struct exit_name {
    struct buf place;
    struct buf cause;
};

/* Appends words to the cause, unless the name has them. Those of the place are not repeated. */
static void add_to_cause(struct exit_name *name, const char *words)
{
    const char *place = buf_cstr(&name->place);
    const size_t len = strlen(place);
    if (strncmp(words, place, len) == 0 && (words[len] == '\0' || words[len] == '-')) {
        words += len + (words[len] == '-');
    }
    if (strstr(buf_cstr(&name->cause), words) == NULL) {
        buf_printf(&name->cause, "%s%s", name->cause.len > 0 ? "-" : "", words);
    }
}

/* Names an exit by its message, or without one (NULL) by the last lines and the log. */
static struct exit_name name_by(struct journal *journal, const struct member_view *m,
                                const char *message, const char *lines, const char *log)
{
    struct exit_name name = {.place = {.mem = journal->mem}, .cause = {.mem = journal->mem}};
    struct buf cause = {.mem = journal->mem};
    if (m->exit_code == DRIVER_HALTED) {
        buf_add_str(&name.place, "halted");
    } else {
        last_words_name(slice_str(message != NULL ? message : lines), m->exit_code, &name.place);
    }
    if (m->exit_reason != NULL || message != NULL) {
        last_words_of_message(slice_str(m->exit_reason != NULL ? m->exit_reason : message), &cause);
    } else if (log != NULL) {
        last_words_reason(slice_str(lines), slice_str(log), &cause);
    }
    add_to_cause(&name, buf_cstr(&cause));
    return name;
}

/* Returns "" unless a signal other than SIGABRT has ended the process, or its handler reports one.
 */
static const char *name_of_signal(struct journal *journal, const struct member_view *m)
{
    int signal = -m->exit_code;
    if (signal == SIGABRT && m->crash_message != NULL) {
        signal = crash_line_signal(slice_str(m->crash_message));
    }
    return signal > 0 && signal != SIGABRT ? text_printf(journal->mem, "signal-%d", signal) : "";
}

/* A store's exit is named by its crash report, or without one by the end of its output. */
static struct exit_name name_of_store_exit(struct journal *journal, const struct member_view *m)
{
    const bool has_report = m->crash_message != NULL || strcmp(m->last_lines, m->final_lines) != 0;
    const char *signal = name_of_signal(journal, m);
    struct exit_name name = name_by(journal, m, m->crash_message, m->last_lines,
                                    has_report ? m->last_log : m->final_log);
    if (!has_report) {
        add_to_cause(&name, signal);
    } else if (strstr(buf_cstr(&name.place), signal) == NULL) {
        buf_printf(&name.place, "-%s", signal);
    }
    return name;
}

static void fail_exit(struct journal *journal, const struct member_view *m, const char *why)
{
    const char *request = pending_edge_request(journal);
    struct buf text = {.mem = journal->mem};
    if (m->exit_code == DRIVER_HALTED) {
        buf_printf(&text, "%s has halted according to its driver, without a disk error",
                   m->spec->name);
        why = m->exit_reason != NULL ? m->exit_reason : why;
    } else {
        buf_printf(&text, "%s exited by itself with code %d%s%s", m->spec->name, m->exit_code,
                   request != NULL ? " during " : "", request != NULL ? request : "");
    }
    const bool is_store = m->final_lines != NULL;
    struct exit_name name =
        is_store ? name_of_store_exit(journal, m) : name_by(journal, m, NULL, m->last_lines, NULL);
    struct failure *failure = rule_broken(journal, RULE_NODE_EXIT,
                                          (struct breach){.text = buf_cstr(&text),
                                                          .details = why,
                                                          .log = why,
                                                          .place = buf_cstr(&name.place),
                                                          .members = bit(m->index)});
    failure->cause = failure_cause_named(slice_str(buf_cstr(&name.cause)));
    failure->exited = memcpy(mem_alloc(journal->mem, sizeof(*m)), m, sizeof(*m));
}

void check_exit(struct journal *journal, const struct member_view *m, bool expected)
{
    int code = m->exit_code;
    const char *why = logged_last(journal->mem, m, PRINTED_LINES);
    bool is_polled = !journal_can(journal, SEES_EVENTS);
    bool may_be_removed = !config_has(&journal->newest, m->ended_as) ||
                          (is_polled && removal_was_requested(journal, m->ended_as));
    if (journal->system->is_normal_exit != NULL) {
        expected |= journal->system->is_normal_exit(journal, code);
    }
    enum exemption_name exemption =
        code != 0 ? exemption_of_error(journal, m, why) : exemption_of_success(journal, m);
    if (journal->system->crashed_at_poll != NULL &&
        journal->system->crashed_at_poll(journal, m->index)) {
        exemption = EXEMPTION_OWN_POLL;
    }
    bool defect = has_defect(journal, m);
    if (!defect && !expected && joined_with_removed_id(journal, m)) {
        const char *text = text_printf(
            journal->mem, "%s was added again, but started with its removed ID and exited",
            m->spec->name);
        struct breach breach = {.text = text, .place = "removed-id", .members = bit(m->index)};
        if (m->has_new_state) {
            breach.place = "bootstrapped-again";
            breach.why = "with --initial-cluster-state=new, it computed its old ID from its flags, "
                         "and did not ask the cluster for the new one";
            breach.advice = "Empty its data directory again, and start it with "
                            "--initial-cluster-state=existing, as `member add` printed";
        }
        rule_broken(journal, RULE_NODE_EXIT, breach)->exited =
            memcpy(mem_alloc(journal->mem, sizeof(*m)), m, sizeof(*m));
    } else if (!defect && (expected || (code == 0 && may_be_removed))) {
        rule_held(journal, RULE_NODE_EXIT);
    } else if (!defect && code == 0 && is_polled &&
               others_may_have_sent(journal, METHOD_MEMBER_REMOVE)) {
        rule_exempted(journal, RULE_NODE_EXIT, EXEMPTION_OTHER_CLIENT);
    } else if (!defect && exemption != EXEMPTION_NONE) {
        const char *text =
            text_printf(journal->mem, "%s exited %s, which is exempt because %s", m->spec->name,
                        code != 0 ? "with an error" : "by itself", exemption_at(exemption)->reason);
        rule_exempted_as(journal, RULE_NODE_EXIT, exemption, text, 1);
    } else if (!defect && code == 0) {
        const char *text = text_printf(
            journal->mem, "%s exited by itself, although it was not removed", m->spec->name);
        rule_broken(
            journal, RULE_NODE_EXIT,
            (struct breach){.text = text, .place = "not-removed", .members = bit(m->index)});
    } else if (runbook_explains_exit(journal, m, defect)) {
        const char *text = text_printf(journal->mem,
                                       "%s exited with an error after the runbook had "
                                       "changed its settings or files",
                                       m->spec->name);
        rule_exempted_as(journal, RULE_NODE_EXIT, EXEMPTION_CHANGED_BY_RUNBOOK, text, 1);
    } else if (!defect && is_denied_in_pod(journal, m)) {
        const char *text = text_printf(
            journal->mem, "%s starts etcd as a user who may not use its files", m->spec->name);
        const char *error = logged_last(journal->mem, m, 1);
        rule_broken(journal, RULE_POD_SERVES,
                    (struct breach){.text = text,
                                    .details = error,
                                    .log = error,
                                    .place = "permissions",
                                    .members = bit(m->index)});
    } else {
        fail_exit(journal, m, why);
    }
}

void check_races(const struct facts *facts)
{
    struct journal *journal = facts->journal;
    for (size_t i = 0; i < journal->races.count; i++) {
        struct race_report *race = &journal->races.items[i];
        struct buf name = {.mem = journal->mem};
        bool is_new = true;
        last_words_race_name(buf_slice(&race->text), &name);
        for (size_t k = 0; k < journal->failures.count; k++) {
            is_new = is_new && strcmp(journal->failures.items[k].place, buf_cstr(&name)) != 0;
        }
        if (is_new) {
            const char *text =
                text_printf(journal->mem, "%s has reported a data race\n%s",
                            journal->members[race->member].spec->name, buf_cstr(&race->text));
            struct failure *f = rule_broken(
                journal, RULE_NODE_RACE, (struct breach){.text = text, .place = buf_cstr(&name)});
            f->members = bit(race->member);
            f->time_ns = race->time_ns;
            f->event = race->event;
            f->line = 0;
        }
    }
}
