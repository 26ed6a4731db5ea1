/* Reads the end of a member's log, and what `df` and `snapshot status` say about its data. A log
 * can contain keys and values, so only the messages of the table below and the addresses of peers
 * are ever shown. */
#define _GNU_SOURCE
#include "impl.h"

/* etcd repeats its warnings for as long as their cause lasts. Lines count if a log has no times. */
#define RECENT_NS    (15 * MIN_NS)
#define RECENT_LINES 200
/* After a fatal error, etcd logs for at most this time. */
#define EXIT_NS MIN_NS

/* The first row that matches a line counts. */
static const struct {
    enum log_sign sign;
    const char *message;
} messages[] = {
    /* These lines quote a client's keys. */
    {SIGN_NONE, "took too long"},
    {SIGN_NONE, "trace["},
    {SIGN_NONE, "request stats"},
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

#define HOST_CHARACTERS LOG_NAME_CHARACTERS ":[]"

/* Notes who the member is, and how far its Raft log reaches. */
static void scan_progress(struct mem *mem, struct slice line, struct member_log *log)
{
    uint64_t number = 0;
    struct slice version =
        log_value(line, LOG_LABELS("etcd Version: ", "\"etcd-version"), LOG_DIGITS ".");
    if (slice_starts_with(version, "3.")) {
        log->version = mem_strdup(mem, (const char *)version.ptr, version.len);
    }
    if (slice_hex_to_u64(
            log_value(line, LOG_LABELS("\"local-member-id", "restarting member "), LOG_HEX_DIGITS),
            &number) == 0) {
        log->member_id = number;
    }
    if (has(line, "restarting ") &&
        slice_to_u64(log_value(line, LOG_LABELS("commit-index", "at commit index"), LOG_DIGITS),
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
static void scan_dial(struct mem *mem, const struct tail_line *logged, size_t row,
                      struct member_log *log)
{
    struct failed_dial dial = {.line = logged->number, .time_ns = logged->time_ns};
    struct slice line = logged->text;
    struct slice id = log_value(
        line,
        LOG_LABELS("\"remote-peer-id", "\"peer-id", "health check for peer ", "failed to dial "),
        LOG_HEX_DIGITS);
    if (slice_hex_to_u64(id, &dial.peer_id) != 0 || dial.peer_id == 0) {
        return;
    }
    struct slice address =
        log_value(line, LOG_LABELS("dial tcp: lookup ", "dial tcp "), HOST_CHARACTERS);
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

/* A rejected connection may be any client's, and says nothing about the member. */
static bool is_about_peer(struct slice line)
{
    return has(line, "peer-id\"") || has(line, "on peer endpoint") || has(line, "with peer ") ||
           has(line, "for peer ") || has(line, "failed to dial ") || has(line, "reach the peer");
}

struct sighting {
    struct tail_line line;
    const char *message;
};

static void scan_line(struct mem *mem, const struct tail_line *line, struct member_log *log,
                      struct sighting *last)
{
    struct slice text = line->text;
    /* This start succeeded, so the earlier troubles are over. */
    if (has(text, "ready to serve client requests")) {
        memset(last, 0, SIGNS * sizeof(last[0]));
        log->fatal = SIGN_NONE;
        log->has_served = true;
    } else if (has(text, "etcd Version: ") || has(text, "starting an etcd server")) {
        log->has_served = false;
    }
    size_t row = row_of(text);
    enum log_sign sign = row < COUNT(messages) ? messages[row].sign : SIGN_NONE;
    scan_progress(mem, text, log);
    scan_dial(mem, line, row, log);
    if (sign == SIGN_CERTIFICATE_EXPIRED || sign == SIGN_CERTIFICATE_INVALID) {
        if (!is_about_peer(text)) {
            return;
        }
        log->is_rejected = has(text, "remote error");
    }
    if (sign != SIGN_NONE) {
        const char *message = messages[row].message;
        last[sign] = (struct sighting){*line, message + strspn(message, ": ")};
        log->fatal = sign < SIGN_FATAL_END ? sign : log->fatal;
    }
}

/* Returns the latest time that the files show, by the clock of this log. */
static int64_t present_of(const struct profile *p, const struct log_source *source)
{
    int64_t now_ns = source->clock == LOG_CLOCK_EXACT ? p->collected_ns : LOG_NO_TIME;
    for (size_t i = 0; i < p->logs->source_count; i++) {
        if (p->logs->sources[i].clock == source->clock) {
            now_ns = MAX(now_ns, p->logs->sources[i].last_ns);
        }
    }
    return now_ns;
}

static bool is_recent(uint64_t number, int64_t time_ns, uint64_t last_number, int64_t now_ns)
{
    return time_ns != LOG_NO_TIME ? time_ns + RECENT_NS >= now_ns
                                  : number + RECENT_LINES > last_number;
}

void log_scan(const struct profile *p, struct member_log *log)
{
    struct sighting last[SIGNS] = {0};
    struct tail_line line = {0};
    int64_t now_ns = present_of(p, log->source);
    log->path = log->source->path;
    for (size_t at = 0; log_tail_next(log->source, &at, &line);) {
        scan_line(p->mem, &line, log, last);
    }
    for (size_t i = log->dials.count; i-- > 0;) {
        const struct failed_dial *dial = &log->dials.items[i];
        if (!is_recent(dial->line, dial->time_ns, line.number, now_ns)) {
            log->dials.items[i] = log->dials.items[--log->dials.count];
        }
    }
    /* An error that etcd has outlived did not end it. One that did may be of any age. */
    int64_t fatal_ns = last[log->fatal].line.time_ns;
    if (fatal_ns != LOG_NO_TIME && fatal_ns + EXIT_NS < log->source->alive_ns) {
        log->fatal = SIGN_NONE;
    }
    for (enum log_sign sign = 0; sign < SIGNS; sign++) {
        const struct tail_line *seen = &last[sign].line;
        if (seen->number > 0 &&
            (sign == log->fatal || is_recent(seen->number, seen->time_ns, line.number, now_ns))) {
            log->evidence[sign] =
                checkup_words(p->mem, "%s:%llu says \"%s\"", log->path,
                              (unsigned long long)seen->number, last[sign].message);
        }
    }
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
    if (slice_to_u64(log_value(line, LOG_LABELS("\"revision\"", "\"Revision\""), LOG_DIGITS),
                     revision) == 0) {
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
