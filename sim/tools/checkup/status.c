/* Reads the output of `etcdctl endpoint status` with its errors, from the lines that paste.h
 * makes of it. The same file may have that of `endpoint health`, `alarm list` and `endpoint
 * hashkv`; or the table of `talosctl etcd status`. */
#include <stdlib.h>

#include "base/json_read.h"
#include "base/text.h"
#include "paste.h"

#define CELLS_MAX    20
#define WARNINGS_MAX 5
#define HASHES_MAX   256

struct reading {
    struct profile *p;
    const char *path;
    size_t line;
    size_t responses;
    size_t hashes;
    size_t failures;
    size_t ignored;
    bool has_health_or_alarm;
    bool has_error; /* of etcdctl or kubectl, which names no endpoint */
    /* etcdctl logs the cause of a failure before the line that names the endpoint. */
    struct failed_endpoint next_failure;
    bool is_talos;  /* the header of its table was seen */
    bool has_nodes; /* in the first column of that table */
};

/* The response of one endpoint. */
struct row {
    const char *endpoint;
    const char *version; /* NULL: a hash, or the table of an older Talos */
    bool is_of_talos;
    uint64_t id;
    uint64_t bytes;
    uint64_t used_bytes;
    uint64_t quota_bytes;
    bool leads;
    bool learner;
    bool lacks_leader;
    struct member_status status;
};

/* True if one server cannot have sent both responses, first that in `m` and then this one. */
static bool contradicts(const struct profile_member *m, const struct row *row)
{
    const struct member_status *first = &m->status;
    const struct member_status *next = &row->status;
    return next->index < first->index || next->index > first->index + THRESHOLD_LAG_ENTRIES ||
           next->revision < first->revision || next->term != first->term ||
           next->cluster_id != first->cluster_id ||
           (next->applied == first->applied && next->revision != first->revision);
}

/* True if both responses are of a leader, and the later one has less. Each machine can have been
 * asked at the same local address. */
static bool goes_back(const struct profile_member *m, const struct row *row)
{
    return m->status.present && m->leads && row->leads &&
           (row->status.index < m->status.index || row->status.revision < m->status.revision) &&
           (row->status.revision > 0) == (m->status.revision > 0);
}

/* Returns the member with the ID of the row; NULL: there is none. Members that were restored alone
 * can have the same ID, and one member can have several endpoints. */
static struct profile_member *sender_of(struct reading *r, const struct row *row)
{
    struct profile *p = r->p;
    struct profile_member *found = NULL;
    size_t count = 0;
    for (struct profile_member *m = p->members; m < p->members + p->total && row->id != 0; m++) {
        if (m->id != row->id && m->running_id != row->id) {
            continue;
        }
        if (urls_share_address(m->status.present ? m->status.endpoint : m->client_urls,
                               row->endpoint) &&
            !(r->responses > 0 && goes_back(m, row))) {
            return m;
        }
        found = found != NULL ? found : m;
        count++;
    }
    if (found == NULL || row->endpoint == NULL || (row->version == NULL && !row->is_of_talos)) {
        return count == 1 ? found : NULL;
    }
    bool both_lead =
        found->status.present && found->status.endpoint != NULL && found->leads && row->leads;
    if (count > 1 || (both_lead && r->responses > 0 && contradicts(found, row))) {
        return profile_add_member(p, MEMBERSHIP_VOTER);
    }
    bool advertises_both = p->listed && urls_share_address(found->client_urls, row->endpoint) &&
                           urls_share_address(found->client_urls, found->status.endpoint);
    p->has_shared_id |= both_lead && !advertises_both && !url_is_local(found->status.endpoint) &&
                        !url_is_local(row->endpoint);
    return found;
}

