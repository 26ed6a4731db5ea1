#include "failpoint_table.h"

#include "base/text.h"
#include "symbols/go_code.h"

/* Most of a program with more patches than this is libraries that never run. */
#define LARGE_PATCHES 16384
#define NAMED_PATCHES 65536 /* are kept free for the functions that steps name */

struct failpoints *failpoints_new(struct mem *mem)
{
    struct failpoints *all = mem_zalloc(mem, 1, sizeof(*all));
    all->mem = mem;
    return all;
}

void failpoints_use(struct failpoints *all, const char *function)
{
    all->is_used = true;
    if (function != NULL) {
        *ARRAY_PUSH(all->mem, all->functions) = function;
    }
}

/* Adds each kind of change of etcd's log, database and snapshots. */
static void add_files(struct mem *mem, struct failpoint_table *table)
{
    static const char *const files[] = {"wal", "snap/db", ".snap", "snap/tmp"};
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        for (enum file_op op = FILE_OP_CREATE; op <= FILE_OP_RENAME; op++) {
            *ARRAY_PUSH(mem, table->uses) = (struct failpoint_use){
                .at = {.op = op, .file = files[i]}, .can_hold = true, .is_own = true};
        }
    }
    table->file_uses = table->uses.count;
}

static void add_spot(struct mem *mem, struct failpoint_table *table, const struct go_function *f,
                     const struct go_spot *spot, uint32_t first)
{
    static const uint16_t kinds[] = {[GO_STACK_CHECK] = STUB_PATCH_CHECK,
                                     [GO_LOCK_CALL] = STUB_PATCH_CALL,
                                     [GO_FAST_LOCK] = STUB_PATCH_EXCHANGE};
    if (first + spot->lock == table->uses.count) {
        *ARRAY_PUSH(mem, table->uses) =
            (struct failpoint_use){.at = {.function = f->name, .lock = spot->lock},
                                   .can_hold = spot->grow != 0,
                                   .is_own = f->is_own};
    }
    *ARRAY_PUSH(mem, table->patches) = (struct stub_patch){.kind = kinds[spot->kind],
                                                           .len = (uint16_t)spot->len,
                                                           .counter = first + spot->lock,
                                                           .address = spot->address,
                                                           .next = spot->next,
                                                           .spill = spot->spill,
                                                           .grow = spot->grow};
}

/* Functions of the same name share their counters. */
static void add_function(struct mem *mem, struct failpoint_table *table,
                         const struct go_function *f)
{
    const struct go_code *code = table->code;
    const char *name = f->name;
    uint32_t first = (uint32_t)table->uses.count;
    for (; f < code->functions + code->count && strcmp(f->name, name) == 0; f++) {
        uint32_t *counter = &table->first_counters[f - code->functions];
        if (*counter != NO_COUNTER ||
            table->file_uses + table->patches.count + f->spot_count > STUB_PATCHES_MAX) {
            return;
        }
        *counter = first;
        for (size_t i = 0; i < f->spot_count; i++) {
            add_spot(mem, table, f, &f->spots[i], first);
        }
    }
}

struct failpoint_table *failpoint_table_of(struct failpoints *all, const char *path)
{
    for (size_t i = 0; i < all->tables.count; i++) {
        if (strcmp(all->tables.items[i]->path, path) == 0) {
            return all->tables.items[i];
        }
    }
    const struct go_code *code = go_code_of(path);
    struct failpoint_table *table = mem_zalloc(all->mem, 1, sizeof(*table));
    size_t size = (code->count + 1) * sizeof(table->first_counters[0]);
    table->path = text_copy(all->mem, path);
    table->code = code;
    table->first_counters = memset(mem_alloc(all->mem, size), 0xff, size);
    add_files(all->mem, table);
    for (size_t i = 0; i < code->count; i++) {
        if (code->functions[i].is_own && table->patches.count < STUB_PATCHES_MAX - NAMED_PATCHES) {
            add_function(all->mem, table, &code->functions[i]);
        }
    }
    for (size_t i = table->file_uses; i < table->uses.count; i++) {
        table->uses.items[i].is_dormant = table->patches.count > LARGE_PATCHES;
    }
    for (size_t i = 0; i < all->functions.count; i++) {
        const struct go_function *f = go_code_find(code, all->functions.items[i]);
        if (f != NULL) {
            table->has_named = true;
            add_function(all->mem, table, f);
        }
    }
    *ARRAY_PUSH(all->mem, all->tables) = table;
    return table;
}

/* Returns the length of the part of a name that the methods of a type share, or a function and its
 * closures. */
static size_t family_len(const char *function)
{
    size_t package = strcspn(function, ".");
    return function[package] != '\0' ? package + 1 + strcspn(function + package + 1, ".") : package;
}

static bool is_dormant_relative(const struct failpoint_use *use, const char *function)
{
    size_t len = family_len(function);
    return use->is_dormant && family_len(use->at.function) == len &&
           strncmp(use->at.function, function, len) == 0;
}

void failpoint_table_wake(struct failpoint_table *table, uint32_t counter)
{
    struct failpoint_use *uses = table->uses.items;
    const char *function = uses[counter].at.function;
    size_t at = counter;
    while (is_dormant_relative(&uses[at - 1], function)) { /* the uses of files come first */
        at--;
    }
    for (; at < table->uses.count && is_dormant_relative(&uses[at], function); at++) {
        uses[at].is_dormant = false;
    }
}

uint32_t failpoint_table_find(const struct failpoint_table *table, const struct failpoint *at)
{
    const struct go_function *f =
        table != NULL && at->function != NULL ? go_code_find(table->code, at->function) : NULL;
    uint32_t first = f != NULL ? table->first_counters[f - table->code->functions] : NO_COUNTER;
    return first != NO_COUNTER && at->lock <= f->locks ? first + (uint32_t)at->lock : NO_COUNTER;
}
