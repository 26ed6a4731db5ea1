/* Chooses the rows of a table from the listed calls.
 *
 * While all calls fit, each has its own rows. Otherwise similar calls share theirs: those of one
 * kind whose keys are in one directory. The choice begins with the fewest groups, and splits them
 * for as long as there is room, those of the highest priority first. */
#define _GNU_SOURCE /* for strcasestr */
#include "base/macros.h"
#include "base/sort.h"
#include "base/text.h"
#include "impl.h"
#include "scenario/holdings.h"

/* Calls that are next to each other in `sorted`, and whose keys have a common beginning. */
struct group {
    size_t from;
    size_t to;
    size_t common; /* its length; 0: they all are the same call */
};

struct groups {
    ARRAY(struct group) list;
};

struct choice {
    struct call_table *table;
    struct mem *mem;
    ARRAY(struct call_row *) sorted;
    struct groups groups;
    bool *is_shared; /* for each listed call: another one stands for it */
};

/* Texts and priorities --------------------------------------------------------------------------*/

static const char *text_of(const struct call_table *table, const struct call_row *row)
{
    struct buf text = {.mem = table->mem};
    /* The name of the only application says nothing. */
    const char *own = row->sender + strlen(row->app->name);
    if (table->callers != app_instances(row->app)) {
        buf_printf(&text, "%s: ", row->sender);
    } else if (*own != '\0') {
        buf_printf(&text, "%s: ", app_has_roles(row->app) ? own + 1 : row->sender);
    }
    buf_add_str(&text, call_method_name(row->method));
    if (row->operation != NULL) {
        buf_printf(&text, " %s", row->operation);
    }
    if (row->key != NULL) {
        buf_printf(&text, " %s", key_text(row->key, table->mem));
    }
    return buf_cstr(&text);
}

bool selection_has(struct text_list selection, const char *text, struct mem *mem)
{
    ARRAY_EACH (selector, selection) {
        struct slice words = text_trim(slice_str(*selector));
        bool has_all = words.len > 0;
        while (words.len > 0) {
            has_all &= strcasestr(text, text_copy_slice(mem, text_word(&words))) != NULL;
        }
        if (has_all) {
            return true;
        }
    }
    return selection.count == 0;
}

/* A read or a watch of a wider prefix covers the declared one too. */
static bool is_declared(const struct call_row *row, const char *keys, const struct holding *holding,
                        struct mem *mem)
{
    const bool has_range = method_is_range(row->method) || row->method == METHOD_WATCH;
    struct buf prefix = {.mem = mem};
    bool found = false;
    call_key_write(&prefix, holding->prefix);
    for (struct slice rest = slice_str(keys); rest.len > 0 && !found;) {
        const struct slice key = slice_cut(&rest, '\n');
        found = slice_starts_with(key, buf_cstr(&prefix)) ||
                (has_range && key.len < prefix.len && memcmp(key.ptr, prefix.ptr, key.len) == 0);
    }
    buf_fini(&prefix);
    return found;
}

enum row_priority row_priority_of(const struct call_row *row, const char *keys,
                                  struct holding_list holdings, struct mem *mem)
{
    ARRAY_EACH (holding, holdings) {
        if (is_declared(row, keys, holding, mem)) {
            return PRIORITY_DECLARED;
        }
    }
    const bool is_of_lease =
        row->method == METHOD_LEASE_GRANT || row->method == METHOD_LEASE_KEEP_ALIVE;
    return is_of_lease || row_changes_keys(row) ? PRIORITY_WRITE : PRIORITY_READ;
}

/* Groups ----------------------------------------------------------------------------------------*/

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static int compare_kinds(const struct call_row *a, const struct call_row *b)
{
    if (a->priority != b->priority) {
        return a->priority < b->priority ? -1 : 1;
    }
    if (a->app != b->app) {
        return a->app < b->app ? -1 : 1;
    }
    if (a->method != b->method) {
        return a->method < b->method ? -1 : 1;
    }
    return strcmp(or_empty(a->operation), or_empty(b->operation));
}

static int compare_calls(const void *a, const void *b, void *ctx)
{
    const struct call_row *one = *(struct call_row *const *)a;
    const struct call_row *other = *(struct call_row *const *)b;
    const int order = compare_kinds(one, other);
    (void)ctx;
    return order != 0 ? order : strcmp(or_empty(one->key), or_empty(other->key));
}

