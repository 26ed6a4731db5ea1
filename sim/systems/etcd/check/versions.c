#include "etcd/versions.h"

#include "journal/incident.h"
#include "rules/bug.h"

bool etcd_adds_with_quorum(const struct journal *journal, size_t member, int64_t time_ns)
{
    static const struct bug needs_all = {.fixed = {"3.5.30", "3.6.11"}};
    const char *version = incident_version(journal->incidents, member, time_ns);
    return !bug_affects(&needs_all, version != NULL ? version : journal->options.target->version);
}