static void take_row(struct reading *r, const struct row *row)
{
    struct profile_member *m = sender_of(r, row);
    if (m == NULL) {
        m = profile_member_at(r->p, row->endpoint);
        m = m != NULL && m->status.present && !r->p->listed ? NULL : m;
    }
    if (m == NULL) {
        m = profile_add_member(r->p, MEMBERSHIP_VOTER);
    }
    member_note_id(m, row->id);
    if (m->client_urls == NULL) {
        m->client_urls = row->endpoint;
    }
    if (row->version == NULL && !row->is_of_talos) {
        uint64_t revision =
            row->status.hash_revision > 0 ? row->status.hash_revision : row->status.revision;
        r->hashes++;
        if (revision >= m->status.hash_revision) { /* the files can be in any order */
            m->status.hash = row->status.hash;
            m->status.hash_compacted = row->status.hash_compacted;
            m->status.hash_revision = revision;
        }
        return;
    }
    r->responses++;
    r->next_failure = (struct failed_endpoint){0};
    if (row->learner && !r->p->listed) {
        m->role = MEMBERSHIP_LEARNER;
    }
    m->status.present = true;
    m->status.endpoint = row->endpoint;
    m->status.cluster_id = row->status.cluster_id;
    m->status.leader_id = row->status.leader_id;
    m->status.term = row->status.term;
    m->status.index = row->status.index;
    m->status.applied = row->status.applied;
    m->status.revision = row->status.revision;
    m->version = row->version != NULL ? row->version : m->version;
    m->leads = row->leads;
    m->lacks_leader |= row->lacks_leader;
    m->has_leader |= row->leads || row->status.leader_id != 0;
    m->revision = MAX(m->revision, row->status.revision);
    /* The metrics are exact, whereas a table rounds. */
    m->bytes = m->bytes > 0 ? m->bytes : row->bytes;
    m->used_bytes = m->used_bytes > 0 ? m->used_bytes : row->used_bytes;
    m->quota_bytes = m->quota_bytes > 0 ? m->quota_bytes : row->quota_bytes;
}

static void take_failure(struct reading *r, struct slice endpoint)
{
    struct profile *p = r->p;
    struct failed_endpoint failure = r->next_failure;
    failure.url = text_copy_slice(r->p->mem, endpoint);
    r->next_failure = (struct failed_endpoint){0};
    r->failures++;
    if (profile_place_failure(p, &failure)) {
        return;
    }
    ARRAY_EACH (earlier, p->failed_endpoints) {
        if (urls_share_address(earlier->url, failure.url)) {
            return;
        }
    }
    if (p->failed_endpoints.count < COUNT(p->members)) {
        *ARRAY_PUSH(p->mem, p->failed_endpoints) = failure;
    }
}

/* Notes what a line says about the failure that follows. */
static void note_error(struct reading *r, struct slice line)
{
    static const char *const logins[] = {"user name is empty", "authentication failed",
                                         "etcdserver: permission denied", "invalid auth token"};
    struct failed_endpoint *failure = &r->next_failure;
    const struct log_symptom *symptom = log_symptom_of(line);
    enum log_sign sign = symptom != NULL ? symptom->sign : SIGN_NONE;
    if (sign == SIGN_CERTIFICATE_EXPIRED || sign == SIGN_CERTIFICATE_INVALID) {
        failure->sign = sign;
        failure->evidence =
            text_printf(r->p->mem, "%s:%zu says \"%s\"", r->path, r->line, symptom->words);
    }
    if (slice_starts_with(line, "{")) {
        r->p->collected_ns = MAX(r->p->collected_ns, log_time_of(r->p->mem, line));
        return; /* this attempt may have been repeated */
    }
    failure->is_learner = has(line, "not supported for learner");
    failure->refused = failure->is_learner;
    for (size_t i = 0; i < COUNT(logins); i++) {
        failure->refused |= has(line, logins[i]);
        r->p->login_failed |= has(line, logins[i]);
    }
    r->has_error |= slice_starts_with(line, "Error") || slice_starts_with(line, "error");
}

/* Reads a size such as "631 kB". */
static bool read_size(const struct reading *r, struct slice cell, uint64_t *bytes)
{
    static const char *const units[] = {"B", "kB", "MB", "GB", "TB"};
    char *end = NULL;
    double value = strtod(text_copy_slice(r->p->mem, text_word(&cell)), &end);
    bool valid = *end == '\0' && value >= 0 && value < 1e4;
    for (size_t i = 0; i < COUNT(units) && valid; i++) {
        if (slice_eq_str(cell, units[i])) {
            *bytes = (uint64_t)value;
            return true;
        }
        value *= 1000;
    }
    return slice_eq_str(cell, "EB"); /* a negative quota */
}

