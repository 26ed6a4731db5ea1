/* Reads a member's log, and what `df` and `snapshot status` say about its data. A log can contain
 * keys and values, so only the messages of the table below and the addresses of peers are ever
 * shown. */
#define _GNU_SOURCE
#include "impl.h"

/* Only the end of a log describes the present. */
#define LOG_TAIL_BYTES ((size_t)1 << 20)
/* etcd repeats its warnings for as long as their cause lasts. */
#define RECENT_LINES 200

/* The first row that matches a line counts. */
static const struct {
    enum log_sign sign;
    const char *message;
} messages[] = {
    {SIGN_DISK_FULL, "no space left on device"},
    {SIGN_DISK_FULL, "disk quota exceeded"},
    {SIGN_DISK_BROKEN, "read-only file system"},
    {SIGN_DISK_BROKEN, "input/output error"},
    {SIGN_OPEN_FILES, "too many open files"},
    {SIGN_NONE, "auth: permission denied"},
    {SIGN_NONE, "etcdserver: permission denied"},
    {SIGN_PERMISSIONS, ": permission denied"},
    {SIGN_DATA_LOST, "has already been bootstrapped"},
    {SIGN_DATA_LOST, "Was the raft log corrupted, truncated, or lost"},
    {SIGN_DATA_CORRUPT, "crc mismatch"},
    {SIGN_DATA_CORRUPT, "wal: file not found"},
    {SIGN_DATA_CORRUPT, "wal: snapshot not found"},
    {SIGN_DATA_CORRUPT, "max entry size limit exceeded"},
    {SIGN_DATA_CORRUPT, "cannot be repaired"},
    {SIGN_DATA_CORRUPT, "proto: illegal"},
    {SIGN_DATA_CORRUPT, "failed to recover v3 backend from snapshot"},
    {SIGN_DATA_CORRUPT, "failed to find database snapshot file"},
    {SIGN_DATA_CORRUPT, "recovering backend from snapshot error"},
    {SIGN_DATA_CORRUPT, "failed to get all reachable pages"},
    {SIGN_DATA_CORRUPT, "invalid database"},
    {SIGN_DATA_CORRUPT, "invalid page type"},
    {SIGN_DATA_CORRUPT, "invalid freelist page"},
    {SIGN_DATA_CORRUPT, "but self identifies as"},
    {SIGN_DATA_CORRUPT, "signal SIGBUS"},
    {SIGN_DATA_CORRUPT, "found data inconsistency with peers"},
    {SIGN_REMOVED, "permanently removed from the cluster"},
    {SIGN_ADDRESS_IN_USE, "address already in use"},
    {SIGN_ADDRESS_GONE, "bind: cannot assign requested address"},
    {SIGN_BAD_FLAG, "flag provided but not defined"},
    {SIGN_BAD_FLAG, "error verifying flags"},
    {SIGN_BAD_FLAG, "failed to verify flags"},
    {SIGN_BAD_FLAG, "conflicting environment variable"},
    {SIGN_BAD_JOIN, "member count is unequal"},
    {SIGN_BAD_JOIN, "error validating peerURLs"},
    {SIGN_DOWNGRADE, "cluster cannot be downgraded"},
    {SIGN_DOWNGRADE, "invalid downgrade"},
    {SIGN_OUT_OF_MEMORY, "out of memory"},
    {SIGN_OUT_OF_MEMORY, "oom-kill"},
    {SIGN_CERTIFICATE_EXPIRED, "certificate has expired or is not yet valid"},
    {SIGN_CERTIFICATE_EXPIRED, "tls: expired certificate"},
    {SIGN_CERTIFICATE_INVALID, "certificate signed by unknown authority"},
    {SIGN_CERTIFICATE_INVALID, "x509: certificate is valid for"},
    {SIGN_CERTIFICATE_INVALID, "x509: certificate is not valid for any names"},
    {SIGN_CERTIFICATE_INVALID, "x509: cannot validate certificate for"},
    {SIGN_CERTIFICATE_INVALID, "does not match any of DNSNames"},
    {SIGN_CERTIFICATE_INVALID, "tls: unknown certificate authority"},
    {SIGN_CERTIFICATE_INVALID, "incompatible key usage"},
    {SIGN_CERTIFICATE_INVALID, "tls: bad certificate"},
    {SIGN_CLUSTER_MISMATCH, "cluster ID mismatch"},
    {SIGN_CLOCK_SKEW, "prober found high clock drift"},
    {SIGN_CLOCK_SKEW, "the clock difference against peer"},
};

