#define _DEFAULT_SOURCE
#include <sys/stat.h>
#include <time.h>

#include "base/duration.h"
#include "base/text.h"
#include "checkup_files.h"
#include "gnuplot_files.h"

#define OWN_BYTES_MAX ((size_t)16 << 20)

/* Every release has begun its files with `start`, and written `part` into them. */
static bool may_write(const struct checkup *c, const char *name, const char *ending,
                      const char *start, const char *part, struct buf *why)
{
    struct buf path = {.mem = c->mem};
    struct buf text = {.mem = c->mem};
    struct stat status;
    buf_printf(&path, "%s/%s%s", c->dir, name, ending);
    if (lstat(buf_cstr(&path), &status) != 0) {
        return true;
    }
    if (S_ISREG(status.st_mode) && cmd_read_file(buf_cstr(&path), OWN_BYTES_MAX, &text) == 0) {
        bool is_own =
            slice_starts_with(buf_slice(&text), start) && text_find(buf_slice(&text), part) >= 0;
        if (is_own || text.len == 0) {
            return true;
        }
    }
    buf_printf(why,
               "%s was not written by a checkup, and is kept; choose another directory with -o",
               buf_cstr(&path));
    return false;
}

static int write_file(const struct checkup *c, const char *name, const char *ending,
                      const struct buf *text)
{
    struct drawing d = {.dir = c->dir, .mem = c->mem, .why = {.mem = c->mem}};
    return drawing_write(&d, name, ending, text);
}

static const struct play *play_at(const struct checkup *c, size_t i)
{
    return i % 2 == 0 ? &c->answers[i / 2].event : &c->answers[i / 2].remedy;
}

int checkup_write_scenarios(const struct checkup *c, struct buf *why)
{
    bool allowed = may_write(c, "index", ".html", "<!DOCTYPE html>",
                             "<h2>What was read and assumed</h2>", why) &&
                   may_write(c, "checkup", ".json", "{\"server\":", "\"answers\":", why);
    for (size_t i = 0; i < 2 * c->count && allowed; i++) {
        const struct play *play = play_at(c, i);
        struct buf start = {.mem = c->mem};
        if (play->text.len > 0) {
            buf_printf(&start, "version: 1\nscenario: %s\nabout: \"", play->name);
            allowed = may_write(c, play->name, ".yaml", buf_cstr(&start),
                                "{name: writers, mix: {put: 1}, keys: 1000,", why);
        }
    }
    int err = allowed ? drawing_make_folder(c->dir) : ERR_USAGE;
    for (size_t i = 0; i < 2 * c->count && err == 0; i++) {
        const struct play *play = play_at(c, i);
        err = play->text.len > 0 ? write_file(c, play->name, ".yaml", &play->text) : 0;
    }
    return err;
}

int checkup_write_report(const struct checkup *c, const struct buf *json)
{
    struct buf page = {.mem = c->mem};
    checkup_page(c, time(NULL) * SEC_NS, &page);
    int err = write_file(c, "index", ".html", &page);
    return err == 0 ? write_file(c, "checkup", ".json", json) : err;
}
