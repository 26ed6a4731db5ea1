/* Finds the cause and the shipped questions for a message of etcd, in the table of symptoms. */
#ifndef EXPLAIN_SYMPTOMS_H
#define EXPLAIN_SYMPTOMS_H

#include "logs/history.h"
#include "messages/messages.h"

struct symptom_log {
    bool is_of_etcd;
    const struct log_reader *reader;
    struct log_history history;
};

/* `text` is a message, some words of it, or lines of the `log`, which may be NULL. Appends the
 * errors of the log or the cause of the message, and the questions that fit, the best first; for a
 * terminal or as one JSON object. Returns false, and appends nothing, if there is nothing to say.
 */
bool symptoms_explain(struct slice text, const struct symptom_log *log, bool json, struct buf *out,
                      struct messages *messages);

/* log_symptoms.c: appends the lines of a file of any size that can be symptoms, each kind once.
 * Returns an error after a message. */
int symptoms_read_log(const char *path, struct buf *lines, struct symptom_log *log,
                      struct messages *messages) MUST_CHECK;

#endif