static bool has(struct slice line, const char *part)
{
    return line.len > 0 && memmem(line.ptr, line.len, part, strlen(part)) != NULL;
}

#define DIGITS          "0123456789"
#define HEX_DIGITS      DIGITS "abcdef"
#define HOST_CHARACTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_:[]"
#define VALUE_BYTES_MAX 100

/* Returns the `characters` that follow the first label that the line has, after the punctuation of
 * JSON or of etcd's older format; empty: there are none. `labels` ends with NULL. */
static struct slice value_after(struct slice line, const char *const *labels,
                                const char *characters)
{
    for (; *labels != NULL; labels++) {
        const uint8_t *at =
            line.len > 0 ? memmem(line.ptr, line.len, *labels, strlen(*labels)) : NULL;
        if (at == NULL) {
            continue;
        }
        struct slice rest = slice_from(line, (size_t)(at - line.ptr) + strlen(*labels));
        size_t len = 0;
        while (rest.len > 0 && rest.ptr[0] != '\0' && strchr("\\\": ", rest.ptr[0]) != NULL) {
            rest = slice_from(rest, 1);
        }
        while (len < MIN(rest.len, VALUE_BYTES_MAX) && rest.ptr[len] != '\0' &&
               strchr(characters, rest.ptr[len]) != NULL) {
            len++;
        }
        return slice_of(rest.ptr, len);
    }
    return slice_str("");
}

#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Notes who the member is, and how far its Raft log reaches. */
static void scan_progress(struct mem *mem, struct slice line, struct member_log *log)
{
    uint64_t number = 0;
    struct slice version =
        value_after(line, LABELS("etcd Version: ", "\"etcd-version"), DIGITS ".");
    if (slice_starts_with(version, "3.")) {
        log->version = mem_strdup(mem, (const char *)version.ptr, version.len);
    }
    if (slice_hex_to_u64(
            value_after(line, LABELS("\"local-member-id", "restarting member "), HEX_DIGITS),
            &number) == 0) {
        log->member_id = number;
    }
    if (has(line, "restarting ") &&
        slice_to_u64(value_after(line, LABELS("commit-index", "at commit index"), DIGITS),
                     &number) == 0) {
        log->commit_index = number;
        log->has_advanced = false;
    }
    if (has(line, "\"starting local member") || has(line, ": starting member ")) {
        log->commit_index = 0; /* it has begun with an empty directory */
    }
    log->has_advanced |= has(line, " elected leader ") || has(line, " changed leader from ") ||
                         has(line, " lost leader ") || has(line, "ready to serve client requests");
}

/* Keeps the last failure for each peer. `row` is that of the line in `messages`. */
static void scan_dial(struct mem *mem, struct slice line, size_t number, size_t row,
                      struct member_log *log)
{
    struct failed_dial dial = {.line = number};
    struct slice id = value_after(
        line, LABELS("\"remote-peer-id", "\"peer-id", "health check for peer ", "failed to dial "),
        HEX_DIGITS);
    if (slice_hex_to_u64(id, &dial.peer_id) != 0 || dial.peer_id == 0) {
        return;
    }
    struct slice address =
        value_after(line, LABELS("dial tcp: lookup ", "dial tcp "), HOST_CHARACTERS);
    address.len -= address.len > 0 && address.ptr[address.len - 1] == ':';
    if (address.len > 0) {
        dial.address = mem_strdup(mem, (const char *)address.ptr, address.len);
    } else if (row < COUNT(messages) && has(line, "x509: ")) {
        dial.sign = messages[row].sign;
        dial.message = messages[row].message;
    } else if (!has(line, "became active")) {
        return;
    }
    size_t i = 0;
    while (i < log->dials.count && log->dials.items[i].peer_id != dial.peer_id) {
        i++;
    }
    if (i < log->dials.count) {
        log->dials.items[i] = dial;
    } else if (i < 4 * (size_t)PROFILE_MEMBERS_MAX) {
        *ARRAY_PUSH(mem, log->dials) = dial;
    }
}

static size_t row_of(struct slice line)
{
    size_t i = 0;
    while (i < COUNT(messages) && !has(line, messages[i].message)) {
        i++;
    }
    return i;
}

