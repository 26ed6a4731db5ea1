/* Finds the files in the data directory of an etcd member that it only needs for a moment. */
#include "base/macros.h"
#include "base/text.h"
#include "etcd/run.h"

/* etcd keeps the next WAL segment ready as 0.tmp or 1.tmp, and corrupt files for the operator. */
static bool is_lasting(const char *name)
{
    static const char *const endings[] = {".snap", ".snap.db", ".wal", ".broken"};
    size_t len = strlen(name);
    for (size_t i = 0; i < COUNT(endings); i++) {
        if (len > strlen(endings[i]) && strcmp(name + len - strlen(endings[i]), endings[i]) == 0) {
            return true;
        }
    }
    return strcmp(name, "db") == 0 || strcmp(name, "0.tmp") == 0 || strcmp(name, "1.tmp") == 0;
}

static void add_stray(void *data, const char *name, bool durable)
{
    (void)durable;
    if (!is_lasting(name)) {
        buf_printf(data, "%s\n", name);
    }
}

static void note_any(void *data, const char *name, bool durable)
{
    (void)name;
    (void)durable;
    *(bool *)data = true;
}

const char *etcd_stray_files(const struct member *m)
{
    struct journal *journal = m->cluster->journal;
    struct buf names = {.mem = journal->mem};
    if (!journal_can(journal, SEES_STORAGE)) {
        return "";
    }
    const char *wal = member_view_flag(m->view, m->cluster->flags, "wal-dir");
    bool has_unfinished_wal = false;
    machine_disk_visit(m->host, text_printf(journal->mem, "%s/member", m->data), add_stray, &names);
    if (wal != NULL && *wal != '\0') {
        machine_disk_visit(m->host, wal, add_stray, &names);
    } else {
        wal = text_printf(journal->mem, "%s/member/wal", m->data);
    }
    machine_disk_visit(m->host, text_printf(journal->mem, "%s.tmp", wal), note_any,
                       &has_unfinished_wal);
    buf_add_str(&names, has_unfinished_wal ? "wal.tmp\n" : "");
    return buf_cstr(&names);
}