static bool is_boolean(struct slice cell)
{
    return slice_eq_str(cell, "true") || slice_eq_str(cell, "false");
}

/* Versions differ in their columns, but all have endpoint, ID, version, sizes, roles, term and
 * indexes in this order. Returns false if the row is damaged. */
static bool read_row(struct reading *r, struct slice line, const struct slice *cells)
{
    struct row row = {.endpoint = text_copy_slice(r->p->mem, cells[0]),
                      .version = text_copy_slice(r->p->mem, cells[2]),
                      .lacks_leader = has(line, "no leader")};
    uint64_t *sizes[] = {&row.bytes, &row.used_bytes, &row.quota_bytes};
    size_t size_count = 0;
    size_t at = 3;
    for (; at < CELLS_MAX / 2 && !is_boolean(cells[at]); at++) {
        if (size_count < COUNT(sizes) && read_size(r, cells[at], sizes[size_count])) {
            size_count++;
        }
    }
    bool has_learner_column = is_boolean(cells[at + 1]);
    const struct slice *term = &cells[has_learner_column ? at + 2 : at + 1];
    row.leads = slice_eq_str(cells[at], "true");
    row.learner = slice_eq_str(cells[at + 1], "true");
    if (!is_boolean(cells[at]) || size_count == 0 || slice_hex_to_u64(cells[1], &row.id) != 0 ||
        slice_to_u64(term[0], &row.status.term) != 0 ||
        slice_to_u64(term[1], &row.status.index) != 0 ||
        (has_learner_column && slice_to_u64(term[2], &row.status.applied) != 0)) {
        return false;
    }
    take_row(r, &row);
    return true;
}

static const char *talos_endpoint(const struct reading *r, struct slice node)
{
    return text_printf(r->p->mem, has(node, ":") ? "https://[%s]:2379" : "https://%s:2379",
                       text_copy_slice(r->p->mem, node));
}

/* Takes a size such as "8.0 MB" from the front of *line. */
static bool take_size(const struct reading *r, struct slice *line, uint64_t *bytes)
{
    struct slice number = text_word(line);
    struct slice unit = text_word(line);
    const char *size = text_printf(r->p->mem, "%s %s", text_copy_slice(r->p->mem, number),
                                   text_copy_slice(r->p->mem, unit));
    return read_size(r, slice_str(size), bytes);
}

/* The columns are [NODE] MEMBER, DB SIZE, IN USE, LEADER, RAFT INDEX, RAFT TERM, RAFT APPLIED
 * INDEX, LEARNER, [PROTOCOL, STORAGE] and ERRORS. Returns false if the row is damaged. */
static bool read_talos_row(struct reading *r, struct slice line)
{
    struct row row = {.is_of_talos = true};
    row.endpoint = r->has_nodes ? talos_endpoint(r, text_word(&line)) : NULL;
    if (slice_hex_to_u64(text_word(&line), &row.id) != 0 || !take_size(r, &line, &row.bytes) ||
        !take_size(r, &line, &row.used_bytes) || !has(text_word(&line), "%") ||
        slice_hex_to_u64(text_word(&line), &row.status.leader_id) != 0 ||
        slice_to_u64(text_word(&line), &row.status.index) != 0 ||
        slice_to_u64(text_word(&line), &row.status.term) != 0 ||
        slice_to_u64(text_word(&line), &row.status.applied) != 0) {
        return false;
    }
    struct slice learner = text_word(&line);
    struct slice version = text_word(&line);
    row.learner = slice_eq_str(learner, "true");
    row.version = slice_starts_with(version, "3.") ? text_copy_slice(r->p->mem, version) : NULL;
    row.leads = row.status.leader_id == row.id;
    row.lacks_leader = row.status.leader_id == 0;
    if (is_boolean(learner)) {
        take_row(r, &row);
    }
    return is_boolean(learner);
}

