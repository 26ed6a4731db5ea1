/* Reads the saved /metrics of one member, in the text format of Prometheus. */
#include <stdlib.h>

#include "base/text.h"
#include "impl.h"

#define ROUND_TRIP "etcd_network_peer_round_trip_time_seconds"
#define WAL_SYNC   "etcd_disk_wal_fsync_duration_seconds"
#define VALUE_MAX  1e15
#define LINKS_MAX  64
#define ABSENT     (-1.0)

struct sample {
    struct slice name;
    struct slice labels;
    double value;
};

struct reading {
    struct profile *p;
    struct profile_member *m;
    ARRAY(struct sample) samples;
    struct buf taken;
};

static bool read_number(struct slice text, double *value)
{
    char digits[64] = "";
    char *end = NULL;
    if (text.len == 0 || text.len >= sizeof(digits)) {
        return false;
    }
    memcpy(digits, text.ptr, text.len);
    *value = strtod(digits, &end);
    *value = *value >= 0 ? MIN(*value, VALUE_MAX) : ABSENT;
    return *end == '\0';
}

/* Returns false if the line is a damaged sample. Other lines, such as a prompt, are skipped. */
static bool read_line(struct reading *r, struct slice line)
{
    struct sample sample = {0};
    size_t end = line.len;
    while (slice_starts_with(line, ">")) {
        line = text_trim(slice_from(line, 1));
        end = line.len;
    }
    if (!slice_starts_with(line, "etcd_") && !slice_starts_with(line, "process_") &&
        !slice_starts_with(line, "go_memstats_last_") &&
        !slice_starts_with(line, "apiserver_request_total")) {
        return true;
    }
    while (end > 0 && line.ptr[end - 1] != '}') {
        end--;
    }
    sample.labels = slice_of(line.ptr, end);
    line = slice_from(line, end);
    sample.name = end > 0 ? text_trim(slice_cut(&sample.labels, '{')) : text_word(&line);
    bool good = read_number(text_word(&line), &sample.value);
    *ARRAY_PUSH(r->p->mem, r->samples) = sample;
    return good;
}

static struct slice label(const struct sample *sample, const char *name)
{
    for (struct slice rest = sample != NULL ? sample->labels : slice_str(""); rest.len > 0;) {
        struct slice key = text_trim(slice_cut(&rest, '='));
        (void)slice_cut(&rest, '"');
        struct slice value = slice_cut(&rest, '"');
        if (slice_eq_str(key, name)) {
            return value;
        }
        (void)slice_cut(&rest, ',');
    }
    return slice_str("");
}

/* Returns the next sample with this name; with NULL the first. */
static const struct sample *find(const struct reading *r, const char *name,
                                 const struct sample *after)
{
    for (size_t i = after != NULL ? (size_t)(after - r->samples.items) + 1 : 0;
         i < r->samples.count; i++) {
        if (slice_eq_str(r->samples.items[i].name, name)) {
            return &r->samples.items[i];
        }
    }
    return NULL;
}

static double value_for(const struct reading *r, const char *name, struct slice peer)
{
    const struct sample *s = find(r, name, NULL);
    while (s != NULL && !slice_eq(label(s, "To"), peer)) {
        s = find(r, name, s);
    }
    return s != NULL ? s->value : ABSENT;
}

/* Versions differ in whether a name has the part "debugging_". */
static double value_of(const struct reading *r, const char *name)
{
    double value = value_for(r, text_printf(r->p->mem, "etcd_%s", name), slice_str(""));
    return value >= 0
               ? value
               : value_for(r, text_printf(r->p->mem, "etcd_debugging_%s", name), slice_str(""));
}

static int64_t nanoseconds(double seconds)
{
    return (int64_t)(MIN(seconds, 3600) * 1e9);
}

static uint64_t whole(double value)
{
    return value > 0 ? (uint64_t)value : 0;
}

