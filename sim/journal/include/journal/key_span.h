/* Ranges of keys in one form, whether a request has named a key, a prefix or two ends. */
#ifndef JOURNAL_KEY_SPAN_H
#define JOURNAL_KEY_SPAN_H

#include "base/slice.h"

struct key_span {
    struct slice begin;
    struct slice end; /* the first key after it; empty: it has no end */
};

/* Returns the span of a request's `key` and `range_end`. It borrows them and `scratch`. */
struct key_span key_span_of(struct slice key, struct slice range_end, struct buf *scratch);
struct key_span key_span_of_prefix(struct slice prefix, struct mem *mem);
bool key_span_has(struct key_span span, struct slice key);
bool key_span_covers(struct key_span outer, struct key_span inner);
bool key_span_is_single(struct key_span span);
/* The spans must overlap. */
struct key_span key_span_intersection(struct key_span a, struct key_span b);
/* Returns a prefix that all keys of the span have. */
struct slice key_span_prefix(struct key_span span);
uint64_t key_span_hash(struct key_span span, uint64_t seed);

struct slice key_common_prefix(struct slice a, struct slice b);
bool key_has_prefix(struct slice key, struct slice prefix);
/* Returns the key up to and including its last slash. */
struct slice key_directory(struct slice key);
/* True for `7`, `node2` or `694d8a`, but not for `v1` or `k8s`. */
bool key_word_looks_like_id(struct slice word);

#endif
