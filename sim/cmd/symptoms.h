/* Finds the shipped questions for a message of etcd, by the `symptoms` in their files. */
#ifndef CMD_SYMPTOMS_H
#define CMD_SYMPTOMS_H

#include "base/err.h"
#include "base/slice.h"

/* `text` is a message, some words of it, or lines of a log. Appends the questions that fit, the
 * best first, for a terminal or as one JSON object. Returns false, and appends nothing, if none
 * does. */
bool symptoms_explain(struct slice text, bool json, struct buf *out);

/* log_symptoms.c: appends the lines of a file of any size that can be symptoms, each kind once.
 * *is_log says whether it is a log of etcd. Returns an error after a message on stderr. */
int symptoms_read_log(const char *path, struct buf *lines, bool *is_log) MUST_CHECK;

#endif
