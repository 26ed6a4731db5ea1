/* Finds generated values by comparing two renderings, and carries them over to others. */
#include "generated.h"

#include <ctype.h>

#include "base/hash.h"
#include "base/map.h"
#include "base/text.h"

#define SEPARATORS        " \t\n,:@\""
#define MARK              "\1"
#define FIXED_BYTES_LEAST 8 /* fewer can be equal by chance */
#define GENERATED_MAX     1024

struct leaf {
    uint64_t path;
    struct tree *scalar;
    const struct object *object;
    bool is_metadata; /* a label or annotation of the pod template */
};

struct leaves {
    struct mem *mem;
    ARRAY(struct leaf *) list;
    struct map by_path;
};

static struct slice bytes_of(const struct leaf *leaf)
{
    return slice_of(leaf->scalar->text, leaf->scalar->len);
}

/* Items go by their names or flags, because an upgrade may insert others before them. */
static uint64_t path_of_item(const struct tree *t, size_t index, uint64_t path)
{
    const struct tree *name =
        t->kind == TREE_MAP ? t->keys[index] : tree_get(t->items[index], "name");
    const char *text = t->items[index]->text;
    const char *before = index > 0 ? t->items[index - 1]->text : "";
    if (name != NULL) {
        return hash64(name->text, name->len, path);
    }
    if (*text == '-') {
        return hash64(text, strcspn(text, "="), path);
    }
    return *before == '-' ? hash64(before, strcspn(before, "="), path + 1)
                          : hash64(&index, sizeof(index), path);
}

static void collect(struct leaves *leaves, struct tree *t, struct leaf leaf)
{
    if (t->kind == TREE_SCALAR || t->kind == TREE_NULL) {
        struct leaf *kept = mem_alloc(leaves->mem, sizeof(*kept));
        *kept = leaf;
        kept->scalar = t;
        if (map_get(&leaves->by_path, kept->path) != NULL) {
            kept->path += leaves->list.count;
        }
        *ARRAY_PUSH(leaves->mem, leaves->list) = kept;
        (void)map_put(&leaves->by_path, kept->path, kept);
    }
    for (size_t i = 0; i < t->count; i++) {
        const bool is_metadata = t->kind == TREE_MAP && t->items[i]->kind == TREE_MAP &&
                                 strcmp(t->keys[i]->text, "metadata") == 0;
        if (!is_metadata || t != leaf.object->tree) {
            collect(leaves, t->items[i],
                    (struct leaf){path_of_item(t, i, leaf.path), NULL, leaf.object,
                                  leaf.is_metadata || is_metadata});
        }
    }
}

static struct leaves leaves_of(struct reading *r)
{
    struct leaves leaves = {.mem = r->mem, .by_path.mem = r->mem};
    ARRAY_EACH (o, r->objects) {
        if (o->is_used) {
            collect(&leaves, o->tree,
                    (struct leaf){.path = hash64(o->name, strlen(o->name),
                                                 hash64(o->kind, strlen(o->kind), 0)),
                                  .object = o});
        }
    }
    return leaves;
}

/* The hours and minutes of a timestamp are generated too, although two renderings share them. */
static bool is_within_time(struct slice text, size_t at)
{
    const uint8_t *c = text.ptr + at;
    return at > 0 && at + 2 < text.len && strchr(": ", *c) != NULL && isdigit(c[-1]) &&
           isdigit(c[1]) && isdigit(c[2]) && (at + 3 == text.len || !isdigit(c[3]));
}

/* Removes and returns the next word, or a single separator. */
static struct slice next_word(struct slice *rest)
{
    size_t len = 0;
    while (len < rest->len &&
           (strchr(SEPARATORS, rest->ptr[len]) == NULL || is_within_time(*rest, len))) {
        len++;
    }
    const struct slice word = slice_of(rest->ptr, MAX(len, (size_t)1));
    *rest = slice_from(*rest, word.len);
    return word;
}

