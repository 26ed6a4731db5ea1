#include "etcd/versions.h"

#include "base/macros.h"
#include "etcd_bugs/table.h"
#include "facts/flags.h"
#include "journal/incident.h"
#include "rules/bug.h"

/* rafthttp.DefaultConnReadTimeout, which is also the lowest that etcd accepts */
#define READ_TIMEOUT_NS (5 * SEC_NS)

static const char *version_of(const struct journal *journal, size_t member, int64_t time_ns)
{
    const char *version = incident_version(journal->incidents, member, time_ns);
    return version != NULL ? version : journal->options.target->version;
}

const char *etcd_flag_default(const char *name, int minor)
{
    if (minor == 4 && strcmp(name, "pre-vote") == 0) {
        return "false";
    }
    return minor >= 6 && strcmp(name, "snapshot-count") == 0 ? "10000" : NULL;
}

bool etcd_lacks_flag(const char *name, int minor)
{
    return strcmp(name, "max-turn-keys") == 0 || strcmp(name, "log-memory-bytes") == 0 ||
           strcmp(name, "add-with-quorum") == 0 || strcmp(name, "large-snapshot-bytes") == 0 ||
           (minor < 6 && strcmp(name, "max-learners") == 0);
}

struct etcd_strict_rule etcd_strict_rule_of(const char *version)
{
    static const struct bug needs_all = {.fixed = {"3.5.30", "3.6.11"}};
    static const struct bug omits_learner = {.fixed = {"3.4.4"}};
    if (version == NULL) {
        return (struct etcd_strict_rule){0};
    }
    return (struct etcd_strict_rule){.adds_with_quorum = !bug_affects(&needs_all, version),
                                     .omits_learner = bug_affects(&omits_learner, version)};
}

bool etcd_adds_with_quorum(const struct journal *journal, size_t member, int64_t time_ns)
{
    return etcd_strict_rule_of(version_of(journal, member, time_ns)).adds_with_quorum;
}

int64_t etcd_read_timeout_ns(const struct journal *journal)
{
    uint64_t longest_ns = flag_highest(journal, "raft-read-timeout");
    return longest_ns != FLAG_NO_LIMIT ? MAX((int64_t)longest_ns, READ_TIMEOUT_NS)
                                       : READ_TIMEOUT_NS;
}

int64_t etcd_stream_timeout_ns(const struct journal *journal, size_t member, int64_t time_ns)
{
    return bug_affects(bug_named("silent-stream-kept"), version_of(journal, member, time_ns))
               ? INT64_MAX
               : etcd_read_timeout_ns(journal);
}
