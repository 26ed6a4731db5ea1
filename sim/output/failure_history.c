/* The part of the failure page that lists what happened before: the calls, steps and events that
 * belong to the topic of the rule, in the order of time. */
#include <stdlib.h>

#include "failure_history.h"

#define ALWAYS_SHOWN 3             /* of each clue that every page has */
#define RIVAL_NS     (100 * MS_NS) /* a shorter time with two leaders is usual */
#define FEW_CALLS    16
#define HEAL         "heal "
#define FEW_PROOFS   4 /* a longer proof is not listed again */
#define ITEM_LINES   3

/* How many of each clue are listed. */
static const uint8_t limits[CLUE_COUNT] = {
    [CLUE_WRITES] = 4,       [CLUE_LOCKS] = 3,       [CLUE_HOLDER] = 4,
    [CLUE_LEASE] = 4,        [CLUE_RENEWALS] = 4,    [CLUE_STREAM] = 5,
    [CLUE_WATCHES] = 2,      [CLUE_ROLES] = 3,       [CLUE_SENT] = 2,
    [CLUE_READER] = 2,       [CLUE_COMPACTIONS] = 2, [CLUE_ALARMS] = 3,
    [CLUE_PERMISSIONS] = 10, [CLUE_MEMBERSHIP] = 6,  [CLUE_MAINTENANCE] = 2,
    [CLUE_WAITING] = 4,      [CLUE_CLIENT] = 6,      [CLUE_TRANSFERS] = 2,
    [CLUE_CHANGES] = 8,      [CLUE_SERVED] = 1,      [CLUE_ANY_CALL] = FEW_CALLS,

    [CLUE_STEPS] = 6,        [CLUE_LEADERS] = 3,     [CLUE_RESTARTS] = 4,
    [CLUE_DAMAGE] = 5,       [CLUE_VOTES] = 10,      [CLUE_LOG] = 8,
    [CLUE_WARNINGS] = 3};

/* Puts the names of members in the place of their IDs. */
static void name_ids(const struct journal *journal, struct slice text, struct buf *out)
{
    for (ptrdiff_t at; (at = text_find(text, "ID: ")) >= 0;) {
        buf_add(out, text.ptr, (size_t)at + strlen("ID: "));
        text = slice_from(text, (size_t)at + strlen("ID: "));
        size_t len = text.len > 0 ? strspn((const char *)text.ptr, "0123456789abcdef") : 0;
        member_id_t id = 0;
        size_t member = slice_hex_to_u64(slice_of(text.ptr, len), &id) == 0 && id != 0
                            ? journal_find_ever(journal, id)
                            : SIZE_MAX;
        if (member != SIZE_MAX) {
            buf_add_str(out, journal->members[member].spec->name);
            text = slice_from(text, len);
        }
    }
    buf_add_slice(out, text);
}

const char *history_take_text(struct history *h)
{
    struct buf marked = {.mem = h->scene->mem};
    struct buf named = {.mem = h->scene->mem};
    format_names(h->journal, buf_cstr(&h->text), &marked);
    name_ids(h->journal, slice_str(buf_cstr(&marked)), &named);
    buf_clear(&h->text);
    return buf_cstr(&named);
}

struct history_item *history_note(struct history *h, enum clue clue, int64_t time_ns)
{
    const struct history_item item = {.time_ns = time_ns,
                                      .clue = clue,
                                      .number = h->items.count,
                                      .text.request = history_take_text(h)};
    h->room[clue] -= h->room[clue] > 0;
    *PUSH(h->scene, h->items) = item;
    return &h->items.items[item.number];
}

/* Steps and members -----------------------------------------------------------------------------*/

static bool is_in_scene(const struct history *h, const char *name)
{
    for (size_t i = 0; i < h->journal->member_count; i++) {
        if (strcmp(h->journal->members[i].spec->name, name) == 0) {
            return (h->scene->members & bit(i)) != 0;
        }
    }
    return false;
}

