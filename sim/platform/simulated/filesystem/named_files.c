/* A member sees only the disk, but the script that starts it also sees the files of the host or of
 * an image. So the files that etcd's settings name are copied to the disk, and for a path that does
 * not exist yet, the directories above it. */
#include "base/text.h"
#include "impl.h"

#define SHARED_BYTES_MAX (1 << 20)

struct sharing {
    struct filesystem *fs;
    const struct open_file *dir;
    struct buf config; /* the text of --config-file */
};

/* Flags, variables and keys of YAML have the same words. */
static bool has_word(struct slice name, const char *lower, const char *upper)
{
    return text_find(name, lower) >= 0 || text_find(name, upper) >= 0;
}

static void share(struct sharing *s, struct slice name, struct slice value)
{
    struct object object;
    char *path;
    if (!has_word(name, "-file", "_FILE") && !has_word(name, "-dir", "_DIR") &&
        !has_word(name, "log-output", "LOG_OUTPUT")) {
        return;
    }
    /* etcd follows the links itself, so they are needed too. */
    for (size_t len = 1; len <= value.len; len++) {
        for (int follows = 0; follows < 2 && (len == value.len || value.ptr[len] == '/');
             follows++) {
            if (path_resolve(s->fs, s->dir, slice_of(value.ptr, len), follows == 0, 0, &path,
                             NULL) == 0 &&
                path_find(s->fs, path, &object) == 0 && object.size <= SHARED_BYTES_MAX) {
                (void)copy_up(s->fs, path, COPY_WHOLE, &object);
            }
            mem_free(s->fs->mem, path);
        }
    }
}

static void share_argument(struct sharing *s, struct slice name, struct slice value)
{
    char *path = NULL;
    share(s, name, value);
    if (has_word(name, "config-file", "CONFIG_FILE") &&
        path_resolve(s->fs, s->dir, value, false, 0, &path, NULL) == 0) {
        buf_clear(&s->config);
        (void)filesystem_read_now(s->fs, path, &s->config);
    }
    mem_free(s->fs->mem, path);
}

/* Returns the first word of a value of YAML. */
static struct slice unquoted(struct slice text)
{
    static const char marks[] = " \t\"'[],";
    size_t len = 0;
    while (text.len > 0 && strchr(marks, text.ptr[0]) != NULL) {
        text = slice_from(text, 1);
    }
    while (len < text.len && strchr(marks, text.ptr[len]) == NULL) {
        len++;
    }
    return slice_of(text.ptr, len);
}

void filesystem_share_named(struct filesystem *fs, int64_t dir, struct slice text)
{
    struct sharing s = {fs, open_file_numbered(fs, dir), {.mem = fs->mem}};
    share(&s, slice_str("working-dir"), slice_str("."));
    while (text.len > 0) {
        struct slice value = slice_cut(&text, '\0');
        struct slice next = text;
        const bool has_value = slice_find(value, '=') >= 0;
        const struct slice name = slice_cut(&value, '=');
        if (slice_starts_with(name, "-") || slice_starts_with(name, "ETCD_")) {
            share_argument(&s, name, has_value ? value : slice_cut(&next, '\0'));
        }
    }
    for (struct slice rest = buf_slice(&s.config); rest.len > 0;) {
        struct slice line = text_line(&rest);
        const struct slice name = slice_cut(&line, ':');
        share(&s, name, unquoted(line));
    }
    buf_fini(&s.config);
}