/* Adds a group for each directory and each key that follows the first `common` bytes. */
static void add_parts(const struct choice *c, struct group whole, struct groups *out)
{
    for (size_t from = whole.from, to = from; from < whole.to; from = to) {
        const struct call_row *first = c->sorted.items[from];
        const char *key = or_empty(first->key);
        const char *slash = key[whole.common] != '\0' ? strchr(key + whole.common + 1, '/') : NULL;
        const size_t common = slash != NULL ? (size_t)(slash - key) + 1 : 0;
        const size_t compared = slash != NULL ? common : CALL_PATTERN_BYTES_MAX;
        while (to < whole.to && compare_kinds(first, c->sorted.items[to]) == 0 &&
               strncmp(key, or_empty(c->sorted.items[to]->key), compared) == 0) {
            to++;
        }
        *ARRAY_PUSH(c->mem, out->list) = (struct group){from, to, common};
    }
}

static bool has_same_place(const struct call_row *a, const struct call_row *b)
{
    return a->stage == b->stage && strcmp(a->sender, b->sender) == 0;
}

/* A group has a row for each stage and sender. */
static size_t count_rows(const struct choice *c, const struct group *groups, size_t count)
{
    ARRAY(const struct call_row *) seen = {0};
    size_t rows = 0;
    for (const struct group *group = groups; group < groups + count; group++) {
        for (size_t i = group->from; i < group->to; i++) {
            bool is_new = true;
            for (size_t k = 0; k < seen.count; k++) {
                is_new &= !has_same_place(seen.items[k], c->sorted.items[i]);
            }
            if (is_new) {
                *ARRAY_PUSH(c->mem, seen) = c->sorted.items[i];
            }
        }
        rows += seen.count;
        seen.count = 0;
    }
    mem_free(c->mem, seen.items);
    return rows;
}

/* Returns the group of this priority that has the fewest parts among those whose parts fit;
 * SIZE_MAX: there is none. */
static size_t next_to_split(const struct choice *c, enum row_priority priority, size_t limit)
{
    const size_t rows = count_rows(c, c->groups.list.items, c->groups.list.count);
    struct groups parts = {0};
    size_t best = SIZE_MAX;
    size_t fewest = SIZE_MAX;
    for (size_t i = 0; i < c->groups.list.count && fewest > 1; i++) {
        const struct group *group = &c->groups.list.items[i];
        if (group->common == 0 || c->sorted.items[group->from]->priority != priority) {
            continue;
        }
        parts.list.count = 0;
        add_parts(c, *group, &parts);
        if (parts.list.count < fewest && c->groups.list.count - 1 + parts.list.count <= limit &&
            rows - count_rows(c, group, 1) + count_rows(c, parts.list.items, parts.list.count) <=
                EACH_CALL_CALLS_MAX) {
            best = i;
            fewest = parts.list.count;
        }
    }
    mem_free(c->mem, parts.list.items);
    return best;
}

static void split_groups(struct choice *c, size_t limit)
{
    for (enum row_priority priority = 0; priority < ROW_PRIORITIES; priority++) {
        for (size_t i; (i = next_to_split(c, priority, limit)) != SIZE_MAX;) {
            const struct group whole = c->groups.list.items[i];
            c->groups.list.items[i] = c->groups.list.items[--c->groups.list.count];
            add_parts(c, whole, &c->groups);
        }
    }
}

/* Rows ------------------------------------------------------------------------------------------*/

/* A fault at a call that fails anyway, or at a watch without events, tests little. */
static bool tests_more(const struct call_row *a, const struct call_row *b)
{
    if (a->has_succeeded != b->has_succeeded) {
        return a->has_succeeded;
    }
    if ((a->watch.nth_event > 0) != (b->watch.nth_event > 0)) {
        return a->watch.nth_event > 0;
    }
    return a < b;
}

/* Returns the rows of the group, and lets each stand for the other calls of its stage and sender.
 */
static struct call_row **share_rows(const struct choice *c, struct group group)
{
    ARRAY(struct call_row *) rows = {0};
    for (size_t i = group.from; i < group.to; i++) {
        struct call_row *row = c->sorted.items[i];
        size_t k = 0;
        while (k < rows.count && !has_same_place(rows.items[k], row)) {
            k++;
        }
        if (k == rows.count) {
            *ARRAY_PUSH(c->mem, rows) = row;
            continue;
        }
        struct call_row *other = rows.items[k];
        if (tests_more(row, other)) {
            row->similar = other->similar;
            rows.items[k] = row;
            row = other;
        }
        text_list_add(&rows.items[k]->similar, row->text, c->mem);
        c->is_shared[row - c->table->listed.items] = true;
    }
    *ARRAY_PUSH(c->mem, rows) = NULL;
    return rows.items;
}

