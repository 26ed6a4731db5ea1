/* Where the data of each member comes from, as its logs show. */
#include "base/text.h"
#include "impl.h"

/* Times of two members that are closer than this do not show what came first. */
#define SKEW_NS MIN_NS

struct placed_life {
    const struct log_source *source; /* NULL: there is no such life */
    const struct log_life *life;
};

/* Another member ID begins a new source, even within the log of one machine. */
bool origin_is_same_machine(const struct profile *p, const struct profile_member *m, size_t index)
{
    const struct log_source *s = &p->logs->sources[index];
    const struct log_source *own = m->log.source;
    bool has_other_name = s->name != NULL && own->name != NULL && strcmp(s->name, own->name) != 0;
    bool precedes = s->path == own->path && strcmp(s->label, own->label) == 0 &&
                    s->last_ns <= own->first_ns && (!has_other_name || *s->label != '\0');
    return (m->log.sources >> index & 1) != 0 || precedes;
}

static bool is_before(struct placed_life a, struct placed_life b)
{
    return a.source == b.source
               ? a.life < b.life
               : a.life->from_ns != LOG_NO_TIME && a.life->from_ns < b.life->from_ns;
}

/* Returns the member's last life before `next`, or the last of all if that has no source. */
static struct placed_life life_before(const struct profile *p, const struct profile_member *m,
                                      struct placed_life next)
{
    struct placed_life last = {0};
    for (size_t i = 0; i < p->logs->source_count; i++) {
        const struct log_source *s = &p->logs->sources[i];
        for (size_t k = 0; k < s->lives.count && origin_is_same_machine(p, m, i); k++) {
            const struct placed_life one = {s, &s->lives.items[k]};
            if ((next.source == NULL || is_before(one, next)) &&
                (last.source == NULL || is_before(last, one))) {
                last = one;
            }
        }
    }
    return last;
}

static bool ids_differ(uint64_t a, uint64_t b)
{
    return a != 0 && b != 0 && a != b;
}

/* A further file of a member begins in the middle of a life. */
static bool continues(struct placed_life one, struct placed_life before)
{
    return before.source != NULL && one.life->origin == ORIGIN_UNKNOWN &&
           !ids_differ(one.life->cluster_id, before.life->cluster_id) &&
           !ids_differ(one.source->id, before.source->id);
}

/* A member that is replaced gets a new ID, and joins. */
static bool is_loss(struct placed_life one, struct placed_life earlier)
{
    switch (one.life->origin) {
    case ORIGIN_OLDER: return true;
    case ORIGIN_FOUNDED: return earlier.source != NULL;
    case ORIGIN_JOINED:
        return earlier.source != NULL && earlier.source->id == one.source->id &&
               one.source->id != 0;
    default: return false;
    }
}

/* Returns how far `one` began below what `before` had shown by then. Files can overlap. etcd 3.4
 * logs no revision at its start, so its compactions are compared. */
static struct revision_drop drop_between(struct placed_life one, struct placed_life before)
{
    const struct log_life *life = one.life;
    struct revision_drop drop = {0};
    int64_t shown_ns = 0;
    if (life->start_revision > 0) {
        drop = (struct revision_drop){before.life->revision, life->start_revision, false};
        shown_ns = before.life->revision_ns;
    } else if (life->first_compaction > 0 ||
               (life->origin == ORIGIN_RESTORED && life->has_served)) {
        drop = (struct revision_drop){before.life->compaction, life->first_compaction, true};
        shown_ns = before.life->compaction_ns;
    }
    bool is_in_order = one.source == before.source || shown_ns <= life->from_ns;
    return drop.to < drop.from && is_in_order ? drop : (struct revision_drop){0};
}

static const struct log_life *joined_life(const struct profile *p, const struct log_life *first,
                                          const struct log_life *later)
{
    struct log_life *whole = mem_alloc(p->mem, sizeof(*whole));
    *whole = *first;
    whole->served_ns = whole->has_served ? whole->served_ns : later->served_ns;
    whole->has_served |= later->has_served;
    whole->had_entries |= later->had_entries;
    whole->cluster_id = later->cluster_id != 0 ? later->cluster_id : whole->cluster_id;
    whole->leader_id = later->leader_id;
    if (later->revision > whole->revision) {
        whole->revision = later->revision;
        whole->revision_ns = later->revision_ns;
    }
    if (later->compaction > whole->compaction) {
        whole->compaction = later->compaction;
        whole->compaction_ns = later->compaction_ns;
    }
    if (first->compaction == 0 && first->origin != ORIGIN_RESTORED) {
        whole->first_compaction = later->first_compaction;
    }
    log_life_note_data_dir(whole, later->earlier_data_dir);
    log_life_note_data_dir(whole, later->data_dir);
    return whole;
}

