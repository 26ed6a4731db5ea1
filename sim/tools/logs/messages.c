/* The messages of etcd 3.2 to 3.7 that become events. Each is recognised only by its first words,
 * because a client's key can appear further on in a line. */
#include "base/text.h"
#include "impl.h"

/* Warnings that repeat within this time are one event. */
#define REPETITION_NS MIN_NS
#define LOOK_BACK     64
#define DATA_DIR_MAX  256

/* The lines of a start come in this order, and a log may have only the later ones. */
enum start_stage {
    STAGE_NONE,
    STAGE_FLAGS,
    STAGE_VERSION,
    STAGE_MEMBER,
    STAGE_RAFT
};

struct taking {
    struct log_reader *r;
    struct log_source *s;
    struct slice rest; /* after the first words */
    int detail;        /* from the row */
};

static uint64_t number_after(struct slice text, const char *label)
{
    uint64_t number = 0;
    return slice_to_u64(log_value(text, LOG_LABELS(label), LOG_DIGITS), &number) == 0 ? number : 0;
}

static uint64_t id_of(struct slice digits)
{
    uint64_t id = 0;
    return slice_hex_to_u64(digits, &id) == 0 ? id : 0;
}

static size_t member_after(const struct taking *t, const char *const *labels)
{
    return reader_member(t->r, id_of(log_value(t->rest, labels, LOG_HEX_DIGITS)));
}

/* The text format has the ID after the first words, and JSON has it in a field. */
static size_t named_peer(const struct taking *t)
{
    size_t peer = member_after(t, LOG_LABELS("peer-id\"", "\"remote-member-id\"", ") of member "));
    struct slice digits = line_front(text_trim(t->rest), LOG_HEX_DIGITS);
    return peer != LOG_NOBODY ? peer : reader_member(t->r, id_of(digits));
}

/* Returns the last event of the source that is of this kind or one of the `others`, given as bits;
 * NULL: there is no recent one of this kind and peer. */
static struct log_event *last_event(const struct taking *t, enum event_kind kind, size_t peer,
                                    uint64_t others)
{
    for (size_t i = t->r->events.count; i-- > 0 && i + LOOK_BACK > t->r->events.count;) {
        struct log_event *e = &t->r->events.items[i];
        if (&t->r->sources[e->source] != t->s) {
            continue;
        }
        if (e->kind == kind && e->peer == peer) {
            return e;
        }
        if ((others >> e->kind & 1) != 0 || e->kind == EVENT_START) {
            break;
        }
    }
    return NULL;
}

/* Extends the last such event, or adds one. */
static struct log_event *repeat(const struct taking *t, enum event_kind kind, size_t peer,
                                int64_t within_ns, uint64_t others)
{
    struct log_event *e = last_event(t, kind, peer, others);
    if (e == NULL || e->until_ns + within_ns < t->s->last_ns) {
        return reader_add(t->r, t->s, kind, peer);
    }
    e->until_ns = t->s->last_ns;
    return e;
}

static void take_plain(const struct taking *t)
{
    reader_add(t->r, t->s, (enum event_kind)t->detail, LOG_NOBODY)->term =
        number_after(t->rest, "term");
}

static void take_exit(const struct taking *t)
{
    if (t->detail == EXIT_BY_SIGNAL) {
        errors_note_signal(t->s);
    }
    if (t->s->phase < LOG_STOPPING) {
        reader_add(t->r, t->s, EVENT_EXIT, LOG_NOBODY)->value = (uint64_t)t->detail;
        t->s->phase = t->detail == EXIT_BY_ERROR ? LOG_FAILED : LOG_STOPPING;
    }
    t->s->start_stage = STAGE_NONE;
}

static void take_name(const struct taking *t, struct slice name)
{
    if (name.len > 0 && !slice_eq_str(name, t->s->name != NULL ? t->s->name : "")) {
        mem_free(t->r->mem, t->s->name);
        t->s->name = text_copy_slice(t->r->mem, name);
    }
}

