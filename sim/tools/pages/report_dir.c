#include "pages/report_dir.h"

#include "base/text.h"
#include "report/report.h"

#define SVG_BYTES_MAX ((size_t)256 << 20)

static const char *joined(const struct report_dir *d, const char *first, const char *second,
                          const char *third)
{
    return text_printf(d->why.mem, "%s%s%s", first, second, third);
}

/* A chart is recognised by its script. */
static void adopt_chart(struct report_dir *d, const char *prefix, const char *name)
{
    if (outdir_adopt_format(d->out, joined(d, prefix, name, ".gp"), OUTFILE_CHART_SCRIPT)) {
        outdir_adopt(d->out, joined(d, prefix, name, ".svg"), OUTDIR_FILE);
        outdir_adopt(d->out, joined(d, prefix, name, ".png"), OUTDIR_FILE);
        outdir_adopt_format(d->out, joined(d, prefix, name, "-calls.svg"), OUTFILE_CALLS_PICTURE);
        outdir_adopt_format(d->out, joined(d, prefix, name, ".csv"), OUTFILE_COMPARISON_CSV);
    }
}

static bool is_run_directory(struct slice name)
{
    uint64_t number = 0;
    return slice_eq_str(slice_cut(&name, '-'), "run") && slice_to_u64(name, &number) == 0;
}

/* Finds the files of a report by their names and formats. */
static void adopt_report(struct report_dir *d, const char *prefix)
{
    const bool has_index =
        outdir_adopt_format(d->out, joined(d, prefix, "index", ".html"), OUTFILE_PAGE);
    outdir_adopt_format(d->out, joined(d, prefix, "timeline", ".html"), OUTFILE_PAGE);
    for (const char *const *name = outdir_list(d->out, prefix); *name != NULL; name++) {
        const char *dot = strrchr(*name, '.');
        if (dot != NULL && strcmp(dot, ".gp") == 0) {
            adopt_chart(d, prefix, mem_strdup(d->why.mem, *name, (size_t)(dot - *name)));
        } else if (*prefix != '\0') {
            /* The page of a run that is only a summary has this picture without a chart. */
            outdir_adopt_format(d->out, joined(d, prefix, *name, ""), OUTFILE_CALLS_PICTURE);
        } else if (has_index && is_run_directory(slice_str(*name))) {
            adopt_report(d, joined(d, prefix, *name, "/"));
        }
    }
}

int report_dir_open(struct report_dir *d, const char *path, struct mem *mem,
                    struct messages *messages)
{
    *d = (struct report_dir){.paths.mem = mem, .why.mem = mem, .messages = messages};
    const int err = outdir_open(path, "report", &d->why, &d->out);
    if (err != 0) {
        return messages_report(messages, err, &d->why);
    }
    adopt_report(d, "");
    return report_dir_check(d, "index", ".html");
}

int report_dir_check(struct report_dir *d, const char *name, const char *ending)
{
    return messages_report(d->messages, outdir_check(d->out, joined(d, d->prefix, name, ending)),
                           &d->why);
}

int report_dir_write(struct report_dir *d, const char *name, const char *ending,
                     const struct buf *text)
{
    const char *file = joined(d, d->prefix, name, ending);
    buf_printf(&d->paths, "%s\n", outdir_path(d->out, file));
    return messages_report(d->messages, outdir_write(d->out, file, buf_slice(text)), &d->why);
}

int report_dir_draw(struct report_dir *d, const char *name, const struct buf *script,
                    struct buf *svg)
{
    if (report_dir_write(d, name, ".gp", script) != 0) {
        return ERR_IO;
    }
    const char *staging = joined(d, outdir_staging(d->out), "/", d->prefix);
    const char *stem = outdir_path(d->out, joined(d, d->prefix, name, ""));
    struct buf errors = {.mem = svg->mem};
    const int err = report_draw(staging, joined(d, "./", name, ".gp"), &errors);
    if (err == ERR_NOT_FOUND) {
        messages_warn(d->messages,
                      "the chart %s.svg is missing:\n"
                      "  there is no gnuplot (Debian: apt-get install gnuplot-nox)",
                      stem);
        return 0;
    }
    if (err != 0) {
        messages_add(d->messages, "%sgnuplot %s.gp failed\n%s", d->messages->prefix, stem,
                     buf_cstr(&errors));
        return err;
    }
    buf_printf(&d->paths, "%s.svg\n%s.png\n", stem, stem);
    const char *path = joined(d, staging, name, ".svg");
    return outfile_read(path, SVG_BYTES_MAX, svg)
               ? 0
               : messages_report(d->messages, outfile_fail(path, &d->why), &d->why);
}

int report_dir_close(struct report_dir *d, int err, struct messages *list)
{
    err = err != 0 ? err : messages_report(d->messages, outdir_commit(d->out), &d->why);
    outdir_close(d->out);
    if (err == 0 && list != NULL) {
        messages_add(list, "%s", buf_cstr(&d->paths));
    }
    return err;
}