/* talosctl lists the nodes that have failed as "* NODE: rpc error: ...". */
static bool read_talos_failure(struct reading *r, struct slice line)
{
    ptrdiff_t end = text_find(line, ": rpc error");
    if (!slice_starts_with(line, "* ") || end < (ptrdiff_t)strlen("* ")) {
        return has(line, " error occurred") || has(line, " errors occurred");
    }
    struct slice node = slice_from(slice_of(line.ptr, (size_t)end), strlen("* "));
    take_failure(r, slice_str(talos_endpoint(r, node)));
    return true;
}

static void split(struct slice line, struct slice *cells)
{
    for (size_t i = 0; i < CELLS_MAX && line.len > 0; i++) {
        cells[i] = text_trim(slice_cut(&line, ','));
    }
}

static void take_health(struct reading *r, struct slice endpoint, struct slice line, bool healthy)
{
    r->has_health_or_alarm = true;
    if (!healthy && !has(line, "Alarm") && !has(line, "learner")) {
        take_failure(r, endpoint);
    }
}

static bool is_decoration(struct slice line)
{
    static const char *const starts[] = {"null", "Error: ", "{\"level\"", "Failed to get the hash"};
    for (size_t i = 0; i < COUNT(starts); i++) {
        if (slice_starts_with(line, starts[i])) {
            return true;
        }
    }
    return false;
}

static bool read_line(struct reading *r, struct slice line)
{
    static const char failed[] = "Failed to get the status of endpoint ";
    struct slice cells[CELLS_MAX] = {{NULL, 0}};
    struct slice rest = line;
    split(line, cells);
    note_error(r, line);
    bool has_endpoint = has(cells[0], ":") && !has(cells[0], " ") && cells[1].len > 0;
    if (is_decoration(line)) {
        return true;
    }
    if (has(line, "MEMBER") && has(line, "RAFT INDEX") && !has(line, "ENDPOINT")) {
        r->is_talos = true;
        r->has_nodes = has(line, "NODE");
        return true;
    }
    if (r->is_talos && has(line, "%)")) {
        return read_talos_row(r, line);
    }
    if (read_talos_failure(r, line)) {
        return true;
    }
    if (slice_starts_with(line, failed)) {
        rest = slice_from(line, strlen(failed));
        take_failure(r, text_word(&rest));
    } else if (has(line, " is healthy: ") || has(line, " is unhealthy: ")) {
        take_health(r, text_word(&rest), line, has(line, " is healthy: "));
    } else if (slice_starts_with(line, "memberID:") || slice_starts_with(line, "alarm:")) {
        r->has_health_or_alarm = true;
        r->p->no_space_alarm |= has(line, "NOSPACE");
        r->p->corrupt_alarm |= has(line, "CORRUPT");
    } else if (has_endpoint && is_boolean(cells[1])) {
        take_health(r, cells[0], line, slice_eq_str(cells[1], "true"));
    } else if (has_endpoint && has(cells[2], ".")) {
        return read_row(r, line, cells);
    } else if (r->ignored++ < WARNINGS_MAX) {
        profile_note(r->p, PROFILE_WARNING,
                     "%s:%zu: this is ignored: it is not an endpoint's status", r->path, r->line);
    }
    return true;
}

static bool read_json_field(struct reading *r, struct row *row, struct slice key,
                            const struct json_reader *j)
{
    const struct {
        const char *key;
        uint64_t *value;
    } numbers[] = {{"cluster_id", &row->status.cluster_id},
                   {"member_id", &row->id},
                   {"leader", &row->status.leader_id},
                   {"revision", &row->status.revision},
                   {"raftTerm", &row->status.term},
                   {"raftIndex", &row->status.index},
                   {"raftAppliedIndex", &row->status.applied},
                   {"dbSize", &row->bytes},
                   {"dbSizeInUse", &row->used_bytes},
                   {"dbSizeQuota", &row->quota_bytes},
                   {"hash", &row->status.hash},
                   {"hash_revision", &row->status.hash_revision},
                   {"compact_revision", &row->status.hash_compacted}};
    if (slice_eq_str(key, "Endpoint")) {
        row->endpoint = text_copy_slice(r->p->mem, j->text);
    } else if (slice_eq_str(key, "version")) {
        row->version = text_copy_slice(r->p->mem, j->text);
    } else if (slice_eq_str(key, "isLearner")) {
        row->learner = j->token == JSON_TRUE;
    }
    for (size_t i = 0; i < COUNT(numbers); i++) {
        if (slice_eq_str(key, numbers[i].key)) {
            return json_to_u64(j, numbers[i].value) == 0;
        }
    }
    return true;
}

