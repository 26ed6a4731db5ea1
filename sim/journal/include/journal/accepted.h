/* Failures that do not count for the verdict of a run, and what the user's own checks have shown
 * beside them. An accepted failure stays in the journal, and counts for the outcome. */
#ifndef JOURNAL_ACCEPTED_H
#define JOURNAL_ACCEPTED_H

#include "journal/journal.h"

/* True for a stall by a known bug of etcd that neither loses data nor misleads clients. */
bool failure_is_known_stall(const struct failure *f);
/* True if the rule checks a step, an expectation or an application, and not the server. */
bool rule_is_expectation(const struct rule *rule);
/* True if a member has given an application a wrong response, or a response that contradicts one to
 * an application. */
bool failure_is_of_application_call(const struct journal *journal, const struct failure *f);
/* Applies options.known and `known-stalls`. To be called once, when all failures are named. */
void journal_accept_failures(struct journal *journal);
/* True if an earlier failure of the same bug, or else with the same identifier, was accepted. */
bool acceptance_is_repeated(const struct journal *journal, const struct failure *f);
enum expectations journal_expectations(const struct journal *journal);
/* Returns "held", "failed" or the like, for programs. */
const char *expectations_name(enum expectations expectations);

#endif
