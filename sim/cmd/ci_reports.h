/* The options --junit, --annotate and --code-quality. */
#ifndef CMD_CI_REPORTS_H
#define CMD_CI_REPORTS_H

#include "base/err.h"
#include "campaign/annotations.h"

/* The name that GitLab's own CI templates use for a Code Quality report. */
#define CODE_QUALITY "gl-code-quality-report.json"

struct ci_reports {
    const char *junit;
    const char *code_quality;
    bool annotate;
};

/* In a job of GitLab, turns --annotate into --code-quality. */
void ci_reports_choose(struct ci_reports *reports);
/* Returns an error, after a message, if one of the files cannot be written. Call it before the
 * runs, which may take hours. */
int ci_reports_check(const struct ci_reports *reports, struct mem *mem) MUST_CHECK;
/* Writes a JUnit report with unfinished suites. If this process is killed, CI then does not find
 * the report of an earlier one. A pipe gets only the final report. */
void ci_reports_write_interim(const struct ci_reports *reports, const struct buf *suites);
/* `prints_json` moves the annotations to stderr. Returns 0, or an error after a message. */
int ci_reports_write(const struct ci_reports *reports, const struct buf *suites,
                     const struct annotations *annotations, bool prints_json);

/* `field` is a struct ci_reports. */
#define CI_REPORT_OPTIONS(type, field)                                                           \
    {.name = "--junit",                                                                          \
     .value = "FILE",                                                                            \
     .at = offsetof(type, field.junit),                                                          \
     .text = "write a JUnit report with one test case for each scenario"},                       \
        {.name = "--annotate",                                                                   \
         .at = offsetof(type, field.annotate),                                                   \
         .text = "print each failure as a GitHub Actions annotation on its scenario line; in a " \
                 "GitLab "                                                                       \
                 "job, write " CODE_QUALITY " instead"},                                         \
    {                                                                                            \
        .name = "--code-quality", .value = "FILE", .at = offsetof(type, field.code_quality),     \
        .text = "write the failures as a GitLab Code Quality report"                             \
    }

#endif
