/* Compares and prints messages of any type, by their descriptors. Texts are allocated from
 * `scratch`, and are shortened for people. */
#ifndef RESPONSES_FIELDS_H
#define RESPONSES_FIELDS_H

#include "pb/pb.h"

/* Returns the first difference, such as "kvs[0].version is 3, and the model expects 2", or NULL. */
const char *fields_difference(struct mem *scratch, const void *expected, const void *got);
/* Returns the fields that do not have their default value, without headers. */
const char *fields_text(struct mem *scratch, const void *message);
const char *fields_quoted(struct mem *scratch, struct slice bytes);

#endif
