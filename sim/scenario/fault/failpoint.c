#include "fault/failpoint.h"

#include "base/each.h"
#include "base/hash.h"

#define DIGITS         "0123456789"
#define LOWER          "abcdefghijklmnopqrstuvwxyz"
#define UPPER          "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define RANDOM_PART    6 /* characters that mkstemp draws */

#define LINE_WORDS     16
#define PATTERN_PASSES 2

const char *const file_op_names[FILE_OPS] = {"any",      "create", "write",  "sync",   "allocate",
                                             "truncate", "mkdir",  "remove", "rename", "read"};

void failpoint_title(const struct failpoint *at, struct buf *out)
{
    if (at->function == NULL) {
        buf_printf(out, "before %s of %s",
                   at->op != FILE_OP_ANY ? file_op_names[at->op] : "a change",
                   at->file != NULL ? at->file : "any file");
    } else if (at->lock != 0) {
        buf_printf(out, "at lock %llu in %s", (unsigned long long)at->lock, at->function);
    } else {
        buf_printf(out, "in %s", at->function);
    }
    if (at->nth > 1) {
        buf_printf(out, ", %s %llu", at->distinct ? "pattern" : "pass",
                   (unsigned long long)at->nth);
    }
}

/* Returns how many characters of a word in a path are the same for all files of its kind: none of
 * a hexadecimal number or a random part, and "tmp" of "tmp4711". */
static size_t fixed_length(const char *word, size_t len)
{
    size_t letters = strspn(word, LOWER);
    if (letters == len) {
        return len;
    }
    if (len == RANDOM_PART || strspn(word, DIGITS "abcdef") == len) {
        return 0;
    }
    return strspn(word, LOWER UPPER);
}

static uint64_t path_shape(const char *path)
{
    uint64_t shape = 0;
    while (*path != '\0') {
        size_t len = strspn(path, DIGITS LOWER UPPER);
        shape = hash64(path, len > 0 ? fixed_length(path, len) : 1, shape);
        path += len > 0 ? len : 1;
    }
    return shape;
}

/* The first words hold the message, and the later ones its values. */
static uint64_t line_shape(const char *line)
{
    uint64_t shape = 0;
    for (size_t words = 0; *line != '\0' && words < LINE_WORDS;) {
        size_t len = strspn(line, DIGITS LOWER UPPER);
        if (len > 0 && strspn(line, LOWER UPPER) == len) {
            shape = hash64(line, len, shape);
            words++;
        }
        line += len > 0 ? len : 1;
    }
    return shape;
}

static struct file_history *history_of(struct file_patterns *patterns, const char *path,
                                       struct mem *mem)
{
    const uint64_t shape = path_shape(path);
    for (size_t i = 0; i < patterns->files.count; i++) {
        if (patterns->files.items[i].shape == shape) {
            return &patterns->files.items[i];
        }
    }
    struct file_history *added = ARRAY_PUSH(mem, patterns->files);
    *added = (struct file_history){.shape = shape};
    return added;
}

static void begin_phase(struct file_patterns *patterns)
{
    for (size_t i = 0; i < patterns->files.count; i++) {
        memset(patterns->files.items[i].passes, 0, sizeof(patterns->files.items[i].passes));
    }
}

/* Adds the operation to the set. Returns false if that had it already. */
static bool add_op(uint32_t *set, enum file_op op)
{
    const bool is_new = (*set & 1U << op) == 0;
    *set |= 1U << op;
    return is_new;
}

bool file_patterns_add(struct file_patterns *patterns, enum file_op op, const char *path,
                       struct mem *mem)
{
    struct file_history *file = history_of(patterns, path, mem);
    const enum file_op previous = file->last;
    file->last = op;
    if (add_op(&file->ops, op)) {
        begin_phase(patterns);
    }
    if (op == previous) {
        return add_op(&file->repeated_ops, op);
    }
    if (file->passes[previous][op] == PATTERN_PASSES) {
        return false;
    }
    file->passes[previous][op]++;
    return true;
}

void file_patterns_add_line(struct file_patterns *patterns, const char *line, struct mem *mem)
{
    const uint64_t shape = line_shape(line);
    ARRAY_EACH (known, patterns->lines) {
        if (*known == shape) {
            return;
        }
    }
    *ARRAY_PUSH(mem, patterns->lines) = shape;
    begin_phase(patterns);
    for (size_t i = 0; i < patterns->files.count; i++) {
        patterns->files.items[i].last = FILE_OP_ANY;
    }
}