static struct generated_value difference(const struct leaf *leaf, struct slice other,
                                         struct mem *mem)
{
    const struct slice whole = bytes_of(leaf);
    struct slice own = whole;
    struct buf pattern = {.mem = mem};
    size_t fixed = 0;
    while (own.len > 0 && other.len > 0) {
        const struct slice word = next_word(&own);
        const bool is_fixed = slice_eq(word, next_word(&other));
        fixed += is_fixed ? word.len : 0;
        buf_add_slice(&pattern,
                      is_fixed && strchr(SEPARATORS, *word.ptr) == NULL ? slice_str(MARK) : word);
    }
    const bool is_partial = own.len == 0 && other.len == 0 && fixed >= FIXED_BYTES_LEAST &&
                            !leaf->is_metadata &&
                            !slice_starts_with(text_trim(whole), "-----BEGIN");
    return (struct generated_value){leaf->path, is_partial ? buf_slice(&pattern) : whole,
                                    is_partial};
}

/* Appends `text` with the generated words of the value. Returns false if they do not line up. */
static bool merge(const struct generated_value *value, struct slice text, bool keeps_generated,
                  struct buf *out)
{
    struct slice pattern = value->bytes;
    if (!value->is_partial) {
        buf_add_slice(out, keeps_generated ? pattern : slice_str(""));
        return true;
    }
    while (pattern.len > 0 && text.len > 0) {
        const struct slice word = next_word(&pattern);
        const struct slice own = next_word(&text);
        if (slice_eq_str(word, MARK)) {
            buf_add_slice(out, own);
        } else if (keeps_generated) {
            buf_add_slice(out, word);
        }
    }
    return pattern.len == 0 && text.len == 0;
}

struct generated_values generated_find(struct reading *r, struct reading *again)
{
    const struct leaves own = leaves_of(r);
    const struct leaves others = leaves_of(again);
    struct generated_values values = {0};
    for (size_t i = 0; i < own.list.count && r->error == NULL; i++) {
        const struct leaf *leaf = own.list.items[i];
        const struct leaf *other = map_get(&others.by_path, leaf->path);
        r->current = leaf->object;
        if (other == NULL || values.count == GENERATED_MAX) {
            reading_fail(r, NULL,
                         "the name or the structure of this %s differs between two renderings; use "
                         "a fixed release name, or pass one output with --manifest",
                         leaf->object->kind);
        } else if (!slice_eq(bytes_of(leaf), bytes_of(other))) {
            *ARRAY_PUSH(r->mem, values) = difference(leaf, bytes_of(other), r->mem);
        }
    }
    return values;
}

/* Returns a leaf that its value does not fit, or NULL. */
static const struct leaf *put(const struct leaves *leaves, struct generated_values values)
{
    const struct leaf *unfit = NULL;
    ARRAY_EACH (value, values) {
        const struct leaf *leaf = map_get(&leaves->by_path, value->path);
        struct buf text = {.mem = leaves->mem};
        if (leaf != NULL && merge(value, bytes_of(leaf), true, &text)) {
            leaf->scalar->kind = TREE_SCALAR;
            leaf->scalar->text = buf_cstr(&text);
            leaf->scalar->len = text.len;
        } else if (leaf != NULL) {
            unfit = leaf;
        }
    }
    return unfit;
}

void generated_restore(struct reading *r, struct generated_values values)
{
    const struct leaves leaves = leaves_of(r);
    const struct leaf *unfit = put(&leaves, values);
    if (unfit != NULL) {
        reading_warn(r, "the %s %s has changed, and does not get its value of --generated",
                     unfit->object->kind, unfit->object->name);
    }
    (void)stateful_set_read(r);
}

/* What an upgrade does with the generated values of an object. */
enum fate {
    FATE_UNKNOWN,
    FATE_KEPT,
    FATE_RENEWED
};

static enum fate fate_of(struct reading *r, const struct object *o)
{
    const char *name = text_printf(r->mem, "%s/%s", o->kind, o->name);
    if (hook_is_only_installed(o) || reading_leaves_out(r, "Renewal", name)) {
        return FATE_KEPT;
    }
    return reading_leaves_out(r, "Lookup", name) ? FATE_RENEWED : FATE_UNKNOWN;
}

static const struct generated_value *value_at(struct generated_values values, uint64_t path)
{
    ARRAY_EACH (value, values) {
        if (value->path == path) {
            return value;
        }
    }
    return NULL;
}

