/* Opens a results file for a reader, which never writes to it. If the file can only be read after a
 * change, the reader gets a private copy: a temporary database of SQLite, which has no name and
 * disappears with its connection. That is so if the file has an earlier version of the schema, or
 * if a writer was interrupted and has left a *hot journal*, which has to be rolled back. */
#define _DEFAULT_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fmt.h"
#include "impl.h"
#include "resultdb/privacy.h"
#include "resultdb/read.h"

#define ATTEMPTS_MAX 5 /* each follows a writer that has removed a hot journal */

int resultdb_copy_database(sqlite3 *from, sqlite3 *to, const char *name)
{
    sqlite3_backup *backup = sqlite3_backup_init(to, name, from, "main");
    const int step = backup != NULL ? sqlite3_backup_step(backup, -1) : SQLITE_ERROR;
    return sqlite3_backup_finish(backup) == SQLITE_OK && step == SQLITE_DONE ? 0 : ERR_IO;
}

static int replace_by_copy(struct resultdb *reader)
{
    sqlite3 *original = reader->db;
    int err = resultdb_connect("", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &reader->db);
    err = err == 0 ? resultdb_copy_database(original, reader->db, "main") : err;
    err = err == 0 ? 0 : resultdb_fail(reader);
    sqlite3_close(original);
    return err;
}

static int fail_by_errno(struct resultdb *reader)
{
    fmt(reader->error, sizeof(reader->error), "%s", strerror(errno));
    reader->err = ERR_IO;
    return ERR_IO;
}

static int copy_file(struct resultdb *reader, int from, const char *path)
{
    char bytes[1 << 16];
    const int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ssize_t len = from >= 0 && to >= 0 ? 1 : -1;
    for (off_t at = 0; len > 0; at += len) {
        len = pread(from, bytes, sizeof(bytes), at);
        len = len > 0 ? write(to, bytes, (size_t)len) : len;
    }
    const int err = len == 0 ? 0 : fail_by_errno(reader);
    if (to >= 0) {
        close(to);
    }
    return err;
}

/* Copies a file and its journal, which has to be hot. A writer that rolls the journal back
 * meanwhile writes only what the journal has, and removes it before it writes anything else.
 * Returns ERR_AGAIN if it has done so, or has not left the journal hot. */
static int copy_with_journal(struct resultdb *reader, const char *file, const char *journal)
{
    const char *name = sqlite3_db_filename(reader->db, "main");
    const int journal_fd = open(sqlite3_filename_journal(name), O_RDONLY | O_CLOEXEC);
    if (journal_fd < 0) {
        return errno == ENOENT ? ERR_AGAIN : fail_by_errno(reader);
    }
    int64_t version = 0;
    struct stat status;
    int err = ERR_AGAIN;
    if (resultdb_ask(reader, "PRAGMA user_version", &version) != 0) {
        const int fd = open(name, O_RDONLY | O_CLOEXEC);
        err = fd >= 0 ? copy_file(reader, fd, file) : fail_by_errno(reader);
        if (fd >= 0) {
            close(fd);
        }
    }
    err = err == 0 ? copy_file(reader, journal_fd, journal) : err;
    if (err == 0 && (fstat(journal_fd, &status) != 0 || status.st_nlink == 0)) {
        err = ERR_AGAIN;
    }
    close(journal_fd);
    return err;
}

/* SQLite finds a journal by its name, so the copy has a name until it is rolled back. */
static int replace_by_recovered_copy(struct resultdb *reader)
{
    const char *top = getenv("TMPDIR");
    char dir[PATH_MAX];
    char file[PATH_MAX + 16];
    char journal[PATH_MAX + 16];
    fmt(dir, sizeof(dir), "%s/quorate-results-XXXXXX", top != NULL && *top != '\0' ? top : "/tmp");
    if (mkdtemp(dir) == NULL) {
        return fail_by_errno(reader);
    }
    fmt(file, sizeof(file), "%s/db", dir);
    fmt(journal, sizeof(journal), "%s/db-journal", dir);
    int err = copy_with_journal(reader, file, journal);
    if (err == 0) {
        sqlite3_close(reader->db);
        err = resultdb_connect(file, SQLITE_OPEN_READWRITE, &reader->db);
        err = err == 0 ? replace_by_copy(reader) : resultdb_fail(reader);
    }
    (void)unlink(journal);
    (void)unlink(file);
    (void)rmdir(dir);
    return err;
}

/* SQLite takes a device, or a file of one byte, for an empty database. */
static int check_kind(struct resultdb *reader, const char *path, bool lacks_tables)
{
    struct stat status;
    if (stat(path, &status) != 0 ||
        (S_ISREG(status.st_mode) && (status.st_size == 0 || !lacks_tables))) {
        return 0;
    }
    fmt(reader->error, sizeof(reader->error), RESULTDB_FOREIGN);
    reader->err = ERR_FORMAT;
    return ERR_FORMAT;
}

/* Sets *purpose if the file needs a copy, to the words for that in a message. */
static int prepare(struct resultdb *reader, const char *path, const char **purpose)
{
    int64_t version = 0;
    int err = resultdb_read_version(reader, &version);
    if (err == 0 && check_kind(reader, path, version == 0) != 0) {
        return ERR_FORMAT;
    }
    if (err != 0 && reader->error_code == SQLITE_READONLY_ROLLBACK) {
        *purpose = "cannot roll back an interrupted write in a temporary copy: ";
        reader->err = 0;
        err = replace_by_recovered_copy(reader);
    } else if (err == 0 && version < RESULTDB_VERSION) {
        *purpose = "cannot migrate a temporary copy: ";
        err = replace_by_copy(reader);
    } else {
        return err;
    }
    return err == 0 ? resultdb_migrate(reader) : err;
}

int resultdb_open_read_only(const char *path, sqlite3 **db, struct buf *why)
{
    struct resultdb reader = {0};
    const char *purpose = "";
    /* Opening a pipe would wait for a writer. */
    int err = check_kind(&reader, path, false) != 0 ? ERR_FORMAT : ERR_AGAIN;
    for (int i = 0; i < ATTEMPTS_MAX && err == ERR_AGAIN; i++) {
        sqlite3_close(reader.db);
        reader = (struct resultdb){0};
        purpose = "";
        err = resultdb_connect(path, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, &reader.db);
        err = err == 0 ? prepare(&reader, path, &purpose) : resultdb_fail(&reader);
    }
    err = err == 0 ? resultdb_load_secrets(&reader) : err;
    if (err != 0) {
        buf_printf(why, "%s: %s%s", path, err == ERR_FORMAT ? "" : purpose, reader.error);
        sqlite3_close(reader.db);
    }
    *db = err == 0 ? reader.db : NULL;
    return err == ERR_AGAIN ? ERR_IO : err;
}

bool resultdb_is_copy(sqlite3 *db)
{
    const char *name = sqlite3_db_filename(db, "main");
    return name == NULL || *name == '\0';
}
