#include "ci_reports.h"

#include <stdio.h>
#include <stdlib.h>

#include "campaign/junit.h"
#include "output_files.h"

void ci_reports_choose(struct ci_reports *reports)
{
    const char *gitlab = getenv("GITLAB_CI");
    if (reports->annotate && gitlab != NULL && strcmp(gitlab, "true") == 0) {
        reports->annotate = false;
        if (reports->code_quality == NULL) {
            reports->code_quality = CODE_QUALITY;
        }
    }
}

int ci_reports_check(const struct ci_reports *reports, struct mem *mem)
{
    const int err = cmd_check_output(reports->junit, OUTFILE_JUNIT, mem);
    return err != 0 ? err : cmd_check_output(reports->code_quality, OUTFILE_CODE_QUALITY, mem);
}

static int write_junit(const char *path, const struct buf *suites)
{
    struct buf report = {.mem = suites->mem};
    junit_write_report(buf_slice(suites), &report);
    const int err = cmd_write_output(path, OUTFILE_JUNIT, &report);
    buf_fini(&report);
    return err;
}

static int write_code_quality(const char *path, const struct buf *items)
{
    struct buf report = {.mem = items->mem};
    buf_add_str(&report, "[");
    buf_add_slice(&report, buf_slice(items));
    buf_add_str(&report, "]\n");
    const int err = cmd_write_output(path, OUTFILE_CODE_QUALITY, &report);
    buf_fini(&report);
    return err;
}

void ci_reports_write_interim(const struct ci_reports *reports, const struct buf *suites)
{
    if (reports->junit != NULL && !outfile_is_stream(reports->junit)) {
        (void)write_junit(reports->junit, suites);
    }
}

int ci_reports_write(const struct ci_reports *reports, const struct buf *suites,
                     const struct annotations *annotations, bool prints_json)
{
    if (reports->annotate && annotations->github.len > 0) {
        /* GitHub reads its commands from either stream. */
        FILE *to = prints_json ? stderr : stdout;
        (void)fwrite(annotations->github.ptr, 1, annotations->github.len, to);
        (void)fflush(to);
    }
    const int err = reports->junit != NULL ? write_junit(reports->junit, suites) : 0;
    if (reports->code_quality != NULL &&
        write_code_quality(reports->code_quality, &annotations->gitlab) != 0) {
        return ERR_IO;
    }
    return err;
}