/* Replaces *url by the first one in the text, if that has one. */
static void take_url(const struct taking *t, struct slice text, char **url)
{
    ptrdiff_t at = line_find(text, "http");
    struct slice found =
        line_front(slice_from(text, at >= 0 ? (size_t)at : text.len), LOG_NAME_CHARACTERS ":/");
    if (has(found, "://") && found.ptr[found.len - 1] != '/') {
        mem_free(t->r->mem, *url);
        *url = text_copy_slice(t->r->mem, found);
    }
}

/* Lives keep pointers to earlier paths, so a path is copied only if it changes. */
static void take_data_dir(const struct taking *t, struct slice path)
{
    while (path.len > 1 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    bool is_plain = path.len > 0 && path.len <= DATA_DIR_MAX;
    for (size_t i = 0; i < path.len; i++) {
        is_plain &= path.ptr[i] >= ' ' && path.ptr[i] != 0x7f;
    }
    if (!is_plain) {
        t->s->data_dir = NULL;
    } else if (t->s->data_dir == NULL || !slice_eq_str(path, t->s->data_dir)) {
        t->s->data_dir = text_copy_slice(t->r->mem, path);
    }
}

static void take_text_data_dir(const struct taking *t)
{
    take_data_dir(t, text_trim(t->rest));
}

static void take_json_data_dir(const struct taking *t)
{
    static const char key[] = "\"data-dir\":";
    ptrdiff_t at = line_find(t->rest, key);
    if (at >= 0) {
        struct slice rest = slice_from(t->rest, (size_t)at + strlen(key));
        (void)slice_cut(&rest, '"');
        struct slice path = slice_cut(&rest, '"');
        take_data_dir(t, rest.len > 0 ? path : (struct slice){0}); /* the line may be cut */
    }
}

static void take_settings(const struct taking *t)
{
    ptrdiff_t urls = line_find(t->rest, "\"initial-advertise-peer-urls\":[\"");
    take_url(t, slice_from(t->rest, urls >= 0 ? (size_t)urls : t->rest.len), &t->s->peer_url);
    int64_t ns = line_duration(t->rest, LOG_LABELS("\"election-timeout\""));
    t->r->election_ns = ns > 0 ? MIN(ns, MIN_NS) : t->r->election_ns;
    take_name(t, log_value(t->rest, LOG_LABELS("\"name\""), LOG_NAME_CHARACTERS));
    take_json_data_dir(t);
}

static void take_text_name(const struct taking *t)
{
    take_name(t, line_front(t->rest, LOG_NAME_CHARACTERS));
}

static void take_text_timeout(const struct taking *t)
{
    int64_t ns = line_duration(t->rest, LOG_LABELS("="));
    t->r->election_ns = ns > 0 ? MIN(ns, MIN_NS) : t->r->election_ns;
}

static void count_start(const struct log_reader *r, struct log_source *s)
{
    if (s->loop.count == 0 || s->last_ns > s->loop.last_ns + LOG_LOOP_NS) {
        s->loop = (struct log_tally){.first_ns = s->last_ns};
        s->loop_stops = 0;
    } else if (s->phase == LOG_STOPPING && !s->is_unready && s->signal_ns >= s->start_ns) {
        s->loop_stops++;
    }
    s->loop_failures = s->loop.count > 0 && s->is_unready ? s->loop_failures + 1 : 0;
    s->loop.count++;
    s->loop.last_ns = s->last_ns;
    s->loop.line = r->file.record_line;
}

/* The event has the last line of the process before in `until_ns`. The lines of the last moment may
 * already be warnings of the new one. */
static void take_start(const struct taking *t)
{
    struct log_source *s = t->s;
    bool continues =
        s->start_stage != STAGE_NONE &&
        (t->detail > s->start_stage || (t->detail == STAGE_FLAGS && s->start_stage == STAGE_FLAGS));
    if (!continues) {
        reader_add(t->r, s, EVENT_START, LOG_NOBODY)->until_ns = s->before_burst_ns;
        s->starts++;
        count_start(t->r, s);
        s->phase = LOG_STARTING;
        s->start_ns = s->last_ns;
        s->is_unready = true;
        s->leaderless_line = 0;
        s->loaded = (struct log_configuration){0};
        s->knows_voters = s->is_in_trace = false;
        s->links.count = 0;
    }
    s->start_stage = t->detail;
    if (t->detail == STAGE_VERSION) {
        take_settings(t);
    }
}

bool source_is_unidentified(const struct log_source *s)
{
    return s->start_stage == STAGE_FLAGS || s->start_stage == STAGE_VERSION;
}

static uint64_t named_cluster(const struct taking *t)
{
    return id_of(log_value(t->rest, LOG_LABELS("\"cluster-id\"", " in cluster ", " to cluster "),
                           LOG_HEX_DIGITS));
}

static void take_restart(const struct taking *t)
{
    take_start(t);
    lives_note_start(t->r, t->s, ORIGIN_UNKNOWN, named_cluster(t));
}

static void take_forced_start(const struct taking *t)
{
    take_start(t);
    lives_note_start(t->r, t->s, ORIGIN_FORCED, named_cluster(t));
}

static void take_revision(const struct taking *t)
{
    lives_note_revision(t->r, t->s, number_after(t->rest, "current-rev"));
}

static void take_work(const struct taking *t)
{
    if (t->s->phase == LOG_RUNNING) {
        lives_note_service(t->r, t->s, 0);
    }
}

static void take_compaction(const struct taking *t)
{
    struct slice digits = log_value(t->rest, LOG_LABELS("compact-revision\"", " at "), LOG_DIGITS);
    uint64_t revision = 0;
    take_work(t);
    if (slice_to_u64(digits, &revision) == 0) {
        lives_note_compaction(t->r, t->s, revision);
    }
}

static void take_loaded_compaction(const struct taking *t)
{
    struct slice digits = log_value(t->rest, LOG_LABELS("compact-revision\"", "to "), LOG_DIGITS);
    uint64_t revision = 0;
    if (slice_to_u64(digits, &revision) == 0) {
        lives_note_loaded_compaction(t->r, t->s, revision);
    }
}

static void take_first_start(const struct taking *t)
{
    take_start(t);
    lives_note_start(t->r, t->s, ORIGIN_JOINED, named_cluster(t));
    t->s->empty_start_ns = t->s->last_ns;
    struct log_event *start = last_event(t, EVENT_START, LOG_NOBODY, 0);
    if (start != NULL) {
        start->value = 1;
    }
}

static void take_ready(const struct taking *t)
{
    errors_note_ready(t->s);
    lives_note_service(t->r, t->s, named_cluster(t));
    t->s->is_unready = false;
    t->s->leaderless_line = 0;
    if (t->s->phase == LOG_STARTING && t->s->loaded.voters != t->s->served.voters) {
        t->s->served = t->s->loaded;
    }
    t->s->phase = t->s->phase == LOG_STARTING ? LOG_RUNNING : t->s->phase;
    t->s->start_stage = STAGE_NONE;
    take_name(t, log_value(t->rest, LOG_LABELS("{Name"), LOG_NAME_CHARACTERS));
}

/* A starting member applies its old configurations again. Only the last of them counts. */
static void set_voters(const struct taking *t, uint64_t voters, uint64_t learners)
{
    t->s->promoted = t->s->knows_voters ? voters & ~t->s->loaded.voters : 0;
    t->s->loaded =
        (struct log_configuration){voters, learners, t->s->last_ns, t->s->phase != LOG_STARTING};
    t->s->knows_voters = true;
    lives_note_voters(t->r, t->s, voters);
    if (t->s->phase == LOG_STARTING) {
        repeat(t, EVENT_REPLAYED_VOTERS, LOG_NOBODY, REPETITION_NS, 0)->value = voters;
    } else {
        reader_add(t->r, t->s, EVENT_VOTERS, LOG_NOBODY)->value = voters;
        t->s->served = t->s->loaded;
    }
}

/* The IDs of a configuration are decimal, and hexadecimal since 3.7. */
static uint64_t configured_id(const struct log_reader *r, struct slice word)
{
    uint64_t id = id_of(word);
    for (size_t i = 0; i < r->id_count && id != 0; i++) {
        if (r->ids[i] == id) {
            return id;
        }
    }
    uint64_t decimal = 0;
    return slice_to_u64(word, &decimal) == 0 ? decimal : id;
}

/* Removes the IDs and their closing parenthesis from the front of *rest. */
static uint64_t take_ids(const struct taking *t, struct slice *rest)
{
    uint64_t set = 0;
    for (struct slice list = slice_cut(rest, ')'); list.len > 0;) {
        set |= member_bit(reader_member(t->r, configured_id(t->r, text_word(&list))));
    }
    return set;
}

static void take_configuration(const struct taking *t)
{
    struct slice rest = t->rest;
    uint64_t voters = take_ids(t, &rest);
    t->s->logs_configurations = true;
    if (slice_find(t->rest, ')') >= 0) {
        set_voters(t, voters, skip(&rest, " learners=(") ? take_ids(t, &rest) : 0);
    } else {
        t->s->loaded = t->s->served = (struct log_configuration){0}; /* the line is cut */
    }
}

static void take_new_raft(const struct taking *t)
{
    struct slice rest = t->rest;
    uint64_t voters = 0;
    take_start(t);
    if (has(rest, "lastterm: ")) {
        lives_note_raft(t->r, t->s,
                        (struct raft_start){.term = number_after(rest, " term"),
                                            .commit_index = number_after(rest, "commit"),
                                            .applied = number_after(rest, "applied"),
                                            .last_index = number_after(rest, "lastindex"),
                                            .last_term = number_after(rest, "lastterm")});
    }
    (void)slice_cut(&rest, ':');
    (void)slice_cut(&rest, '[');
    for (struct slice list = slice_cut(&rest, ']'); list.len > 0;) {
        voters |= member_bit(reader_member(t->r, id_of(text_trim(slice_cut(&list, ',')))));
    }
    if (rest.len > 0) {
        set_voters(t, voters, t->s->loaded.learners);
    }
}

static void take_change(const struct taking *t)
{
    struct log_source *s = t->s;
    size_t peer = named_peer(t);
    if (t->detail == EVENT_PROMOTED && peer == LOG_NOBODY && s->promoted != 0) {
        peer = (size_t)__builtin_ctzll(s->promoted); /* JSON does not name it */
    }
    if (s->knows_voters && !s->logs_configurations && t->detail != EVENT_UPDATED) {
        set_voters(t,
                   t->detail == EVENT_ADDED ? s->loaded.voters | member_bit(peer)
                                            : s->loaded.voters & ~member_bit(peer),
                   0);
    }
    if (peer != LOG_NOBODY) {
        take_url(t, t->rest, &t->r->peer_urls[peer]);
    }
    if (t->detail == EVENT_REMOVED && peer != LOG_NOBODY) {
        errors_note_peer(t->r, s, t->r->ids[peer], PEER_BACK);
    }
    if (s->phase != LOG_STARTING && line_find(t->rest, " from store") < 0) {
        (void)reader_add(t->r, s, (enum event_kind)t->detail, peer);
    }
}

static void take_lack_of_leader(const struct taking *t)
{
    t->s->leaderless_line = t->r->file.record_line;
}

static void take_office(const struct taking *t)
{
    take_plain(t);
    t->s->leaderless_line = 0;
}

static void take_campaign(const struct taking *t)
{
    take_lack_of_leader(t);
    int64_t election_ns = t->r->election_ns > 0 ? t->r->election_ns : DEFAULT_ELECTION_NS;
    uint64_t roles = (UINT64_C(1) << EVENT_ROLES_END) - 1;
    repeat(t, EVENT_CAMPAIGN, LOG_NOBODY, 3 * election_ns, roles)->term =
        number_after(t->rest, "term");
}

static void note_leader(const struct taking *t, const struct log_event *e)
{
    bool is_known = e->kind == EVENT_FOLLOWS && e->peer != LOG_NOBODY;
    t->s->leaderless_line = e->kind == EVENT_LOSES ? t->r->file.record_line : 0;
    lives_note_leader(t->r, t->s, is_known ? t->r->ids[e->peer] : 0, e->term);
}

static void take_leader(const struct taking *t)
{
    struct log_event *e = reader_add(t->r, t->s, (enum event_kind)t->detail, named_peer(t));
    e->term = number_after(t->rest, "at term");
    e->value = LOG_NOBODY;
    note_leader(t, e);
}

static void take_other_leader(const struct taking *t)
{
    struct log_event *e =
        reader_add(t->r, t->s, EVENT_FOLLOWS, member_after(t, LOG_LABELS(" to ")));
    e->term = number_after(t->rest, "at term");
    e->value = named_peer(t);
    note_leader(t, e);
}

/* Raft's lines about votes and transfers begin with the state of the member in brackets. */
static void take_bracketed(const struct taking *t)
{
    size_t voted = member_after(t, LOG_LABELS("] cast MsgVote for "));
    if (voted != LOG_NOBODY || has(t->rest, "Vote request to ")) {
        take_lack_of_leader(t);
    }
    if (voted != LOG_NOBODY) {
        reader_add(t->r, t->s, EVENT_VOTE, voted)->term = number_after(t->rest, "] at term");
    } else if (line_find(t->rest, "] starts to transfer leadership") >= 0 ||
               line_find(t->rest, "] received MsgTimeoutNow") >= 0) {
        (void)reader_add(t->r, t->s, EVENT_TRANSFER, LOG_NOBODY);
    } else {
        (void)member_after(t, LOG_LABELS("Vote request to ")); /* this shows a voter */
    }
}

static void take_vote_seen(const struct taking *t)
{
    size_t voter = named_peer(t);
    if (voter != LOG_NOBODY && t->r->ids[voter] != t->s->id) {
        reader_add(t->r, t->s, EVENT_VOTE_SEEN, voter)->term = number_after(t->rest, "at term");
    }
}

/* A leader that is late by less has kept its followers, or they have logged that it has not. */
static void take_late_heartbeat(const struct taking *t)
{
    int64_t election_ns = t->r->election_ns > 0 ? t->r->election_ns : DEFAULT_ELECTION_NS;
    int64_t ns = line_duration(t->rest, LOG_LABELS("\"exceeded-duration\"", " timeout for "));
    if (ns > election_ns + election_ns / 2 && t->s->last_ns > ns) {
        reader_add(t->r, t->s, EVENT_STALL, LOG_NOBODY)->ns -= ns;
        (void)reader_add(t->r, t->s, EVENT_STALL_END, LOG_NOBODY);
    }
}

static void take_alarm(const struct taking *t)
{
    bool is_raised = t->detail == EVENT_ALARM;
    bool no_space = line_find(t->rest, "NOSPACE") >= 0;
    if ((no_space || line_find(t->rest, "CORRUPT") >= 0) &&
        (!is_raised || line_find(t->rest, "raised") >= 0)) {
        reader_add(t->r, t->s, (enum event_kind)t->detail, LOG_NOBODY)->value =
            no_space ? FACT_NO_SPACE : FACT_CORRUPT;
        if (!is_raised) {
            errors_note_disarm(t->s, no_space ? SIGN_QUOTA : SIGN_CORRUPT_ALARM);
        }
    }
}

static void take_slow_fsync(const struct taking *t)
{
    int64_t ns = line_duration(t->rest, LOG_LABELS("\"took\"", " of "));
    struct log_event *e = repeat(t, EVENT_SLOW_FSYNC, LOG_NOBODY, REPETITION_NS, 0);
    e->term++;
    e->value = MAX(e->value, (uint64_t)ns);
}

static void take_peer_state(const struct taking *t)
{
    bool is_lost = line_find(t->rest, "became inactive") >= 0;
    bool is_back = line_find(t->rest, "became active") >= 0;
    if ((is_lost || is_back) && t->s->phase < LOG_STOPPING) {
        size_t peer = named_peer(t);
        (void)reader_add(t->r, t->s, is_lost ? EVENT_PEER_LOST : EVENT_PEER_BACK, peer);
        t->r->connected |= is_back ? member_bit(peer) : 0;
        if (peer != LOG_NOBODY) {
            errors_note_peer(t->r, t->s, t->r->ids[peer], is_lost ? PEER_LOST : PEER_BACK);
        }
    }
}

static void take_stream(const struct taking *t)
{
    size_t peer = named_peer(t);
    t->r->connected |= member_bit(peer);
    if (peer != LOG_NOBODY) {
        errors_note_peer(t->r, t->s, t->r->ids[peer], PEER_STREAM_OPENED);
    }
}

static void take_missing_peer(const struct taking *t)
{
    if (t->s->phase < LOG_STOPPING) {
        (void)repeat(t, EVENT_PEER_MISSING, named_peer(t), REPETITION_NS,
                     UINT64_C(1) << EVENT_PEER_BACK);
    }
}

static void take_drift(const struct taking *t)
{
    int64_t ns = line_duration(t->rest, LOG_LABELS("\"clock-drift\"", "too high ["));
    struct log_event *e = repeat(t, EVENT_CLOCK_DRIFT, named_peer(t), REPETITION_NS, 0);
    e->value = MAX(e->value, (uint64_t)ns);
}

struct row {
    const char *words;
    void (*take)(const struct taking *t);
    int detail;
};

/* These follow the member's own ID. */
static const struct row raft_rows[] = {
    {"became follower", take_plain, EVENT_NEW_TERM},
    {"became candidate", take_campaign, 0},
    {"became pre-candidate", take_campaign, 0},
    {"became leader", take_office, EVENT_LEADS},
    {"is starting a new election", take_lack_of_leader, 0},
    {"no leader at term", take_lack_of_leader, 0},
    {"elected leader ", take_leader, EVENT_FOLLOWS},
    {"lost leader ", take_leader, EVENT_LOSES},
    {"changed leader from ", take_other_leader, 0},
    {"switched to configuration voters=(", take_configuration, 0},
    {"received MsgVoteResp from ", take_vote_seen, 0},
    {"[", take_bracketed, 0},
    {NULL, NULL, 0}};

static const struct row rows[] = {
    {"recognized and used environment variable", take_start, STAGE_FLAGS},
    {"recognized environment variable", take_start, STAGE_FLAGS},
    {"Running: ", take_start, STAGE_FLAGS},
    {"Loading server configuration", take_start, STAGE_FLAGS},
    {"loaded server configuration", take_start, STAGE_FLAGS},
    {"etcd Version: ", take_start, STAGE_VERSION},
    {"starting an etcd server", take_start, STAGE_VERSION},
    {"restarting local member", take_restart, STAGE_MEMBER},
    {"restarting member ", take_restart, STAGE_MEMBER},
    {"forcing restart ", take_forced_start, STAGE_MEMBER},
    {"starting local member", take_first_start, STAGE_MEMBER},
    {"starting member ", take_first_start, STAGE_MEMBER},
    {"newRaft ", take_new_raft, STAGE_RAFT},
    {"kvstore restored", take_revision, 0},
    {"restore compact ", take_loaded_compaction, 0},
    {"restored last compact revision", take_loaded_compaction, 0},
    {"compact tree index", take_work, 0},
    {"finished scheduled compaction", take_compaction, 0},
    {"saved snapshot", take_work, 0},
    {"apply request took too long", take_work, 0},
    {"name = ", take_text_name, 0},
    {"data dir = ", take_text_data_dir, 0},
    {"election ", take_text_timeout, 0},
    {"published ", take_ready, 0},
    {"ready to serve client requests", take_ready, 0},
    {"received signal; shutting down", take_exit, EXIT_BY_SIGNAL},
    {"received terminated signal", take_exit, EXIT_BY_SIGNAL},
    {"received interrupt signal", take_exit, EXIT_BY_SIGNAL},
    {"added member", take_change, EVENT_ADDED},
    {"removed member", take_change, EVENT_REMOVED},
    {"promote member", take_change, EVENT_PROMOTED},
    {"updated member", take_change, EVENT_UPDATED},
    {"alarm disarmed", take_alarm, EVENT_DISARM},
    {"alarm ", take_alarm, EVENT_ALARM},
    {"slow fdatasync", take_slow_fsync, 0},
    {"sync duration", take_slow_fsync, 0},
    {"leader failed to send out heartbeat on time", take_late_heartbeat, 0},
    {"failed to send out heartbeat on time", take_late_heartbeat, 0},
    {"peer ", take_peer_state, 0},
    {"established TCP streaming connection with remote peer", take_stream, 0},
    {"established a TCP streaming connection with peer ", take_stream, 0},
    {"health check for peer ", take_missing_peer, 0},
    {"prober detected unhealthy status", take_missing_peer, 0},
    {"failed to reach the peer", take_missing_peer, 0},
    {"prober found high clock drift", take_drift, 0},
    {"the clock difference against peer ", take_drift, 0},
    {NULL, NULL, 0}};

/* Removes the member's own ID from the front of a message of Raft. Returns 0 for other messages. */
static uint64_t take_raft_id(struct slice *message)
{
    struct slice rest = *message;
    (void)skip(&rest, "raft.node: ");
    struct slice digits = line_front(rest, LOG_HEX_DIGITS);
    rest = slice_from(rest, digits.len);
    if (digits.len == 0 || !skip(&rest, " ")) {
        return 0;
    }
    for (const struct row *row = raft_rows; row->words != NULL; row++) {
        if (slice_starts_with(rest, row->words)) {
            *message = rest;
            return id_of(digits);
        }
    }
    return 0;
}

uint64_t message_author(const struct parsed_line *line)
{
    struct slice rest = line->message;
    if (skip(&rest, "restarting member ") || skip(&rest, "starting member ") ||
        skip(&rest, "forcing restart of member ") || skip(&rest, "newRaft ")) {
        return id_of(line_front(rest, LOG_HEX_DIGITS));
    }
    uint64_t id = take_raft_id(&rest);
    /* A quote within a value has a backslash before it. */
    return id != 0 ? id
                   : id_of(log_value(rest, LOG_LABELS("\"local-member-id\":"), LOG_HEX_DIGITS));
}

bool message_take(struct log_reader *r, struct log_source *s, const struct parsed_line *line)
{
    struct taking t = {.r = r, .s = s, .rest = line->message};
    if (line->is_of_system && skip(&t.rest, "Suppressed ")) {
        (void)reader_add(r, s, EVENT_SUPPRESSED, LOG_NOBODY);
        r->file.unread.lines[UNREAD_SUPPRESSED] +=
            MIN(number_after(line->message, "Suppressed"), UINT32_MAX);
    }
    if (line->is_of_host && (has(t.rest, "data store connection OK") ||
                             has(t.rest, "is now running") || has(t.rest, " is up and running"))) {
        errors_note_host_ready(s);
    }
    /* The next process may exit before it logs a start. */
    if (s->phase == LOG_STOPPING && line_reports_started_unit(line)) {
        t.detail = STAGE_FLAGS;
        take_start(&t);
    }
    bool has_failed =
        line_reports_failed_unit(line) || (line->is_of_host && line->level == LEVEL_FATAL);
    if (has_failed && s->phase < LOG_STOPPING) {
        t.detail = EXIT_BY_ERROR;
        take_exit(&t);
        s->alive_ns = s->last_ns;
    }
    if (line->is_of_system || line->is_of_host) {
        return false;
    }
    for (const struct row *row = take_raft_id(&t.rest) != 0 ? raft_rows : rows; row->words != NULL;
         row++) {
        if (skip(&t.rest, row->words)) {
            t.detail = row->detail;
            row->take(&t);
            return true;
        }
    }
    if (line->level == LEVEL_FATAL) {
        t.detail = EXIT_BY_ERROR;
        take_exit(&t);
    }
    return false;
}
