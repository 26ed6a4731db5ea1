/* Follows backups from `snapshot save` through `snapshot restore` to the member that starts with
 * the result. A restored log does not tell of which cluster its backup was. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "ctl/ctl.h"
#include "impl.h"

void cluster_note_command(struct cluster *cluster, const struct ctl_line *line,
                          const struct task *node, const struct call_client *client)
{
    if (strcmp(line->name, "snapshot") != 0 || line->argument == NULL) {
        return;
    }
    struct backup_command command = {.node = node,
                                     .time_ns = cluster_now(cluster),
                                     .file = line->argument,
                                     .client = client,
                                     .of_etcd = ctl_line_is_on(line, "etcd-format")};
    if (strcmp(line->subcommand, "restore") == 0) {
        command.dir = ctl_line_value(line, "data-dir");
        command.name = ctl_line_value(line, "name");
        command.name = *command.name != '\0' ? command.name : "default";
        if (*command.dir == '\0') {
            command.dir = text_printf(cluster->journal->mem, "%s.etcd", command.name);
        }
        command.wal_dir = ctl_line_value(line, "wal-dir");
        command.skips_hash = ctl_line_is_on(line, "skip-hash-check");
        command.token = ctl_line_value(line, "initial-cluster-token");
        command.token = *command.token != '\0' ? command.token : "etcd-cluster";
        command.initial_cluster = ctl_line_value(line, "initial-cluster");
        command.peer_urls = ctl_line_value(line, "initial-advertise-peer-urls");
        command.bump = strtoll(ctl_line_value(line, "bump-revision"), NULL, 0);
    }
    *PUSH(cluster, cluster->backups) = command;
}

struct written {
    struct journal *journal;
    struct step_record *record;
};

static void note_file(void *data, const char *name, bool durable)
{
    struct written *w = data;
    if (durable) {
        w->record->files_synced++;
    } else if (strcmp(name, "lock") != 0) {
        w->record->unsynced = text_copy(w->journal->mem, name);
    }
}

void cluster_note_files(const struct cluster *cluster, const struct ctl_line *line,
                        const struct task *node, struct step_record *record)
{
    if (!cluster->platform->reports_all_events) {
        return;
    }
    for (size_t i = 0; i < cluster->backups.count; i++) {
        const struct backup_command *c = &cluster->backups.items[i];
        if (c->node == node && (c->dir != NULL || strcmp(line->subcommand, "save") == 0) &&
            machine_disk_is(node->machine, DISK_IS_WELL)) {
            machine_disk_visit(node->machine, c->dir != NULL ? c->dir : c->file, note_file,
                               &(struct written){cluster->journal, record});
        }
    }
}

const struct backup_command *backup_restored_for(const struct member *m)
{
    const struct backup_command *found = NULL;
    for (size_t i = 0; i < m->cluster->backups.count; i++) {
        const struct backup_command *c = &m->cluster->backups.items[i];
        /* The directory may be spelled in another way. */
        bool found_named = found != NULL && strcmp(found->dir, m->data) == 0;
        found = c->dir != NULL && (!found_named || strcmp(c->dir, m->data) == 0) ? c : found;
    }
    return found;
}

/* Returns the call by which the command has saved a backup; NULL: it has not. */
static const struct call *saved_by(const struct journal *journal, const struct backup_command *c)
{
    for (size_t i = c->client->calls_before; i < journal->calls.calls.count; i++) {
        const struct call *call = &journal->calls.calls.items[i];
        if (call->route->client == c->client && call->method == METHOD_SNAPSHOT &&
            call->end == CALL_END_OK) {
            return call;
        }
    }
    return NULL;
}

/* Returns the call that has saved what the command restores. *named is false if no command has
 * saved a file of that name there; the last backup is then taken. */
static const struct call *find_backup(const struct member *m, const struct backup_command *restore,
                                      bool *named)
{
    const struct journal *journal = m->cluster->journal;
    const struct call *found = NULL;
    *named = false;
    for (const struct backup_command *c = m->cluster->backups.items; restore != NULL && c < restore;
         c++) {
        const struct call *call = saved_by(journal, c);
        bool same =
            c->node->machine == restore->node->machine && strcmp(c->file, restore->file) == 0;
        if (call != NULL && (same || !*named)) {
            found = call;
            *named = same;
        }
    }
    return found;
}

uint32_t backup_saved_by(const struct member *m, const struct backup_command *restore)
{
    bool named;
    const struct call *found = find_backup(m, restore, &named);
    return named ? (uint32_t)(found - m->cluster->journal->calls.calls.items) + 1 : 0;
}

bool backup_is_database(const struct member *m, const struct backup_command *restore)
{
    bool named;
    const struct call *found = find_backup(m, restore, &named);
    for (size_t i = 0; i < m->cluster->backups.count && found != NULL; i++) {
        if (m->cluster->backups.items[i].client == found->route->client) {
            return m->cluster->backups.items[i].of_etcd;
        }
    }
    return false;
}

size_t backup_epoch(const struct member *m, const struct backup_command *restore)
{
    const struct journal *journal = m->cluster->journal;
    bool named;
    const struct call *found = find_backup(m, restore, &named);
    return found != NULL
               ? epoch_of_machine(journal, journal_find_endpoint(journal, found->route->endpoint),
                                  found->sent_ns)
               : journal->epoch;
}