/* Returns the member's lives, the last one first. Clocks that step back can make their order a
 * circle, which the limit ends. */
static size_t lives_of(const struct profile *p, const struct profile_member *m,
                       struct placed_life *lives, size_t max)
{
    size_t count = 0;
    struct placed_life one = life_before(p, m, (struct placed_life){0});
    for (size_t i = 0; i < max && one.source != NULL; i++) {
        if (count == 0 || !continues(lives[count - 1], one)) {
            lives[count++] = one;
        } else if (drop_between(lives[count - 1], one).from > 0) {
            struct log_life *older = mem_alloc(p->mem, sizeof(*older));
            *older = *lives[count - 1].life;
            older->origin = ORIGIN_OLDER;
            lives[count - 1].life = older;
            lives[count++] = one;
        } else {
            lives[count - 1] =
                (struct placed_life){one.source, joined_life(p, one.life, lives[count - 1].life)};
        }
        one = life_before(p, m, one);
    }
    return count;
}

static struct placed_life first_with_data(const struct placed_life *lives, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (lives[i].life->has_served || lives[i].life->had_entries) {
            return lives[i];
        }
    }
    return (struct placed_life){0};
}

/* A start without data has revision 1 until it catches up, and is_loss decides about it. But the
 * leader must have reached what each earlier life has logged. */
static struct revision_drop find_drop(const struct profile *p, const struct placed_life *lives,
                                      size_t count)
{
    struct revision_drop drop = {0};
    for (size_t i = 0; i < count && drop.from == 0; i++) {
        for (size_t k = i + 1; k < count && !log_origin_is_empty(lives[i].life->origin); k++) {
            const struct revision_drop one = drop_between(lives[i], lives[k]);
            drop = one.from > drop.from ? one : drop;
        }
    }
    uint64_t now = p->leader_known ? p->members[p->leader].revision : 0;
    for (size_t k = 1; k < count && now > 0; k++) {
        bool is_after_status = p->collected_ns > 0 && lives[k].life->revision_ns > p->collected_ns;
        uint64_t known = drop.is_of_compaction ? 0 : drop.from;
        if (lives[k].life->revision > MAX(now, known) && !is_after_status) {
            drop = (struct revision_drop){lives[k].life->revision, now, false};
        }
    }
    return drop;
}

static const char *find_earlier_data_dir(const char *present, const struct placed_life *lives,
                                         size_t count)
{
    for (size_t i = 0; i < 2 * count && present != NULL; i++) {
        const struct log_life *life = lives[i / 2].life;
        const char *path = i % 2 == 0 ? life->data_dir : life->earlier_data_dir;
        if (path != NULL && strcmp(path, present) != 0) {
            return path;
        }
    }
    return NULL;
}

static void find_origin(const struct profile *p, struct profile_member *m)
{
    struct placed_life lives[2 * LOG_SOURCES_MAX];
    size_t count = lives_of(p, m, lives, COUNT(lives));
    if (count == 0) {
        return;
    }
    m->origin = (struct member_origin){
        .life = lives[0].life,
        .path = lives[0].source->path,
        .earlier = first_with_data(lives + 1, count - 1).life,
        .drop = find_drop(p, lives, count),
        .earlier_data_dir = find_earlier_data_dir(m->log.source->data_dir, lives, count)};
    /* --force-new-cluster keeps the data that the member has, and so also its lack. */
    size_t at = 0;
    while (at + 1 < count && lives[at].life->origin == ORIGIN_FORCED) {
        at++;
    }
    if (is_loss(lives[at], first_with_data(lives + at + 1, count - at - 1))) {
        m->origin.loss = lives[at].life;
        m->origin.loss_path = lives[at].source->path;
    }
}

static bool has_exact_times(const struct profile_member *m)
{
    return m->origin.life != NULL && m->log.source != NULL &&
           m->log.source->clock == LOG_CLOCK_EXACT;
}

/* The log of a container begins with its start. Another log may still show that the cluster served
 * before a quorum of its founders began with nothing. */
