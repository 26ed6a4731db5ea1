#include "journal/incident.h"

#include "base/text.h"
#include "journal/journal.h"

const struct incident *incident_during(const struct incidents *all, enum incident_kind kind,
                                       size_t member, int64_t from_ns, int64_t to_ns)
{
    const struct incident *last = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct incident *it = &all->items[i];
        if (it->kind == kind && (member == SIZE_MAX || it->member == member) &&
            it->from_ns <= to_ns && it->to_ns >= from_ns &&
            (last == NULL || it->from_ns >= last->from_ns)) {
            last = it;
        }
    }
    return last;
}

const char *incident_version(const struct incidents *all, size_t member, int64_t time_ns)
{
    const struct incident *process =
        incident_during(all, INCIDENT_PROCESS, member, INT64_MIN, time_ns);
    return process != NULL ? process->version : NULL;
}

static struct incident *begin(struct journal *journal, enum incident_kind kind, size_t member)
{
    struct incident *it = PUSH(journal, *journal->incidents);
    *it = (struct incident){.kind = kind,
                            .member = member,
                            .name = journal->members[member].spec->name,
                            .from_ns = journal_now(journal),
                            .to_ns = INT64_MAX};
    return it;
}

/* INCIDENT_KINDS ends those of every kind. */
static void end(struct journal *journal, enum incident_kind kind, size_t member)
{
    for (size_t i = 0; i < journal->incidents->count; i++) {
        struct incident *it = &journal->incidents->items[i];
        if (it->member == member && it->to_ns == INT64_MAX &&
            (kind == INCIDENT_KINDS || it->kind == kind)) {
            it->to_ns = journal_now(journal);
        }
    }
}

void incidents_note_start(struct journal *journal, size_t member, const char *version)
{
    if (!journal_is_etcd(journal)) {
        return;
    }
    begin(journal, INCIDENT_PROCESS, member)->version = version;
    if (journal->members[member].forced) {
        (void)begin(journal, INCIDENT_FORCED, member);
    }
}

void incidents_note_log(struct journal *journal, size_t member, struct slice text)
{
    static const struct {
        const char *message;
        enum incident_kind kind;
        bool begins;
        bool ends;
    } lines[] = {
        {"\"alarm raised\"", INCIDENT_ALARM, true, false},
        {"\"alarm disarmed\"", INCIDENT_ALARM, false, true},
        {"\"restoring alarm store\"", INCIDENT_ALARM, false, true},
        {"\"restoring mvcc store\"", INCIDENT_SNAPSHOT, true, true},
        {"\"failed to save Raft hard state and entries\"", INCIDENT_LOG_FAILED, true, true},
    };
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]) && journal_is_etcd(journal); i++) {
        if (text_find(text, lines[i].message) < 0) {
            continue;
        }
        if (lines[i].begins) {
            (void)begin(journal, lines[i].kind, member);
        }
        if (lines[i].ends) {
            end(journal, lines[i].kind, member);
        }
    }
}

void incidents_note_end(struct journal *journal, size_t member)
{
    end(journal, INCIDENT_KINDS, member);
}