/* Reads an array with one response. */
static bool read_json(struct reading *r, struct slice text)
{
    struct json_reader j;
    struct row row = {0};
    struct slice key = {0};
    json_reader_init(&j, text);
    do {
        enum json_token token = json_next(&j);
        if (token == JSON_BAD || !read_json_field(r, &row, key, &j)) {
            return false;
        }
        key = token == JSON_KEY ? j.text : slice_str("");
    } while (j.depth > 0);
    row.leads = row.status.leader_id == row.id;
    row.lacks_leader = row.status.leader_id == 0;
    if (row.id != 0) {
        take_row(r, &row);
    }
    return row.id != 0;
}

/* Each member was asked on its own machine, or addresses were masked. */
static void forget_shared_endpoints(struct profile *p)
{
    uint32_t shared = 0;
    for (size_t i = 0; i < p->total; i++) {
        for (size_t k = 0; k < i; k++) {
            if (urls_share_address(p->members[i].status.endpoint, p->members[k].status.endpoint)) {
                shared |= 1U << i | 1U << k;
            }
        }
    }
    for (size_t i = 0; i < p->total; i++) {
        struct profile_member *m = &p->members[i];
        if ((shared >> i & 1) != 0) {
            m->client_urls = m->client_urls != m->status.endpoint ? m->client_urls : NULL;
            m->status.endpoint = NULL;
        }
    }
}

int profile_take_status(struct profile *p, const char *path, struct slice text, struct buf *why)
{
    struct reading r = {.p = p, .path = path};
    struct paste paste;
    paste_read(&paste, p->mem, &p->ids, text);
    p->has_status_file = true;
    p->no_space_alarm |= has(paste.plain, "NOSPACE");
    p->corrupt_alarm |= has(paste.plain, "CORRUPT");
    ARRAY_EACH (line, paste.lines) {
        if (paste.damaged_line != 0 && line->number >= paste.damaged_line) {
            break;
        }
        r.line = line->number;
        if (!(slice_starts_with(line->text, "[{") ? read_json : read_line)(&r, line->text)) {
            paste.damaged_line = 0;
            paste_refuse(&paste, r.line, "is cut, wrapped or changed");
        }
    }
    if (paste_check(&paste, path, why) != 0) {
        return ERR_USAGE;
    }
    struct buf flaw = {.mem = p->mem};
    if (paste_check_list(&paste, path, &flaw) != 0) {
        profile_note(p, PROFILE_WARNING, "a member list is ignored: %s", buf_cstr(&flaw));
    }
    if (r.ignored > WARNINGS_MAX) {
        profile_note(p, PROFILE_WARNING, "%s: further lines that are ignored: %zu", path,
                     r.ignored - WARNINGS_MAX);
    }
    ARRAY_EACH (hash, paste.hashes) {
        r.hashes++;
        if (p->bare_hashes.count < HASHES_MAX) {
            *ARRAY_PUSH(p->mem, p->bare_hashes) = *hash;
        }
    }
    forget_shared_endpoints(p);
    bool is_empty = r.responses == 0 && r.hashes == 0 && r.failures == 0 && !r.has_health_or_alarm;
    if (is_empty && r.has_error) {
        p->empty_status = path;
    } else if (is_empty) {
        buf_printf(
            why,
            "%s: it has no endpoint's status; save `etcdctl endpoint status -w json 2>&1`, with "
            "all members in --endpoints, or `talosctl etcd status`",
            path);
        return ERR_USAGE;
    }
    profile_note(p, path, "endpoints with a status: %zu, failed: %zu", r.responses, r.failures);
    return 0;
}