static void find_late_founders(struct profile *p, const struct log_life *old)
{
    uint32_t late = 0;
    size_t founders = 0;
    for (size_t i = 0; i < p->total && old != NULL && old->has_served; i++) {
        const struct log_life *life = p->members[i].origin.life;
        if (has_exact_times(&p->members[i]) && life->origin == ORIGIN_FOUNDED &&
            life->from_ns > old->served_ns + SKEW_NS && !p->members[i].never_joined) {
            late |= 1U << i;
            founders = MAX(founders, life->founders);
        }
    }
    for (size_t i = 0; i < p->total && 2 * (size_t)__builtin_popcount(late) > founders; i++) {
        struct member_origin *origin = &p->members[i].origin;
        if ((late >> i & 1) != 0) {
            origin->loss = origin->life;
            origin->loss_path = origin->path;
        }
    }
}

static bool has_clock_skew(const struct profile *p)
{
    ARRAY_EACH (fact, p->history.facts) {
        if (fact->kind == FACT_CLOCK_DRIFT && fact->amount_ns > SKEW_NS) {
            return true;
        }
    }
    return false;
}

void profile_find_origins(struct profile *p)
{
    for (size_t i = 0; i < p->total; i++) {
        if (p->members[i].log.source != NULL) {
            find_origin(p, &p->members[i]);
        }
    }
    for (size_t i = 0; i < p->total; i++) {
        const struct member_origin *origin = &p->members[i].origin;
        if (has_exact_times(&p->members[i])) {
            /* A founder whose clock is behind also seems to have served before the others. */
            if (origin->life->origin == ORIGIN_FOUNDED && has_clock_skew(p)) {
                continue;
            }
            find_late_founders(p, origin->life);
            find_late_founders(p,
                               log_origin_is_empty(origin->life->origin) ? origin->earlier : NULL);
        }
    }
}

bool origin_has_changed_cluster(const struct profile_member *m)
{
    const struct log_life *life = m->origin.life;
    return life != NULL && (ids_differ(life->cluster_id, m->status.cluster_id) ||
                            (life->origin == ORIGIN_UNKNOWN && m->origin.earlier != NULL));
}

const struct log_life *origins_beginning(const struct profile *p)
{
    const struct log_life *first = NULL;
    for (const struct profile_member *m = p->members; m < p->members + p->count; m++) {
        const struct log_life *life = m->origin.life;
        if (life != NULL && life->from_ns != LOG_NO_TIME && m->origin.loss == NULL &&
            (life->origin == ORIGIN_FOUNDED || life->origin == ORIGIN_RESTORED) &&
            (first == NULL || life->from_ns < first->from_ns)) {
            first = life;
        }
    }
    return first;
}

bool origins_overlap(const struct profile *p)
{
    int64_t from_ns = 0;
    int64_t to_ns = INT64_MAX;
    for (size_t i = 0; i < p->count; i++) {
        const struct profile_member *m = &p->members[i];
        if (m->origin.life == NULL || m->origin.life->served_ns == LOG_NO_TIME) {
            return false;
        }
        from_ns = MAX(from_ns, m->origin.life->served_ns);
        to_ns = m->health == HEALTH_UP ? to_ns : MIN(to_ns, m->log.source->alive_ns);
    }
    return from_ns <= to_ns + SEC_NS;
}

static void write_place(const struct log_life *life, const char *path, struct buf *out)
{
    if (life->from_ns != LOG_NO_TIME) {
        buf_add_str(out, " at ");
        log_time_write(life->from_ns, out);
        out->len -= strlen(".000");
    }
    buf_printf(out, " (%s:%llu)", path, (unsigned long long)life->line);
}

static void write_beginning(const struct log_life *life, const char *path, struct buf *out)
{
    static const char *const words[] = {[ORIGIN_UNKNOWN] = "had its data",
                                        [ORIGIN_JOINED] = "started without data",
                                        [ORIGIN_FOUNDED] = "started without data as a founder",
                                        [ORIGIN_RESTORED] = "started from a restore",
                                        [ORIGIN_FORCED] = "started with --force-new-cluster",
                                        [ORIGIN_OLDER] = "started with older data than before"};
    buf_printf(out, " %s", words[life->origin]);
    if (life->origin == ORIGIN_RESTORED && life->first_revision > 0) {
        buf_printf(out, " of revision %llu", (unsigned long long)life->first_revision);
    }
    write_place(life, path, out);
}

