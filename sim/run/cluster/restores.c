/* Compares the result of `snapshot restore`, and the member that starts from it, with its options.
 */
#include "base/text.h"
#include "founder_id.h"
#include "impl.h"
#include "journal/rule_results.h"

/* Returns the path without "./" at its beginning and slashes at its ends. The disk of a simulated
 * machine is its root and its working directory. */
static struct slice plain_path(const char *text)
{
    while (*text == '/' || (text[0] == '.' && text[1] == '/')) {
        text++;
    }
    struct slice path = slice_str(text);
    while (path.len > 0 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    return path;
}

const struct backup_command *restore_of(const struct member *m)
{
    for (size_t i = m->cluster->backups.count; i-- > 0;) {
        const struct backup_command *c = &m->cluster->backups.items[i];
        const struct machine *disk = c->time_ns >= m->loaded_ns ? m->host : m->source_host;
        if (c->dir != NULL && c->node->machine == disk && c->node->state == TASK_EXITED &&
            c->node->exit_code == 0 && slice_eq(plain_path(c->dir), plain_path(m->data))) {
            return c;
        }
    }
    return NULL;
}

void restore_note_start(struct member *m)
{
    const struct backup_command *restore = m->view->wiped ? restore_of(m) : NULL;
    if (m->view->wiped && m->restored_as != 0) {
        return;
    }
    m->restored_among = restore != NULL;
    for (const char *c = restore != NULL ? restore->initial_cluster : ""; *c != '\0'; c++) {
        m->restored_among += *c == ',';
    }
}

bool restore_has_left_out(const struct member *m)
{
    const char *words = m->view->last_lines;
    if (m->view->running || words == NULL ||
        strstr(words, "restored from a backup, and this member was not") == NULL) {
        return false;
    }
    for (size_t i = 0; i < m->cluster->backups.count; i++) {
        const struct backup_command *c = &m->cluster->backups.items[i];
        if (c->dir != NULL && m->view->id == founder_id(m->spec->peer_url, c->token)) {
            return m->view->last == 0;
        }
    }
    return false;
}

static void evaluate(const struct member *m, bool held, const char *mistake)
{
    struct journal *journal = m->cluster->journal;
    if (held) {
        rule_held(journal, RULE_RESTORE);
    } else {
        const char *what =
            text_printf(journal->mem, "the restored member %s %s", m->spec->name, mistake);
        rule_broken(journal, RULE_RESTORE, (struct breach){.what = what, .members = bit(m->index)});
    }
}

void restore_check_id(const struct member *m, member_id_t id)
{
    const struct backup_command *restore = m->restored_among != 0 ? restore_of(m) : NULL;
    /* Real processes get other URLs than the scenario has. */
    if (restore == NULL || strcmp(restore->peer_urls, m->spec->peer_url) != 0 ||
        !journal_can(m->cluster->journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    evaluate(m, id == founder_id(restore->peer_urls, restore->token),
             "has a different ID than its peer URL and --initial-cluster-token imply");
}

void restore_check_bump(const struct member *m, const struct obs_event *e)
{
    struct epoch *epoch = epoch_at(m->cluster, m->view->epoch);
    if (epoch->origin != EPOCH_RECOVERED || epoch->revision != 0 ||
        e->snapshot.index != epoch->kept) {
        return;
    }
    const struct backup_command *restore = backup_restored_for(m);
    revision_t bump = e->snapshot.revision - invariants_revision(epoch->check, epoch->kept);
    if (restore == NULL || restore->bump == 0) {
        return;
    }
    if (restore->bump == bump) {
        epoch->bump = bump;
        invariants_forget_state(epoch->check, epoch->kept);
    }
    /* Any other bump leaves a state that differs from the backup's, which breaks state/hash. */
    if (m->restored_among != 0 && (bump == 0 || bump == restore->bump)) {
        evaluate(m, restore->bump == bump,
                 text_printf(m->cluster->journal->mem,
                             "begins %lld revisions after its backup, and --bump-revision was %lld",
                             (long long)bump, (long long)restore->bump));
    }
}

static void count_file(void *count, const char *name, bool durable)
{
    (void)name;
    (void)durable;
    ++*(size_t *)count;
}

static bool has_files(const struct backup_command *c, const char *dir)
{
    size_t count = 0;
    machine_disk_visit(c->node->machine, dir, count_file, &count);
    return count > 0;
}

/* True if --initial-cluster lists the member once, with the URL that it advertises. */
static bool lists_itself(const struct backup_command *c)
{
    size_t named = 0;
    bool same = false;
    for (struct slice rest = slice_str(c->initial_cluster); rest.len > 0;) {
        struct slice url = slice_cut(&rest, ',');
        if (slice_eq_str(slice_cut(&url, '='), c->name)) {
            named++;
            same = slice_eq_str(url, c->peer_urls);
        }
    }
    return named == 1 && same;
}

/* Returns how the end of a restore contradicts its options, or NULL. */
static const char *mistake_of(const struct backup_command *c, struct slice error)
{
    if (c->node->exit_code == 0) {
        return !has_files(c, c->dir) ? "has written nothing into its --data-dir"
               : *c->wal_dir != '\0' && !has_files(c, c->wal_dir)
                   ? "has written nothing into its --wal-dir"
                   : NULL;
    }
    if (c->skips_hash &&
        (text_find(error, "expected sha256") >= 0 || text_find(error, "missing hash") >= 0)) {
        return "has checked the hash in spite of --skip-hash-check";
    }
    bool mismatch = text_find(error, "couldn't find local name") >= 0 ||
                    text_find(error, "but missing from --initial") >= 0 ||
                    text_find(error, "to match --initial-cluster") >= 0;
    return mismatch && lists_itself(c)
               ? "does not find its --name and peer URL in --initial-cluster, which has them"
               : NULL;
}

void cluster_check_restore(const struct cluster *cluster, const struct task *node,
                           struct slice error)
{
    struct journal *journal = cluster->journal;
    for (size_t i = 0; i < cluster->backups.count && journal_can(journal, SEES_EVENTS); i++) {
        const struct backup_command *c = &cluster->backups.items[i];
        if (c->node != node || c->dir == NULL || node->state != TASK_EXITED) {
            continue;
        }
        const char *mistake = mistake_of(c, error);
        if (mistake != NULL) {
            const char *what = text_printf(journal->mem, "the restore of %s %s", c->file, mistake);
            rule_broken(journal, RULE_RESTORE, (struct breach){.what = what});
        } else if (node->exit_code == 0) {
            rule_held(journal, RULE_RESTORE);
        }
    }
}