static enum clue clue_of_row(const struct history *h, const struct row *row)
{
    struct slice text = slice_str(row->text);
    if (row->time_ns < h->journal->zero_ns && h->scene->time_ns >= h->journal->zero_ns) {
        return CLUE_END_OF_LIST; /* the warm-up */
    }
    if (strcmp(row->who, "step") == 0 || strcmp(row->who, "settle") == 0) {
        uint64_t named = scene_members_in(h->journal, row->text);
        return named == 0 || (named & h->scene->members) != 0 ? CLUE_STEPS : CLUE_OTHER_STEPS;
    }
    if (strcmp(row->who, "op") == 0) {
        return text_find(text, "snapshot restore ") >= 0 ? CLUE_EPOCH : CLUE_END_OF_LIST;
    }
    if (slice_starts_with(text, "leader")) {
        return CLUE_LEADERS;
    }
    if (!is_in_scene(h, row->who)) {
        return CLUE_END_OF_LIST;
    }
    if (slice_starts_with(text, "configuration: ")) {
        return CLUE_MEMBERSHIP;
    }
    bool restarts =
        slice_starts_with(text, "boot ") || slice_starts_with(text, "exits ") ||
        slice_starts_with(text, "crashes ") ||
        (slice_starts_with(text, "took a snapshot") && strstr(h->scene->text, "snap") != NULL) ||
        (text_find(text, " a snapshot at ") >= 0 && !slice_starts_with(text, "took "));
    bool is_role = h->scene->members != UINT64_MAX && text_find(text, ", term ") >= 0;
    return restarts ? CLUE_RESTARTS : is_role ? CLUE_ROLES : CLUE_END_OF_LIST;
}

/* Appends when the fault of a row has ended, if a later row says that. */
static void add_end(struct history *h, const struct row *fault)
{
    const struct row *end = h->journal->rows.items + h->journal->rows.count;
    for (const struct row *row = fault + 1; row < end; row++) {
        if (slice_starts_with(slice_str(row->text), HEAL) &&
            strcmp(row->text + strlen(HEAL), fault->text) == 0) {
            buf_add_str(&h->text, ", until ");
            format_time(h->journal, row->time_ns, &h->text);
            return;
        }
    }
}

/* True if the row ends a fault that an earlier row has begun. */
static bool is_end(const struct history *h, const struct row *row)
{
    for (const struct row *fault = row;
         slice_starts_with(slice_str(row->text), HEAL) && fault-- > h->journal->rows.items;) {
        if (strcmp(row->text + strlen(HEAL), fault->text) == 0) {
            return true;
        }
    }
    return false;
}

static void add_compactions(struct history *h)
{
    const struct record *record = h->journal->record;
    revision_t listed = 0;
    size_t count = 0;
    for (size_t i = record->compactions.count; i-- > 0 && count < limits[CLUE_COMPACTIONS];) {
        const struct record_compaction *c = &record->compactions.items[i];
        if ((h->scene->members & bit(c->member)) != 0 && c->time_ns <= h->scene->time_ns &&
            c->revision != listed) {
            buf_printf(&h->text, "%s is compacted at revision %lld",
                       h->journal->members[c->member].spec->name, (long long)c->revision);
            history_note(h, CLUE_COMPACTIONS, c->time_ns);
            listed = c->revision;
            count++;
        }
    }
}

/* True if the last configuration in an earlier row of the scene is the same. */
static bool repeats_config(const struct history *h, const struct row *row)
{
    for (const struct row *before = row; before-- > h->journal->rows.items;) {
        if (clue_of_row(h, before) == CLUE_MEMBERSHIP) {
            return strcmp(before->text, row->text) == 0;
        }
    }
    return false;
}

static void add_rows(struct history *h)
{
    for (size_t i = h->journal->rows.count; i-- > 0;) {
        const struct row *row = &h->journal->rows.items[i];
        enum clue clue = clue_of_row(h, row);
        if (history_wants(h, clue, row->time_ns) && !is_end(h, row) &&
            !(clue == CLUE_MEMBERSHIP && repeats_config(h, row))) {
            buf_printf(&h->text, "%s: %s", row->who, row->text);
            add_end(h, row);
            history_note(h, clue, row->time_ns);
        }
    }
}

static void add_faults_in_force(struct history *h)
{
    struct buf faults = {.mem = h->scene->mem};
    page_faults_in_force(h->scene, &faults);
    if (faults.len > 0) {
        buf_printf(&h->text, "in force: %s", buf_cstr(&faults));
        history_note(h, CLUE_IN_FORCE, h->scene->time_ns)->order = UINT32_MAX;
    }
}