static struct durations histogram_of(const struct reading *r, const char *name, struct slice peer)
{
    const char *bucket = text_printf(r->p->mem, "%s_bucket", name);
    double count = value_for(r, text_printf(r->p->mem, "%s_count", name), peer);
    double sum = value_for(r, text_printf(r->p->mem, "%s_sum", name), peer);
    struct durations h = {0};
    if (count < 1 || sum < 0) {
        return h;
    }
    h.samples = whole(count);
    h.mean_ns = nanoseconds(sum / count);
    h.typical_ns = h.mean_ns;
    for (const struct sample *s = NULL; (s = find(r, bucket, s)) != NULL;) {
        double bound = 0;
        if (slice_eq(label(s, "To"), peer) && read_number(label(s, "le"), &bound) && bound > 0) {
            int64_t ns = nanoseconds(bound);
            double slower = count - s->value;
            h.typical_ns = slower > count / 2 ? MAX(h.typical_ns, ns) : MIN(h.typical_ns, ns);
            if (slower > count / 100 && slower >= THRESHOLD_TAIL_SAMPLES) {
                h.tail_ns = MAX(h.tail_ns, ns);
            }
        }
    }
    return h;
}

static uint64_t id_of(const struct sample *sample, const char *name)
{
    uint64_t id = 0;
    return slice_hex_to_u64(label(sample, name), &id) == 0 ? id : 0;
}

uint64_t metrics_member_id(struct slice text)
{
    static const char key[] = "server_id=\"";
    ptrdiff_t at = text_find(text, key);
    uint64_t id = 0;
    if (at < 0) {
        return 0;
    }
    text = slice_from(text, (size_t)at + strlen(key));
    return slice_hex_to_u64(slice_cut(&text, '"'), &id) == 0 ? id : 0;
}

uint64_t metrics_revision(struct slice text)
{
    while (text.len > 0) {
        struct slice line = text_line(&text);
        double value = 0;
        if (slice_eq_str(text_word(&line), "etcd_debugging_mvcc_current_revision") &&
            read_number(text_word(&line), &value)) {
            return whole(value);
        }
    }
    return 0;
}

/* An excerpt may lack the ID. Its member is then the first to which it has no round trip. */
static uint64_t own_id(const struct reading *r)
{
    uint64_t id = id_of(find(r, "etcd_server_id", NULL), "server_id");
    bool can_infer = r->m == NULL && find(r, ROUND_TRIP "_count", NULL) != NULL;
    if (id == 0) {
        id = id_of(find(r, "etcd_network_active_peers", NULL), "Local");
    }
    for (size_t i = 0; i < r->p->total && id == 0 && can_infer; i++) {
        const char *peer = text_printf(r->p->mem, "%llx", (unsigned long long)r->p->members[i].id);
        id = value_for(r, ROUND_TRIP "_count", slice_str(peer)) < 0 ? r->p->members[i].id : 0;
    }
    return id;
}

/* Returns NULL if the member list lacks the member. */
static struct profile_member *find_owner(struct reading *r, const char *path, uint64_t id)
{
    struct profile *p = r->p;
    struct profile_member *m = profile_member_by_id(p, id);
    if (id == 0 && (p->total > 0 || find(r, ROUND_TRIP "_count", NULL) == NULL)) {
        m = profile_add_member(p, MEMBERSHIP_UNIDENTIFIED);
        m->name = text_printf(p->mem, "the member of %s", path);
    } else if (m == NULL && !p->listed) {
        m = profile_add_member(p, MEMBERSHIP_VOTER);
    }
    return m;
}

/* Returns NULL for an invalid ID, or if there are too many. */
static struct peer_link *link_to(struct reading *r, uint64_t id)
{
    struct member_metrics *metrics = &r->m->metrics;
    for (size_t i = 0; i < metrics->links.count; i++) {
        if (metrics->links.items[i].id == id) {
            return &metrics->links.items[i];
        }
    }
    if (id == 0 || metrics->links.count == LINKS_MAX) {
        return NULL;
    }
    struct peer_link *link = ARRAY_PUSH(r->p->mem, metrics->links);
    *link = (struct peer_link){.id = id};
    return link;
}

