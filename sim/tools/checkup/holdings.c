/* Commands that look at what a member holds when its step runs. The files of a checkup may be old
 * or incomplete, so a step that starts, replaces or empties a member stops if it finds something
 * else than the advice has assumed. */
#include "base/text.h"
#include "state_impl.h"

#define DATABASE "\"$d/member/snap/db\""

void advise_revision_function(struct advice *a)
{
    advise_command(a,
                   "revision() { %s snapshot status \"$1\" | cut -d, -f2 | grep -o '[0-9]\\+'; }",
                   advice_snapshot_tool(a));
}

static void require(struct advice *a, const char *test, const char *otherwise)
{
    advise_command(a, "{ %s ||\n  ! echo \"%s\"; }", test, otherwise);
}

void advise_guard(struct advice *a, const char *test, const char *otherwise)
{
    require(a, test, text_printf(a->profile->mem, "Stop: %s", otherwise));
    a->may_stop = true;
}

static bool has_bad_database(const struct profile *p, const struct profile_member *m)
{
    enum log_sign sign = cause_sign(p, m);
    return sign == SIGN_DATABASE_CORRUPT || sign == SIGN_DATABASE_DIFFERS || sign == SIGN_DATA_LOST;
}

void advise_held_revision(struct advice *a, const struct profile_member *m)
{
    advise_command(a, "held=0");
    advise_block(a, "[ -e " DATABASE " ]");
    advise_closed_database(a, false);
    advise_command(a, has_bad_database(a->profile, m) ? "held=$(revision " DATABASE
                                                        " 2>/dev/null || echo 0)"
                                                      : "held=$(revision " DATABASE ")");
    advise_block_end(a);
}

static void ask_revision(struct advice *a, const struct profile_member *via)
{
    advise_command(a,
                   "now=$(etcdctl --endpoints=%s endpoint status -w fields |\n"
                   "  awk '/\"Revision\"/ {print $3; ok = 1} END {exit !ok}')",
                   advice_endpoint(a, via));
    if (via->revision > 1 && (a->effects.started & advice_bit(a, via)) == 0) {
        advise_guard(a,
                     text_printf(a->profile->mem, "[ \"$now\" -ge %llu ]",
                                 (unsigned long long)via->revision),
                     "the cluster has gone back to revision $now.");
    }
}

static void require_no_extra_writes(struct advice *a, const struct profile_member *via)
{
    ask_revision(a, via);
    advise_guard(a, "[ \"$held\" -le \"$now\" ]",
                 "it holds revision $held, and the cluster only $now.");
}

void advise_expendable_data(struct advice *a, const struct profile_member *m,
                            const struct profile_member *via)
{
    advise_revision_function(a);
    advise_held_revision(a, m);
    if (a->effects.assumes_no_data) {
        advise_guard(a, "[ \"$held\" -le 1 ]", "it still holds revision $held.");
    } else {
        require_no_extra_writes(a, via);
    }
}

/* The files of a distribution do not name the data directory, and a wrong one would look empty. */
void advise_checked_directory(struct advice *a, const struct profile_member *m)
{
    bool may_be_empty = a->effects.assumes_no_data || cause_sign(a->profile, m) == SIGN_DATA_LOST;
    advise_data_directory(a, m, false);
    if (advice_is_managed(a)) {
        require(a,
                may_be_empty ? "! ls -d \"$d\"/server \"$d\"/db \"$d\"/etcd \"$d\"/snap "
                               "2>/dev/null | grep -q ."
                             : "[ -d \"$d/member\" ]",
                "$d is not the data directory of etcd.");
    }
}

/* Members without data can elect a leader, whose snapshot then overwrites the data of the others.
 */
void advise_intact_data(struct advice *a, const struct profile_member *m)
{
    const struct profile *p = a->profile;
    const struct profile_member *via = profile_contact(p, m);
    bool has_cluster =
        p->has_leader && via != m && via->health == HEALTH_UP && !profile_member_is_silent(via);
    advise_data_directory(a, m, false);
    advise_command(a, "ls %s/*.wal >/dev/null", advice_wal(a, m));
    advise_revision_function(a);
    advise_closed_database(a, false);
    advise_guard(a, "held=$(revision " DATABASE ")", "its database is unreadable.");
    advise_command(a, "echo \"revision $held\"");
    if (m->disk.revision > 1) {
        advise_guard(
            a, text_printf(p->mem, "[ \"$held\" -ge %llu ]", (unsigned long long)m->disk.revision),
            "it has less than before.");
    } else if (!has_cluster && highest_revision(p, UINT32_MAX) > 1) {
        advise_guard(a, "[ \"$held\" -gt 1 ]", "it holds no key.");
    }
    if (has_cluster) {
        require_no_extra_writes(a, via);
    }
    if (advice_keeps_copy(a, m)) {
        advise_copy(a, m, "");
    }
}

bool advice_keeps_copy(const struct advice *a, const struct profile_member *m)
{
    return a->profile->count > 1 && stalled_founder(a->profile) == NULL && m->health != HEALTH_UP &&
           !origins_overlap(a->profile);
}
