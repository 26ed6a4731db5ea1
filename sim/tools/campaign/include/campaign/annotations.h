/* Failures for CI systems, which show them beside a line of a file. */
#ifndef CAMPAIGN_ANNOTATIONS_H
#define CAMPAIGN_ANNOTATIONS_H

#include "base/slice.h"
#include "rules/verdict.h"

struct annotation {
    const char *path; /* absolute, or relative to annotations.directory */
    uint64_t line;    /* counted from 1 */
    uint64_t column;  /* counted from 1; 0: unknown */
    enum verdict verdict;
    const char *level; /* "error" if it fails the job, or else "warning" */
    const char *fingerprint;
    const char *title;
    const char *text;
};

struct annotations {
    const char *directory; /* the working directory, as seen from the job's; NULL: the same */
    struct buf github;     /* commands that GitHub Actions reads in a job's output */
    struct buf gitlab;     /* the items of a Code Quality report, which is a JSON array */
};

struct campaign;

void annotations_add(struct annotations *all, const struct annotation *note);
void annotations_add_campaign(struct annotations *all, const struct campaign *c);

#endif
