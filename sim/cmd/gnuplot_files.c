#define _DEFAULT_SOURCE
#include "gnuplot_files.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "report/report.h"

#define SVG_BYTES_MAX ((size_t)256 << 20)

int drawing_write(struct drawing *d, const char *name, const char *ending, const struct buf *text)
{
    struct buf path;
    buf_init(&path, d->mem);
    buf_printf(&path, "%s/%s%s", d->dir, name, ending);
    FILE *file = fopen(buf_cstr(&path), "wb");
    bool ok = file != NULL && fwrite(text->ptr, 1, text->len, file) == text->len;
    if (file != NULL && fclose(file) != 0) {
        ok = false;
    }
    if (!ok) {
        cmd_say(stderr, "quorate: %s: %s\n", buf_cstr(&path), strerror(errno));
        return ERR_IO;
    }
    if (d->list != NULL) {
        cmd_say(d->list, "%s\n", buf_cstr(&path));
    }
    return 0;
}

int drawing_draw(struct drawing *d, const char *name, const struct buf *script)
{
    struct buf path = {.mem = d->mem};
    if (drawing_write(d, name, ".gp", script) != 0) {
        return ERR_IO;
    }
    buf_printf(&path, "./%s.gp", name);
    int err = report_draw(d->dir, buf_cstr(&path), &d->why);
    if (err == ERR_NOT_FOUND) {
        cmd_warn("the chart %s/%s.svg is missing:\n"
                 "  there is no gnuplot (Debian: apt-get install gnuplot-nox)",
                 d->dir, name);
    } else if (err != 0) {
        cmd_say(stderr, "quorate: gnuplot %s/%s.gp failed\n%s", d->dir, name, buf_cstr(&d->why));
    } else {
        cmd_say(d->list, "%s/%s.svg\n%s/%s.png\n", d->dir, name, d->dir, name);
    }
    return err;
}

int drawing_read_svg(struct drawing *d, const char *name, struct buf *svg)
{
    struct buf path = {.mem = d->mem};
    buf_printf(&path, "%s/%s.svg", d->dir, name);
    return cmd_read_file(buf_cstr(&path), SVG_BYTES_MAX, svg);
}

int drawing_make_folder(const char *dir)
{
    if (mkdir(dir, 0777) != 0 && errno != EEXIST) {
        cmd_say(stderr, "quorate: %s: %s\n", dir, strerror(errno));
        return ERR_IO;
    }
    return 0;
}
