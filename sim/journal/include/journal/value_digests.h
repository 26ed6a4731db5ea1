/* Digests stand for the large values of applications, so that the log of calls stays small.
 *
 * A digest has the first bytes of its value, then a hash of the whole, then dots up to the value's
 * length. The log and the model store a run of equal bytes only once. Digests have the sizes of
 * their values and are equal if those are, and they sort alike unless two values begin alike. */
#ifndef JOURNAL_VALUE_DIGESTS_H
#define JOURNAL_VALUE_DIGESTS_H

#include "base/map.h"
#include "pb/pb.h"

#define DIGEST_KEPT_BYTES 4096

struct value_digests {
    size_t count;
    bool sort_differently; /* two different values have the same first bytes */
    struct map beginnings; /* the hash of a value, by that of its first bytes */
};

void value_digests_init(struct value_digests *digests, struct mem *mem);
/* Replaces the large values in an unpacked message. Returns true if it had any. */
bool value_digests_apply(struct value_digests *digests, ProtobufCMessage *message);
/* True if `digest` is the digest of `value`. */
bool value_has_digest(struct slice value, struct slice digest);

#endif
