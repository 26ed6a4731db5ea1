/* The revisions that no answer claims for its own write. */
#ifndef RESPONSES_GAPS_H
#define RESPONSES_GAPS_H

#include "verifier.h"

/* What an answer shows of the change of one key at such a revision. */
struct clue {
    struct model_key *key;
    const struct exchange *by;
    uint64_t value_hash;
    int64_t lease;
    unsigned open; /* fields that no answer shows */
    bool deletion;
    bool survives;               /* a response shows that the put was the key's last change */
    uint32_t response;           /* the number of the last response that has shown the change */
    const struct clue *opposite; /* the put or deletion of the same key and revision, or NULL */
    struct clue *next;           /* of the same revision */
};

/* Fills the map with lists of clues, by revision. */
void clues_collect(struct verifier *a, struct map *clues);
/* Makes the model's next revision from the clues and the pending writes. */
void gaps_fill(struct verifier *a, const struct clue *clues);
/* Checks that the keys are gone which an Unlock, Resign or LeaseRevoke had to delete. */
void gaps_check_removal(struct verifier *a, const struct exchange *x, const struct unpacked *u);
/* Checks that each of these revisions can have a cause of its own. */
void gaps_count(struct verifier *a);

#endif