static void take_peers(struct reading *r)
{
    struct profile_member *m = r->m;
    double has_leader = value_of(r, "server_has_leader");
    m->leads |= value_of(r, "server_is_leader") > 0;
    m->has_leader |= has_leader > 0 || m->leads;
    m->lacks_leader |= has_leader >= 0 && has_leader < 1;
    if (m->has_leader || m->lacks_leader) {
        buf_printf(&r->taken, "; %s", m->lacks_leader ? "no leader" : "has a leader");
    }
    if (value_of(r, "server_is_learner") > 0 && m->role == MEMBERSHIP_VOTER && !r->p->listed) {
        m->role = MEMBERSHIP_LEARNER;
    }
    for (const struct sample *s = NULL; (s = find(r, "etcd_network_active_peers", s)) != NULL;) {
        struct peer_link *link = link_to(r, id_of(s, "Remote"));
        if (link != NULL) {
            link->connected = s->value > 0;
            m->metrics.lists_links = true;
            buf_add_str(&r->taken, link->connected ? "" : "; a peer is disconnected");
        }
    }
    for (const struct sample *s = NULL; (s = find(r, ROUND_TRIP "_count", s)) != NULL;) {
        struct peer_link *link = link_to(r, id_of(s, "To"));
        if (link != NULL && link->round_trip.samples == 0 && s->value >= 1) {
            link->round_trip = histogram_of(r, ROUND_TRIP, label(s, "To"));
            buf_printf(&r->taken, "; RTT %s%s",
                       checkup_time(r->p->mem, link->round_trip.typical_ns),
                       s->value < THRESHOLD_SITE_SAMPLES ? " (few samples)" : "");
        }
    }
}

static void take_disk(struct reading *r)
{
    struct profile *p = r->p;
    struct profile_member *m = r->m;
    struct member_metrics *metrics = &m->metrics;
    const struct slice own = slice_str("");
    double bytes = value_of(r, "mvcc_db_total_size_in_bytes");
    double quota = value_of(r, "server_quota_backend_bytes");
    metrics->fsync = histogram_of(r, WAL_SYNC, own);
    metrics->commit = histogram_of(r, "etcd_disk_backend_commit_duration_seconds", own);
    metrics->defragmentation = histogram_of(r, "etcd_disk_backend_defrag_duration_seconds", own);
    metrics->snapshot = histogram_of(r, "etcd_disk_backend_snapshot_duration_seconds", own);
    if (metrics->fsync.samples >= THRESHOLD_DISK_SAMPLES) {
        p->sync_ns = MAX(p->sync_ns, metrics->fsync.typical_ns);
        p->slow_sync_ns = MAX(p->slow_sync_ns, metrics->fsync.tail_ns);
        buf_printf(&r->taken, "; fsync %s", checkup_time(p->mem, metrics->fsync.typical_ns));
    } else if (metrics->fsync.samples > 0) {
        buf_add_str(&r->taken, "; too few fsyncs");
    }
    if (metrics->commit.samples > 0) {
        buf_printf(&r->taken, "; commit %s", checkup_time(p->mem, metrics->commit.typical_ns));
    }
    if (bytes > 0) {
        m->bytes = whole(bytes);
        m->used_bytes = whole(value_of(r, "mvcc_db_total_size_in_use_in_bytes"));
        buf_printf(&r->taken, "; database %s", checkup_size(p->mem, m->bytes));
    }
    if (quota >= 1) {
        m->quota_bytes = whole(quota);
        buf_printf(&r->taken, "; quota %s", checkup_size(p->mem, m->quota_bytes));
    } else if (quota < 0 && find(r, "etcd_server_quota_backend_bytes", NULL) != NULL) {
        m->quota_bytes = UINT64_MAX;
    }
}

static void note_usage(enum usage *usage, double count)
{
    if (count > 0) {
        *usage = USAGE_SEEN;
    } else if (count >= 0 && *usage == USAGE_UNKNOWN) {
        *usage = USAGE_NONE;
    }
}

static void take_rates(struct reading *r)
{
    struct profile *p = r->p;
    double started = value_for(r, "process_start_time_seconds", slice_str(""));
    /* The file has no time of its own, but Go collects garbage at least every two minutes. */
    double collected = value_for(r, "go_memstats_last_gc_time_seconds", slice_str(""));
    double puts = value_of(r, "mvcc_put_total");
    double ranges = value_of(r, "mvcc_range_total");
    if (started <= 0 || collected < 0) {
        return;
    }
    uint64_t seconds = MAX(whole(collected - started), 1);
    r->m->metrics.uptime_s = seconds;
    p->collected_ns = MAX(p->collected_ns, (int64_t)MIN(collected, 4e9) * SEC_NS);
    if (seconds >= 120 && puts >= 0 && ranges >= 0) {
        uint64_t reads = (whole(ranges) + seconds / 2) / seconds;
        p->writes_per_second = (whole(puts) + seconds / 2) / seconds;
        p->reads_per_second += reads;
        buf_printf(&r->taken, "; %llu writes and %llu reads a second since its start",
                   (unsigned long long)p->writes_per_second, (unsigned long long)reads);
    }
}

