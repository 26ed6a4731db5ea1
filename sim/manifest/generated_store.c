/* Keeps generated values in the user's cache, so that a printed command repeats its run.
 *
 * A file has a line REPLICAS/PATH whole|partial BASE64 for each value. REPLICAS of an upgrade ends
 * in `u`, and that of the release of --upgrade-from in `e`. */
#define _DEFAULT_SOURCE
#include <stdlib.h>
#include <sys/stat.h>

#include "base/base64.h"
#include "base/hash.h"
#include "base/text.h"
#include "generated.h"
#include "outfile/outfile.h"

#define ID_DIGITS 16

static const char *directory(struct mem *mem)
{
    const char *cache = getenv("XDG_CACHE_HOME");
    const char *home = getenv("HOME");
    if (cache != NULL && *cache == '/') {
        return text_printf(mem, "%s/quorate/generated", cache);
    }
    return text_printf(mem, "%s/.cache/quorate/generated", home != NULL ? home : ".");
}

static const char *path_of(const struct generated_store *store)
{
    return text_printf(store->lines.mem, "%s/%s", directory(store->lines.mem), store->id);
}

/* Returns a warning, or NULL. */
static const char *save(const struct generated_store *store, enum outfile_format format)
{
    struct buf why = {.mem = store->lines.mem};
    const mode_t mask = umask(S_IRWXG | S_IRWXO);
    const bool is_saved =
        outfile_make_directory(directory(why.mem), &why) == 0 &&
        outfile_write(path_of(store), format, buf_slice(&store->lines), &why) == 0;
    umask(mask);
    return is_saved ? NULL
                    : text_printf(why.mem,
                                  "%s; set XDG_CACHE_HOME to a writable directory, or else "
                                  "only `replay` can repeat a run",
                                  buf_cstr(&why));
}

const char *generated_store_open(struct generated_store *store, const char *id, struct slice given)
{
    if (strlen(id) != ID_DIGITS || strspn(id, "0123456789abcdef") != ID_DIGITS) {
        return "--generated takes the 16 hexadecimal digits that a printed command has";
    }
    store->id = id;
    if (given.len > 0) {
        buf_add_slice(&store->lines, given);
        (void)save(store, OUTFILE_NEW);
    } else if (!outfile_read(path_of(store), MANIFEST_BYTES_MAX, &store->lines)) {
        return text_printf(store->lines.mem,
                           "--generated: cannot read %s; replay a failed run from its results "
                           "file, or run the scenario without this option to get new values",
                           path_of(store));
    }
    return NULL;
}

static bool take(const struct generated_store *store, const char *key,
                 struct generated_value *value)
{
    for (struct slice rest = buf_slice(&store->lines); rest.len > 0;) {
        struct slice line = slice_cut(&rest, '\n');
        if (!slice_eq_str(slice_cut(&line, ' '), key)) {
            continue;
        }
        const bool is_partial = slice_eq_str(slice_cut(&line, ' '), "partial");
        struct buf bytes = {.mem = store->lines.mem};
        size_t bad = 0;
        if (base64_read(&bytes, line, BASE64_STANDARD, &bad) == 0) {
            *value = (struct generated_value){value->path, buf_slice(&bytes), is_partial};
            return true;
        }
    }
    return false;
}

const char *generated_store_exchange(struct generated_store *store, size_t replicas,
                                     const struct reading *r, struct generated_values values)
{
    struct buf *lines = &store->lines;
    const size_t before = lines->len;
    const char *suffix = r->is_upgrade ? "u" : "";
    for (size_t i = 0; i < values.count; i++) {
        struct generated_value *value = &values.items[i];
        const char *key =
            text_printf(lines->mem, "%zu%s/%016llx", replicas, r->is_earlier ? "e" : suffix,
                        (unsigned long long)value->path);
        if (!take(store, key, value)) {
            buf_printf(lines, "%s %s ", key, value->is_partial ? "partial" : "whole");
            base64_add(lines, value->bytes, BASE64_STANDARD);
            buf_add_u8(lines, '\n');
        }
    }
    if (lines->len == before) {
        return NULL;
    }
    if (store->id == NULL) {
        store->id = text_printf(lines->mem, "%016llx",
                                (unsigned long long)hash64(lines->ptr, lines->len, 0));
    }
    return save(store, OUTFILE_ANY);
}