enum log_sign log_sign_of(struct slice line, const char **message)
{
    size_t row = row_of(line);
    *message = row < COUNT(messages) ? messages[row].message : NULL;
    return row < COUNT(messages) ? messages[row].sign : SIGN_NONE;
}

void log_scan(struct mem *mem, const char *path, struct slice text, struct member_log *log)
{
    struct {
        size_t line;
        const char *message;
    } last[SIGNS] = {{0}};
    size_t number = 0;
    log->path = path;
    while (text.len > 0) {
        struct slice line = text_line(&text);
        number++;
        if (text.len > LOG_TAIL_BYTES) {
            continue;
        }
        /* This start succeeded, so the earlier troubles are over. */
        if (has(line, "ready to serve client requests")) {
            memset(last, 0, sizeof(last));
            log->fatal = SIGN_NONE;
            log->has_served = true;
        } else if (has(line, "etcd Version: ") || has(line, "starting an etcd server")) {
            log->has_served = false;
        }
        size_t i = row_of(line);
        scan_progress(mem, line, log);
        scan_dial(mem, line, number, i, log);
        if (i < COUNT(messages) && messages[i].sign != SIGN_NONE) {
            enum log_sign sign = messages[i].sign;
            last[sign].line = number;
            last[sign].message = messages[i].message + strspn(messages[i].message, ": ");
            log->fatal = sign < SIGN_FATAL_END ? sign : log->fatal;
        }
    }
    for (size_t i = log->dials.count; i-- > 0;) {
        if (log->dials.items[i].line + RECENT_LINES <= number) {
            log->dials.items[i] = log->dials.items[--log->dials.count];
        }
    }
    for (enum log_sign sign = 0; sign < SIGNS; sign++) {
        bool is_current = sign == log->fatal || last[sign].line + RECENT_LINES > number;
        if (last[sign].line > 0 && is_current) {
            log->evidence[sign] =
                checkup_words(mem, "%s:%zu says \"%s\"", path, last[sign].line, last[sign].message);
        }
    }
}

void profile_take_log(struct profile *p, struct profile_member *m, const char *path,
                      struct slice text)
{
    log_scan(p->mem, path, text, &m->log);
}

void profile_take_df(struct profile *p, struct profile_member *m, const char *path,
                     struct slice text)
{
    struct slice header = text_line(&text);
    struct slice row = text_line(&text);
    uint64_t kib[3] = {0}; /* all, used, available */
    (void)text_word(&row);
    struct slice type = text_word(&row);
    bool valid = has(header, "1024") && text_trim(text).len == 0;
    for (size_t i = 0; i < COUNT(kib); i++) {
        valid = valid && slice_to_u64(text_word(&row), &kib[i]) == 0;
    }
    if (!valid) {
        profile_note(p, PROFILE_WARNING,
                     "%s is ignored: it is not the output of `df -PTk DATA_DIR`", path);
        return;
    }
    m->disk.bytes = kib[0] << 10;
    m->disk.free_bytes = kib[2] << 10;
    m->disk.in_memory = slice_eq_str(type, "tmpfs") || slice_eq_str(type, "ramfs");
}

/* The revision follows the hash in the simple format and in a table. */
static bool read_revision(struct slice line, uint64_t *revision)
{
    uint64_t hash = 0;
    char separator = slice_starts_with(line, "|") ? '|' : ',';
    if (slice_to_u64(value_after(line, LABELS("\"revision\"", "\"Revision\""), DIGITS), revision) ==
        0) {
        return true;
    }
    line = separator == '|' ? slice_from(line, 1) : line;
    return slice_hex_to_u64(text_trim(slice_cut(&line, separator)), &hash) == 0 &&
           slice_to_u64(text_trim(slice_cut(&line, separator)), revision) == 0;
}

void profile_take_revision(struct profile *p, struct profile_member *m, const char *path,
                           struct slice text)
{
    uint64_t revision = 0;
    if (slice_eq_str(text_trim(text), "gone")) {
        m->disk.is_gone = true;
        profile_note(p, path, "the data is gone");
        return;
    }
    while (text.len > 0) {
        if (read_revision(text_trim(text_line(&text)), &revision)) {
            m->disk.revision = MAX(revision, 1); /* a database without keys shows 0 */
            profile_note(p, path, "revision %llu", (unsigned long long)revision);
            return;
        }
    }
    p->unread_files++;
    profile_note(p, PROFILE_WARNING,
                 "%s is ignored: it is neither the output of `snapshot status` nor the word gone",
                 path);
}
