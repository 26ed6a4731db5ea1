/* Compares the answer of a call with one state of users and roles. */
#ifndef ANSWERS_QUESTION_H
#define ANSWERS_QUESTION_H

#include "audit.h"
#include "model/auth.h"

struct question {
    const struct exchange *x;
    struct unpacked u;
    struct model_range watched; /* instead of `u`, for the creation of a watch */
    struct span span;
    int error; /* of the answer */
    /* The results for the last state that was compared. */
    int expected;
    const char *difference;
};

bool question_agrees(struct audit *a, struct question *q, const struct model_auth *auth);
/* True if the member decides the question when the call arrives, by its own state. */
bool question_is_local(const struct audit *a, const struct question *q);

#endif