static void take_counters(struct reading *r)
{
    struct profile_member *m = r->m;
    struct member_metrics *metrics = &m->metrics;
    double applied = value_of(r, "server_proposals_applied_total");
    metrics->leaders_seen = whole(value_of(r, "server_leader_changes_seen_total"));
    metrics->keys = whole(value_of(r, "mvcc_keys_total"));
    metrics->slow_watchers = whole(value_of(r, "mvcc_slow_watcher_total"));
    metrics->failed_proposals = whole(value_of(r, "server_proposals_failed_total"));
    metrics->open_files = whole(value_for(r, "process_open_fds", slice_str("")));
    metrics->max_files = whole(value_for(r, "process_max_fds", slice_str("")));
    if (applied > 0) {
        metrics->unapplied = whole(value_of(r, "server_proposals_committed_total") - applied);
    }
    m->revision = MAX(m->revision, whole(value_of(r, "mvcc_current_revision")));
    /* etcd shows -1 before the first compaction. */
    if (find(r, "etcd_debugging_mvcc_compact_revision", NULL) != NULL) {
        m->compacted = MAX(whole(value_of(r, "mvcc_compact_revision")), 1);
    }
    note_usage(&r->p->watches, value_of(r, "mvcc_watcher_total"));
    note_usage(&r->p->watches, value_of(r, "mvcc_events_total"));
    note_usage(&r->p->leases, value_of(r, "lease_granted_total"));
    note_usage(&r->p->leases, value_of(r, "lease_renewed_total"));
    /* This revision is 1 until the first user or role is added. */
    note_usage(&r->p->authentication, value_of(r, "auth_revision") - 1);
    r->p->lacks_users = r->p->authentication == USAGE_NONE;
}

int profile_take_metrics(struct profile *p, struct profile_member *m, const char *path,
                         struct slice text, struct buf *why)
{
    static const char *const single[] = {"etcd_server_has_leader", WAL_SYNC "_count",
                                         "etcd_mvcc_db_total_size_in_bytes"};
    const struct slice page = text;
    struct reading r = {.p = p, .m = m, .taken = {.mem = p->mem}};
    for (size_t line = 1; text.len > 0; line++) {
        if (!read_line(&r, text_trim(text_line(&text)))) {
            buf_printf(why, "%s:%zu: this metric is cut, wrapped or has no number", path, line);
            return ERR_USAGE;
        }
    }
    for (size_t i = 0; i < COUNT(single); i++) {
        if (find(&r, single[i], find(&r, single[i], NULL)) != NULL) {
            buf_printf(why, "%s: it has %s twice; give one file for each member", path, single[i]);
            return ERR_USAGE;
        }
    }
    uint64_t id = own_id(&r);
    const struct profile_member *named = profile_member_by_id(p, id);
    if (m != NULL && named != NULL && named != m && !may_be_twins(p, page)) {
        buf_printf(why, "%s: these are the metrics of %s; save those of %s", path, named->name,
                   m->name);
        return ERR_USAGE;
    }
    r.m = m != NULL ? m : find_owner(&r, path, id);
    if (r.m == NULL) {
        buf_printf(why, "%s: its member %llx is not a voter of the cluster in the other files",
                   path, (unsigned long long)id);
        return ERR_USAGE;
    }
    member_note_id(r.m, id);
    struct slice version = label(find(&r, "etcd_server_version", NULL), "server_version");
    if (version.len > 0) {
        r.m->version = text_copy_slice(p->mem, version);
        buf_printf(&r.taken, "; etcd %.20s", r.m->version);
    }
    take_peers(&r);
    take_disk(&r);
    take_rates(&r);
    take_counters(&r);
    if (r.taken.len == 0) {
        buf_printf(why, "%s: %s; save the page /metrics of a member of etcd 3", path,
                   find(&r, "apiserver_request_total", NULL) != NULL
                       ? "these are the metrics of an API server"
                       : "it has no etcd metrics for RTT, fsync latency or database size");
        return ERR_USAGE;
    }
    if (!r.m->metrics.present) {
        p->metrics_count++;
    }
    r.m->metrics.present = true;
    profile_note(p, path, "%s", buf_cstr(&r.taken) + strlen("; "));
    return 0;
}