static const struct call_row *earliest_of(const struct choice *c, const struct group *group)
{
    const struct call_row *earliest = c->sorted.items[group->from];
    for (size_t i = group->from; i < group->to; i++) {
        earliest = MIN(earliest, (const struct call_row *)c->sorted.items[i]);
    }
    return earliest;
}

static int compare_groups(const void *a, const void *b, void *ctx)
{
    const struct call_row *one = earliest_of(ctx, a);
    const struct call_row *other = earliest_of(ctx, b);
    if (one->priority != other->priority) {
        return one->priority < other->priority ? -1 : 1;
    }
    return (one > other) - (one < other);
}

/* A file has room for only so many cases. Each call keeps one row before any keeps a second, in
 * another stage or of another sender. Returns how many rows this leaves out. */
static size_t limit_rows(const struct choice *c, size_t group_count)
{
    struct call_row ***rows = mem_zalloc(c->mem, group_count + 1, sizeof(rows[0]));
    size_t count = 0;
    for (size_t i = 0; i < group_count; i++) {
        rows[i] = share_rows(c, c->groups.list.items[i]);
    }
    for (bool has_more = true; has_more;) {
        has_more = false;
        for (size_t i = 0; i < group_count; i++) {
            if (*rows[i] != NULL) {
                (*rows[i]++)->is_left_out = ++count > EACH_CALL_CALLS_MAX;
                has_more = true;
            }
        }
    }
    return count - MIN(count, (size_t)EACH_CALL_CALLS_MAX);
}

static void note_limits(const struct choice *c, size_t limit, size_t extra_rows, bool is_accepted)
{
    struct call_table *table = c->table;
    struct buf text = {.mem = table->mem};
    size_t shared = 0;
    for (size_t i = 0; i < table->listed.count; i++) {
        shared += c->is_shared[i];
    }
    if (shared > 0) {
        buf_printf(&text,
                   "%zu calls get no faults of their own, because each shares the row of a similar "
                   "one; --rows selects them. ",
                   shared);
    }
    if (c->groups.list.count > limit) {
        buf_printf(&text, "The table has %zu of the %zu distinct calls, which is its limit. ",
                   limit, c->groups.list.count);
    }
    if (extra_rows > 0) {
        buf_printf(&text,
                   "The table has room for %d rows, so it leaves out %zu that repeat a call. ",
                   EACH_CALL_CALLS_MAX, extra_rows);
    }
    if (table->has_unlisted_calls) {
        buf_add_str(&text, "The applications make more distinct calls than a table can list. ");
    }
    if (text.len > 0) {
        buf_add_str(&text, is_accepted ? "" : "Pass --max-calls to set a limit that you accept.");
        text_list_add(is_accepted ? &table->notes : &table->gaps,
                      text_copy_slice(table->mem, text_trim(buf_slice(&text))), table->mem);
    }
}

void rows_choose(struct call_table *table, const struct each_call_options *options)
{
    const size_t limit = options->calls_max != 0 ? options->calls_max : EACH_CALL_DEFAULT_CALLS;
    struct choice c = {.table = table, .mem = table->mem};
    bool *is_selected = mem_zalloc(c.mem, table->listed.count + 1, sizeof(bool));
    c.is_shared = mem_zalloc(c.mem, table->listed.count + 1, sizeof(bool));
    for (size_t i = 0; i < table->listed.count; i++) {
        struct call_row *row = &table->listed.items[i];
        row->text = text_of(table, row);
        is_selected[i] = selection_has(
            options->rows, text_printf(c.mem, "%s %s", call_stage_names[row->stage], row->text),
            c.mem);
        if (is_selected[i]) {
            *ARRAY_PUSH(c.mem, c.sorted) = row;
        }
    }
    sort_stable(c.sorted.items, c.sorted.count, sizeof(c.sorted.items[0]), compare_calls, NULL,
                c.mem);
    add_parts(&c, (struct group){.to = c.sorted.count}, &c.groups);
    split_groups(&c, limit);
    sort_stable(c.groups.list.items, c.groups.list.count, sizeof(struct group), compare_groups, &c,
                c.mem);
    for (size_t i = limit; i < c.groups.list.count; i++) {
        for (size_t k = c.groups.list.items[i].from; k < c.groups.list.items[i].to; k++) {
            c.sorted.items[k]->is_left_out = true;
        }
    }
    note_limits(&c, limit, limit_rows(&c, MIN(limit, c.groups.list.count)),
                options->calls_max != 0);
    for (size_t i = 0; i < table->listed.count; i++) {
        if (is_selected[i] && !c.is_shared[i]) {
            *ARRAY_PUSH(table->mem, table->rows) = table->listed.items[i];
        }
    }
}
