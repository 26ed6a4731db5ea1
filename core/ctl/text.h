/* Texts as Go's libraries write them: errors for invalid numbers, quoted strings, sizes, URLs. */
#ifndef CTL_TEXT_H
#define CTL_TEXT_H

#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"

/* Appends the text in quotes, with escapes, like strconv.Quote ("%q"). */
void text_quote(struct buf *out, struct slice s);
/* Reads a quoted string at the start of the text, with the escapes of text_quote, octal ones and
 * \u, and removes it from the text. Returns ERR_INVALID if there is none; `out` may then have a
 * part of it. */
int text_unquote(struct slice *text, struct buf *out) MUST_CHECK;
/* Parse a number in base 10, or (`_hex`) an ID as quoratectl prints it; only `_i64` accepts a sign.
 * Return ERR_INVALID and append strconv's message to error: `strconv.ParseUint: parsing "zz":
 * invalid syntax`. */
int text_hex_u64(const char *text, uint64_t *value, struct buf *error) MUST_CHECK;
int text_hex_i64(const char *text, int64_t *value, struct buf *error) MUST_CHECK;
int text_i64(const char *text, int64_t *value, struct buf *error) MUST_CHECK;
int text_bool(const char *text, int64_t *value, struct buf *error) MUST_CHECK;
/* Parses a duration like time.ParseDuration, with its error messages. */
int text_duration(const char *text, int64_t *ns, struct buf *error) MUST_CHECK;
/* Appends a size such as "20 kB" or "1.6 GB" (powers of 1000). */
void text_size(struct buf *out, uint64_t bytes);
/* Checks a peer URL like etcd. Returns ERR_INVALID and appends the message to error. */
int text_check_url(struct slice url, struct buf *error) MUST_CHECK;

#endif