static void write_leader(const struct profile *p, const struct profile_member *m, struct buf *out)
{
    bool is_logged = !profile_member_responds(m) && m->origin.life != NULL;
    uint64_t id = is_logged ? m->origin.life->leader_id : m->status.leader_id;
    const char *name = text_printf(p->mem, "%llx", (unsigned long long)id);
    for (size_t i = 0; i < p->total; i++) {
        name = p->members[i].id == id ? p->members[i].name : name;
    }
    if (m->leads || (id != 0 && id == m->id)) {
        buf_add_str(out, is_logged ? "; it last led" : "; it leads");
    } else if (id != 0) {
        buf_printf(out, is_logged ? "; it last followed %s" : "; it follows %s", name);
    } else if (m->lacks_leader) {
        buf_add_str(out, "; it has no leader");
    }
}

static void write_revision(const struct profile_member *m, struct buf *out)
{
    uint64_t logged = m->origin.life != NULL ? m->origin.life->revision : 0;
    uint64_t index = MAX(m->status.index, m->log.commit_index);
    if (m->revision > 0) {
        buf_printf(out, "; revision %llu", (unsigned long long)m->revision);
    } else if (m->disk.revision > 0) {
        buf_printf(out, "; revision %llu without its WAL", (unsigned long long)m->disk.revision);
    } else if (logged > 1) {
        buf_printf(out, "; revision unknown, last logged as %llu", (unsigned long long)logged);
    } else {
        buf_add_str(out, "; revision unknown");
    }
    if (member_revision(m) == 0 && index > 0) {
        buf_printf(out, "; Raft index %llu%s", (unsigned long long)index,
                   m->status.present ? "" : " at its last start");
    }
}

bool origin_is_back_in_directory(const struct profile_member *m)
{
    const struct member_origin *origin = &m->origin;
    return origin->earlier_data_dir != NULL && origin->life != NULL &&
           origin->life->earlier_data_dir != NULL && origin->earlier != NULL &&
           origin->earlier->data_dir != NULL &&
           strcmp(origin->earlier->data_dir, m->log.source->data_dir) == 0;
}

const char *origin_directory_sentence(const struct profile *p, const struct profile_member *m)
{
    if (origin_is_back_in_directory(m)) {
        return text_printf(p->mem,
                           "The data-dir of %s has changed from %s to %s, and back. The writes "
                           "in between went to the second.",
                           m->name, m->log.source->data_dir, m->origin.earlier_data_dir);
    }
    return text_printf(p->mem, "The data-dir of %s has changed from %s to %s.", m->name,
                       m->origin.earlier_data_dir, m->log.source->data_dir);
}

const char *origin_sentence(const struct profile *p, const struct profile_member *m)
{
    const struct member_origin *origin = &m->origin;
    struct buf out = {.mem = p->mem};
    uint64_t cluster_id = member_cluster(m);
    buf_add_str(&out, m->name);
    if (origin->loss != NULL && origin->loss != origin->life) {
        write_beginning(origin->loss, origin->loss_path, &out);
        buf_add_str(&out, " and");
    }
    if (origin->life != NULL && origin->loss == NULL && log_origin_is_empty(origin->life->origin)) {
        buf_printf(&out, " %s its data since it %s", profile_member_responds(m) ? "has had" : "had",
                   origin->life->origin == ORIGIN_FOUNDED ? "founded its cluster" : "joined");
        write_place(origin->life, origin->path, &out);
    } else if (origin->life != NULL) {
        write_beginning(origin->life, origin->path, &out);
    } else {
        buf_add_str(&out, " has no log of a start");
    }
    if (origin->earlier != NULL && ids_differ(origin->earlier->cluster_id, cluster_id)) {
        buf_printf(&out, ", after an earlier life in cluster %llx",
                   (unsigned long long)origin->earlier->cluster_id);
    } else if (origin->earlier != NULL) {
        buf_add_str(&out, ", after an earlier life");
    }
    if (cluster_id != 0) {
        buf_printf(&out, "; cluster %llx", (unsigned long long)cluster_id);
    }
    write_revision(m, &out);
    write_leader(p, m, &out);
    buf_add_str(&out, ".");
    if (origin->drop.from > 0) {
        buf_printf(&out, " Its %srevision went back from %llu to %llu.",
                   origin->drop.is_of_compaction ? "compacted " : "",
                   (unsigned long long)origin->drop.from, (unsigned long long)origin->drop.to);
    }
    if (origin->earlier_data_dir != NULL) {
        buf_printf(&out, " %s", origin_directory_sentence(p, m));
    }
    return buf_cstr(&out);
}