static void add_epoch(struct history *h, size_t index)
{
    const struct epoch *e = &h->journal->epochs.items[index];
    bool restored = e->origin == EPOCH_DECREED && !e->forced;
    buf_printf(&h->text, "%s %s", h->journal->members[e->member].spec->name,
               e->origin == EPOCH_FOUNDED ? "founds another cluster"
               : e->origin == EPOCH_REWOUND
                   ? "begins a new cluster with a quorum of emptied disks or old copies"
               : e->forced  ? "forces a new cluster"
               : e->of_etcd ? "begins a cluster that is restored from a backup in etcd's format"
                            : "begins a cluster that is restored from a backup");
    if (e->origin == EPOCH_DECREED) {
        epoch_words_start(h->journal, index, &h->text);
        buf_add_str(&h->text, "; it lacks ");
        epoch_words_lost(h->journal, index, &h->text);
    }
    history_note(h, CLUE_EPOCH, e->time_ns);
    if (restored) { /* for the command that has restored it */
        h->room[CLUE_EPOCH] = 1;
    }
}

/* Adds how the clusters of the members have begun, except for the first one. */
static void add_epochs(struct history *h)
{
    const struct journal *journal = h->journal;
    bool *has = mem_zalloc(h->scene->mem, journal->epochs.count + 1, sizeof(bool));
    for (size_t i = 0; i < journal->member_count; i++) {
        size_t epoch = epoch_of_machine(journal, i, h->scene->time_ns);
        if ((h->scene->members & bit(i)) != 0 && epoch < journal->epochs.count) {
            has[epoch] = true;
        }
    }
    for (size_t i = journal->epochs.count; i-- > 1;) {
        if (has[i]) {
            has[journal->epochs.items[i].parent] = true;
            add_epoch(h, i);
        }
    }
}

/* Adds the last warnings, each text of a member once. */
static void add_warnings(struct history *h)
{
    const struct warning *listed[ALWAYS_SHOWN];
    size_t count = 0;
    for (size_t i = h->journal->warnings.count; i-- > 0 && count < ALWAYS_SHOWN;) {
        const struct warning *w = &h->journal->warnings.items[i];
        uint64_t members = bit(w->member) | (w->about != SIZE_MAX ? bit(w->about) : 0);
        bool is_new = (h->scene->members & members) != 0 &&
                      w->time_ns >= h->scene->from_ns - RECENT_NS &&
                      w->time_ns >= h->journal->zero_ns;
        /* Each end of a member and each cut causes this one. */
        is_new = is_new && (h->scene->f->verdict == VERDICT_STALLED ||
                            strcmp(w->text, "peer became inactive") != 0);
        for (size_t k = 0; k < count; k++) {
            is_new =
                is_new && (listed[k]->member != w->member || strcmp(listed[k]->text, w->text) != 0);
        }
        if (is_new && history_wants(h, CLUE_WARNINGS, w->time_ns)) {
            listed[count++] = w;
            buf_printf(&h->text, "%s warns", h->journal->members[w->member].spec->name);
            if (w->about != SIZE_MAX) {
                buf_printf(&h->text, " about %s", h->journal->members[w->about].spec->name);
            }
            buf_printf(&h->text, ": %s", w->text);
            history_note(h, CLUE_WARNINGS, w->time_ns);
        }
    }
}

/* Adds the last time in which a member led although another one had been elected. */
static void add_rival_leader(struct history *h)
{
    const struct role_change *roles = h->journal->roles.items;
    const struct role_change *leads[SCENARIO_MEMBERS_MAX] = {NULL};
    const struct role_change *old = NULL;
    const struct role_change *new = NULL;
    int64_t until_ns = h->scene->time_ns;
    for (size_t i = 0; i < h->journal->roles.count && roles[i].time_ns <= h->scene->time_ns; i++) {
        const struct role_change *c = &roles[i];
        bool begins = !c->down && c->role == OBS_LEADER;
        if (old != NULL && leads[c->member] == old) {
            until_ns = c->time_ns;
        }
        leads[c->member] = begins ? c : NULL;
        for (size_t k = 0; k < h->journal->member_count && begins; k++) {
            if (leads[k] != NULL && leads[k]->term < c->term && leads[k] != old) {
                old = leads[k];
                new = c;
                until_ns = h->scene->time_ns;
            }
        }
    }
    if (old != NULL &&
        until_ns - new->time_ns >= RIVAL_NS &&until_ns >= h->scene->from_ns - RECENT_NS) {
        buf_printf(&h->text, "%s has led term %llu for ",
                   h->journal->members[old->member].spec->name, (unsigned long long)old->term);
        print_took(until_ns - new->time_ns, &h->text);
        buf_printf(&h->text, " after %s was elected in term %llu",
                   h->journal->members[new->member].spec->name, (unsigned long long)new->term);
        history_note(h, CLUE_LEADERS, until_ns);
    }
}

