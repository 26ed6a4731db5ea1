/* Base64 (RFC 4648). */
#ifndef BASE_BASE64_H
#define BASE_BASE64_H

#include "base/err.h"
#include "base/slice.h"

enum base64_form {
    BASE64_STANDARD, /* section 4, with padding; decoding skips line ends, as Go does */
    BASE64_URL,      /* section 5, without padding; decoding takes only what encoding writes */
};

void base64_add(struct buf *out, struct slice bytes, enum base64_form form);
/* Appends the decoded bytes. ERR_PROTO: the text is malformed at the offset *bad. */
MUST_CHECK int base64_read(struct buf *out, struct slice text, enum base64_form form, size_t *bad);

#endif
