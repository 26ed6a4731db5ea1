/* Finds what comes with a text that was copied from a web page, a chat or a word processor. */
#ifndef SCENARIO_PASTED_H
#define SCENARIO_PASTED_H

#include "scenario/diagnostics.h"

/* Reports the characters outside of comments that look like a space or like nothing. YAML takes
 * them for a part of a word, so that a pattern with one never matches. Returns true if there are
 * any. */
bool pasted_report_invisible(struct slice text, struct diagnostics *m);
/* For a text with a syntax error: reports those, code fences and dashes in place of `-`. */
bool pasted_report_syntax(struct slice text, struct diagnostics *m);
/* True for a value in typographic quotes, which YAML takes for a part of it. */
bool pasted_has_quotes(struct slice value);

#endif
