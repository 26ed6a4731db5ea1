/* Compares what the members serve, and what their databases hold.
 *
 * Leases expire and late requests arrive while the members are read, so one reading proves nothing.
 * A difference counts if three readings in a row show the same two values: then the second reading
 * of each side lies between two of the other side, which has not changed meanwhile. */
#define _GNU_SOURCE /* for mremap */
#include <sys/mman.h>

#include "base/assert.h"
#include "base/macros.h"
#include "base/text.h"
#include "cluster/scripts.h"
#include "impl.h"

#define READINGS 3

struct differences {
    struct state_difference *items;
    size_t count;
    size_t cap;
};

/* The states of all members at about one time; NULL where there is none. */
struct survey {
    const struct member_state *served[SCENARIO_MEMBERS_MAX];
    const struct member_state *stored[SCENARIO_MEMBERS_MAX];
};

static bool same_value(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Appends a copy of `d` for each item of these kinds that differs. Unless `lasting` is NULL, the
 * leases that it lacks may have expired between the readings. */
static void compare(struct state_difference d, const struct member_state *found,
                    const struct member_state *expected, uint64_t kinds, const struct map *lasting,
                    struct differences *out)
{
    if (found == NULL || expected == NULL) {
        return;
    }
    kinds &= found->covered & expected->covered;
    ARRAY_EACH (item, expected->items) {
        const struct state_item *other = member_state_item(found, item->kind, item->name);
        d.kind = item->kind;
        d.name = item->name;
        d.expected = item->value;
        d.found = other != NULL ? other->value : NULL;
        d.expected_member = item->member;
        d.found_member = other != NULL ? other->member : NULL;
        bool has_expired = lasting != NULL && d.found == NULL && item->lease != 0 &&
                           map_get(lasting, (uint64_t)item->lease) == NULL;
        if ((kinds & bit(d.kind)) != 0 && !same_value(d.found, d.expected) && !has_expired) {
            *ARRAY_PUSH(found->mem, *out) = d;
        }
    }
    ARRAY_EACH (item, found->items) {
        d.kind = item->kind;
        d.name = item->name;
        d.expected = member_state_find(expected, item->kind, item->name);
        d.found = item->value;
        d.expected_member = NULL;
        d.found_member = item->member;
        if ((kinds & bit(d.kind)) != 0 && d.expected == NULL) {
            *ARRAY_PUSH(found->mem, *out) = d;
        }
    }
}

static void record(struct auditing *a, struct differences *found)
{
    ARRAY_EACH (d, *found) {
        /* Every restore with etcd 3.4 leaves former members in the database. They do no harm before
         * an upgrade to 3.6, so only the full audit reports them. */
        bool is_former_member =
            d->between == DIFFERS_ON_DISK && d->kind == STATE_MEMBER && d->expected == NULL &&
            (a->journal->epochs.count > 1 || cluster_began_restored(a->cluster));
        if (!is_former_member || a->journal->s->audit == AUDIT_FULL) {
            *PUSH(a, a->journal->audit.differences) = *d;
        } else {
            rule_exempted(a->journal, RULE_AUDIT_DATABASE, EXEMPTION_FORMER_MEMBER);
        }
    }
    mem_free(a->mem, found->items);
}

void auditing_compare_later(struct auditing *a, size_t member, enum difference_kind between,
                            const struct member_state *earlier, const struct member_state *later)
{
    struct differences found = {0};
    const struct state_difference d = {.between = between, .member = member, .other = member};
    compare(d, later, earlier, UINT64_MAX, &a->lasting_leases, &found);
    record(a, &found);
}

/* Reading ---------------------------------------------------------------------------------------*/

/* A database lies in a mapping of its own, because bbolt grows its file by 16 MiB at once, and
 * pages that were never written cost nothing there. */
struct database_file {
    uint8_t *bytes;
    size_t len;
    size_t cap;
};

static int take_piece(void *data, const char *path, uint64_t offset, struct slice bytes)
{
    struct database_file *file = data;
    if (strcmp(path, "db") != 0) {
        return 0;
    }
    file->len = offset + bytes.len;
    if (file->len > file->cap) {
        const size_t cap = MAX(file->len, 2 * file->cap);
        file->bytes = file->cap > 0 ? mremap(file->bytes, file->cap, cap, MREMAP_MAYMOVE)
                                    : mmap(NULL, cap, PROT_READ | PROT_WRITE,
                                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        ASSERT(file->bytes != MAP_FAILED);
        file->cap = cap;
    }
    if (bytes.len > 0) {
        memcpy(file->bytes + offset, bytes.ptr, bytes.len);
    }
    return 0;
}

static void database_file_fini(const struct database_file *file)
{
    if (file->cap > 0) {
        munmap(file->bytes, file->cap);
    }
}

static bool has_databases(const struct auditing *a)
{
    return a->inspector->read_database != NULL && journal_can(a->journal, HAS_VIRTUAL_TIME);
}

const struct member_state *auditing_read_database(struct auditing *a, size_t member)
{
    struct journal *journal = a->journal;
    const struct member *m = &a->cluster->members[member];
    const char *given = member_view_flag(m->view, a->cluster->flags, "data-dir");
    const char *directory =
        text_printf(journal->mem, "%s/member/snap", given != NULL ? given : m->data);
    struct database_file file = {0};
    struct buf why = {.mem = a->mem};
    /* What an injected fault has done to the file is no finding; what the member serves of it is.
     */
    if (!has_databases(a) || (a->corrupt & bit(member)) != 0 || m->view->lost_directory ||
        !machine_disk_is(m->host, DISK_IS_WELL) ||
        machine_disk_has_damaged(m->host, text_printf(journal->mem, "%s/db", directory)) ||
        machine_read_files(m->host, directory, take_piece, &file) != 0 || file.len == 0) {
        database_file_fini(&file);
        return NULL;
    }
    struct member_state *state = member_state_new(a->mem);
    bool valid = a->inspector->read_database(slice_of(file.bytes, file.len), state, &why);
    database_file_fini(&file);
    journal->audit.stored |= bit(member);
    if (!valid) {
        const char *what = text_printf(journal->mem, "the database of %s is corrupt: %s",
                                       m->spec->name, buf_cstr(&why));
        rule_broken(journal, RULE_AUDIT_DATABASE,
                    (struct breach){.what = what, .place = "corrupt", .members = bit(member)});
        a->corrupt |= bit(member);
    }
    return valid ? state : NULL;
}

static uint64_t running_members(const struct journal *journal)
{
    uint64_t set = 0;
    EACH_MEMBER (i, journal_running(journal)) {
        const struct member_view *m = &journal->members[i];
        set |= config_has(&journal->newest, m->id) && m->epoch == journal->epoch && !m->foreign
                   ? bit(i)
                   : 0;
    }
    return set;
}

/* Returns the members that have to respond, and those that probably can. */
static uint64_t readable_members(const struct auditing *a)
{
    uint64_t set = auditing_required(a);
    EACH_MEMBER (i, running_members(a->journal) & ~a->stalled) {
        const struct member *m = &a->cluster->members[i];
        bool can = m->view->published && !m->view->paused && !m->view->deaf_to_clients &&
                   a->healing.rest < REST_CUT_OFF && machine_disk_is(m->host, DISK_IS_WORKING);
        set |= can ? bit(i) : 0;
    }
    return set;
}

static struct survey take_survey(struct auditing *a)
{
    struct survey survey = {0};
    uint64_t members = readable_members(a);
    memset(a->served, 0, sizeof(a->served));
    (void)auditing_run(a, AUDIT_READ, members);
    if (has_databases(a)) {
        auditing_wait(a, a->commit_ns);
    }
    EACH_MEMBER (i, members) {
        if (a->served[i] != NULL) {
            survey.served[i] = a->served[i];
            survey.stored[i] = auditing_read_database(a, i);
            a->journal->audit.read |= bit(i);
        }
    }
    a->journal->audit.unread = running_members(a->journal) & ~a->journal->audit.read;
    return survey;
}

/* Comparing -------------------------------------------------------------------------------------*/

static bool is_of_voter(const struct member_state *state)
{
    return state != NULL && (state->covered & bit(STATE_MEMBER)) != 0;
}

/* Returns the member with which the others are compared, if possible the leader; SIZE_MAX: none. */
static size_t choose_reference(const struct auditing *a, const struct survey *survey)
{
    size_t reference = SIZE_MAX;
    for (size_t i = 0; i < a->journal->member_count; i++) {
        if (is_of_voter(survey->served[i]) &&
            (reference == SIZE_MAX || i == journal_leader(a->journal))) {
            reference = i;
        }
    }
    return reference;
}

static struct differences find_differences(const struct survey *s, size_t reference)
{
    struct differences found = {0};
    for (size_t i = 0; i < SCENARIO_MEMBERS_MAX; i++) {
        const struct state_difference on_disk = {
            .between = DIFFERS_ON_DISK, .member = i, .other = i};
        const struct state_difference apart = {
            .between = DIFFERS_FROM_MEMBER, .member = i, .other = reference};
        if (s->served[i] == NULL) {
            continue;
        }
        compare(on_disk, s->stored[i], s->served[i], UINT64_MAX, NULL, &found);
        bool may_lag =
            !is_of_voter(s->served[i]) && s->served[i]->revision < s->served[reference]->revision;
        if (i != reference && !may_lag) {
            compare(apart, s->served[i], s->served[reference], UINT64_MAX, NULL, &found);
            compare(apart, s->stored[i], s->stored[reference], bit(STATE_HISTORY), NULL, &found);
        }
    }
    return found;
}

static bool shows(const struct survey *s, const struct state_difference *d)
{
    bool both_stored = d->kind == STATE_HISTORY;
    const struct member_state *found =
        both_stored || d->between == DIFFERS_ON_DISK ? s->stored[d->member] : s->served[d->member];
    const struct member_state *expected = both_stored ? s->stored[d->other] : s->served[d->other];
    if (found == NULL || expected == NULL ||
        (found->covered & expected->covered & bit(d->kind)) == 0) {
        return false;
    }
    return same_value(member_state_find(found, d->kind, d->name), d->found) &&
           same_value(member_state_find(expected, d->kind, d->name), d->expected);
}

void auditing_compare_states(struct auditing *a)
{
    struct audit_record *audit = &a->journal->audit;
    struct survey survey = take_survey(a);
    size_t reference = choose_reference(a, &survey);
    if (reference == SIZE_MAX) {
        return;
    }
    if (audit->state == NULL) {
        audit->state = survey.served[reference];
        audit->covered = audit->state->covered;
    }
    struct differences found = find_differences(&survey, reference);
    for (int reading = 1; reading < READINGS && found.count > 0; reading++) {
        size_t count = found.count;
        auditing_wait(a, reading == 1 ? 0 : a->timeout_ns / 10);
        survey = take_survey(a);
        found.count = 0;
        for (size_t i = 0; i < count; i++) {
            if (shows(&survey, &found.items[i])) {
                found.items[found.count++] = found.items[i];
            }
        }
    }
    record(a, &found);
}