/* Returns true after an omission that covers the whole object. */
static bool assess(struct reading *r, const struct leaf *leaf, bool is_restored, bool grows)
{
    const struct object *o = r->current = leaf->object;
    const enum fate fate = fate_of(r, o);
    if (fate == FATE_UNKNOWN) {
        reading_omit(r, leaf->scalar, MANIFEST_ON_UPGRADE,
                     "the chart generates this value, and Helm's `lookup` is not simulated; pass "
                     "--leave-out Renewal/%s/%s if an upgrade keeps it, or --leave-out "
                     "Lookup/%s/%s if it gets a new one",
                     o->kind, o->name, o->kind, o->name);
        return true;
    }
    if (fate == FATE_KEPT && !is_restored && !hook_is_only_installed(o)) {
        reading_omit(r, leaf->scalar, MANIFEST_ON_UPGRADE,
                     "the upgrade cannot keep this generated value, which has another form in the "
                     "installation; give the chart a fixed one");
        return true;
    }
    if (fate == FATE_RENEWED && o == r->set) {
        r->manifest->template_hash += r->manifest->replicas; /* timestamps can be equal */
    }
    const bool is_certificate = text_find(bytes_of(leaf), "BEGIN CERTIFICATE") >= 0;
    if (is_certificate && fate == FATE_KEPT && grows && !hook_is_only_installed(o)) {
        reading_omit(r, leaf->scalar, MANIFEST_ON_FAILURE,
                     "the upgrade keeps the generated certificates, which may not name the new "
                     "pods; give the chart fixed ones");
    }
    return false;
}

void generated_keep(struct reading *r, struct reading *installed, struct generated_values values,
                    struct generated_values own)
{
    const struct leaves leaves = leaves_of(r);
    struct generated_values kept = {0};
    ARRAY_EACH (value, values) {
        const struct leaf *leaf = map_get(&leaves.by_path, value->path);
        if (leaf != NULL && fate_of(r, leaf->object) != FATE_RENEWED) {
            *ARRAY_PUSH(r->mem, kept) = *value;
        }
    }
    const struct leaf *unfit = put(&leaves, kept);
    if (!stateful_set_read(r)) {
        return;
    }
    const bool grows = r->manifest->replicas > installed->manifest->replicas;
    const struct object *named = NULL;
    for (size_t i = 0; i < leaves.list.count; i++) {
        const struct leaf *leaf = leaves.list.items[i];
        const bool was_generated = value_at(values, leaf->path) != NULL;
        if (leaf->object != named && (was_generated || value_at(own, leaf->path) != NULL) &&
            assess(r, leaf, was_generated && leaf != unfit, grows)) {
            named = leaf->object;
        }
    }
}

struct text_list generated_templates(struct reading *r, struct generated_values values)
{
    const struct leaves leaves = leaves_of(r);
    struct text_list names = {0};
    ARRAY_EACH (value, values) {
        const struct leaf *leaf = map_get(&leaves.by_path, value->path);
        if (leaf != NULL && leaf->object->template_name != NULL) {
            text_list_add(&names, leaf->object->template_name, r->mem);
        }
    }
    return names;
}

bool generated_differ_beyond(struct reading *r, struct reading *other,
                             struct generated_values values)
{
    const struct leaves own = leaves_of(r);
    const struct leaves others = leaves_of(other);
    for (size_t i = 0; i < own.list.count; i++) {
        const struct leaf *leaf = own.list.items[i];
        const struct leaf *twin = map_get(&others.by_path, leaf->path);
        if (twin == NULL ||
            (!slice_eq(bytes_of(leaf), bytes_of(twin)) && value_at(values, leaf->path) == NULL)) {
            return true;
        }
    }
    return false;
}

uint64_t generated_checksum(struct reading *r, struct generated_values values)
{
    struct leaves leaves = leaves_of(r);
    struct buf fixed = {.mem = r->mem};
    ARRAY_EACH (value, values) {
        const struct leaf *leaf = map_remove(&leaves.by_path, value->path);
        if (leaf != NULL) {
            (void)merge(value, bytes_of(leaf), false, &fixed);
        }
    }
    buf_add_str(&fixed, r->manifest->namespace_name);
    ARRAY_EACH (omission, r->manifest->omissions) {
        buf_add_u32(&fixed, omission->occasions);
    }
    uint64_t hash = hash64(fixed.ptr, fixed.len, 0);
    for (size_t i = 0; i < leaves.list.count; i++) {
        const struct leaf *leaf = leaves.list.items[i];
        if (map_get(&leaves.by_path, leaf->path) != NULL) {
            hash = hash64(leaf->scalar->text, leaf->scalar->len, hash + leaf->path);
        }
    }
    return hash;
}