/* If there is no leader at the failure, adds how often each member has campaigned since the last
 * one. */
static void add_campaigns(struct history *h)
{
    const struct journal *journal = h->journal;
    size_t campaigns[SCENARIO_MEMBERS_MAX] = {0};
    uint64_t leaders = 0;
    int64_t since_ns = NEVER_NS;
    for (size_t i = 0;
         i < journal->roles.count && journal->roles.items[i].time_ns <= h->scene->time_ns; i++) {
        const struct role_change *c = &journal->roles.items[i];
        if (leaders != 0) {
            memset(campaigns, 0, sizeof(campaigns));
            since_ns = c->time_ns;
        }
        leaders = !c->down && c->role == OBS_LEADER ? leaders | bit(c->member)
                                                    : leaders & ~bit(c->member);
        campaigns[c->member] +=
            !c->down && (c->role == OBS_CANDIDATE || c->role == OBS_PRE_CANDIDATE);
    }
    if (leaders != 0 || since_ns == NEVER_NS || h->scene->f->verdict != VERDICT_STALLED) {
        return;
    }
    buf_add_str(&h->text, "no leader since ");
    format_time(journal, since_ns, &h->text);
    buf_add_str(&h->text, "; campaigns:");
    for (size_t i = 0, count = 0; i < journal->member_count; i++) {
        if (journal->members[i].ever_started) {
            buf_printf(&h->text, "%s %zu of %s", count++ > 0 ? "," : "", campaigns[i],
                       journal->members[i].spec->name);
        }
    }
    history_note(h, CLUE_LEADERS, h->scene->time_ns);
    h->scene->from_ns = since_ns < h->scene->from_ns ? since_ns : h->scene->from_ns;
    h->room[CLUE_VOTES] = limits[CLUE_VOTES] / (scene_has_clue(h->scene, CLUE_VOTES) ? 1 : 2);
}

/* The messages by which etcd tells what polling does not show. */
static enum clue clue_of_log(struct slice text)
{
    static const struct {
        const char *message;
        enum clue clue;
    } messages[] = {
        {"compact tree index", CLUE_COMPACTIONS}, {"alarm raised", CLUE_ALARMS},
        {"found different", CLUE_ALARMS},         {"same compact revision", CLUE_ALARMS},
        {"failed to save", CLUE_DAMAGE},          {"restarting local member", CLUE_RESTARTS},
        {"applied snapshot", CLUE_RESTARTS},      {"repaired", CLUE_DAMAGE}};
    for (size_t i = 0; i < sizeof(messages) / sizeof(messages[0]); i++) {
        if (slice_starts_with(text, messages[i].message)) {
            return messages[i].clue;
        }
    }
    return CLUE_END_OF_LIST;
}

static enum clue clue_of_line(const struct record_line *line, bool in_scene)
{
    struct slice kind = slice_str(line->kind);
    struct slice text = slice_str(line->text);
    if (slice_eq_str(kind, "vote") ||
        (slice_eq_str(kind, "role") &&
         (slice_starts_with(text, "candidate") || text_find(text, " votes ") >= 0))) {
        return CLUE_VOTES;
    }
    if (!in_scene) {
        return CLUE_END_OF_LIST;
    }
    if (slice_eq_str(kind, "append") || slice_eq_str(kind, "truncate") ||
        slice_eq_str(kind, "persisted") || slice_eq_str(kind, "commit")) {
        return CLUE_LOG;
    }
    return slice_eq_str(kind, "damage") ? CLUE_DAMAGE
           : slice_eq_str(kind, "log")  ? clue_of_log(text)
                                        : CLUE_END_OF_LIST;
}

static void add_without_caller(struct slice line, struct buf *out)
{
    ptrdiff_t at = text_find(line, "(caller: ");
    struct slice rest = slice_from(line, at >= 0 ? (size_t)at : line.len);
    buf_add(out, line.ptr, line.len - rest.len);
    (void)slice_cut(&rest, ',');
    buf_add_str(out, rest.len > 0 ? "(" : "");
    buf_add_slice(out, slice_from(rest, 1));
}

static void add_lines(struct history *h)
{
    const struct record *record = h->journal->record;
    for (size_t i = record->lines.count; i-- > 0;) {
        const struct record_line *line = &record->lines.items[i];
        size_t member = scene_member_of(h->journal, line->node);
        bool in_warm_up =
            line->time_ns < h->journal->zero_ns && h->scene->time_ns >= h->journal->zero_ns;
        if (member == SIZE_MAX || (in_warm_up && strcmp(line->kind, "log") == 0)) {
            continue;
        }
        enum clue clue = clue_of_line(line, (h->scene->members & bit(member)) != 0);
        if (history_wants(h, clue, line->time_ns)) {
            buf_printf(&h->text, "%s %s: ", h->journal->members[member].spec->name, line->kind);
            add_without_caller(slice_str(line->text), &h->text);
            history_note(h, clue, line->time_ns);
        }
    }
}

/* The list --------------------------------------------------------------------------------------*/

static int by_time(const void *one, const void *other)
{
    const struct history_item *a = one;
    const struct history_item *b = other;
    if (a->time_ns != b->time_ns) {
        return a->time_ns < b->time_ns ? -1 : 1;
    }
    if (a->order != b->order) {
        return a->order < b->order ? -1 : 1;
    }
    return (a->number < b->number) - (a->number > b->number);
}

void page_history(struct scene *scene, struct buf *out)
{
    static const enum clue always[] = {CLUE_STEPS,    CLUE_OTHER_STEPS, CLUE_LEADERS,
                                       CLUE_RESTARTS, CLUE_DAMAGE,      CLUE_WARNINGS};
    struct history h = {.scene = scene,
                        .journal = scene->journal,
                        .brief = scene->subjects,
                        .text = {.mem = scene->mem}};
    if (scene->topic->clues[0] == CLUE_END_OF_LIST) {
        return;
    }
    for (size_t i = 0; i < TOPIC_CLUES; i++) {
        h.room[scene->topic->clues[i]] = limits[scene->topic->clues[i]];
    }
    for (size_t i = 0; i < sizeof(always) / sizeof(always[0]); i++) {
        h.room[always[i]] = scene_has_clue(scene, always[i]) ? limits[always[i]] : ALWAYS_SHOWN;
    }
    h.brief.few_values = true;
    h.room[CLUE_CLIENT] =
        scene->f->calls.client != NULL ? limits[CLUE_CLIENT] : h.room[CLUE_CLIENT];
    h.room[CLUE_WATCHES] = h.room[CLUE_STREAM] > 0 ? limits[CLUE_WATCHES] : 0;
    h.room[CLUE_SENT] = h.room[CLUE_STREAM] > 0 ? limits[CLUE_SENT] : 0;
    size_t calls = 0;
    while (calls < h.journal->calls.calls.count &&
           h.journal->calls.calls.items[calls].queued_ns <= scene->time_ns) {
        calls++;
    }
    h.room[CLUE_ANY_CALL] = calls <= FEW_CALLS ? FEW_CALLS : 0;
    /* Of items with the same time, those that are added later are listed first. */
    add_faults_in_force(&h);
    add_campaigns(&h);
    add_epochs(&h);
    add_warnings(&h);
    history_add_calls(&h);
    if (h.journal->record != NULL) {
        add_lines(&h);
    }
    if (h.journal->record != NULL && scene_has_clue(scene, CLUE_COMPACTIONS)) {
        add_compactions(&h);
    }
    add_rival_leader(&h);
    add_rows(&h);
    if (h.items.count == 0) {
        return;
    }
    qsort(h.items.items, h.items.count, sizeof(h.items.items[0]), by_time);
    buf_add_str(out, "\n  what led to it\n");
    for (size_t i = 0; i < h.items.count; i++) {
        const struct history_item *item = &h.items.items[i];
        if (item->clue != CLUE_PROOF || scene->proof == NULL ||
            scene->proof->calls.count <= FEW_PROOFS) {
            page_exchange(h.journal, item->time_ns, item->text, ITEM_LINES, out);
        }
    }
    history_summarize(&h);
}
