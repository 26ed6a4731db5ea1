/* The HTTP requests of `random-edges` that are no calls. Each is two of the clients' checks. */
#ifndef JOURNAL_HTTP_REQUESTS_H
#define JOURNAL_HTTP_REQUESTS_H

#include "journal/journal.h"

/* Returns the request that a LOAD_CHECK_RESPONSE ends; NULL for other checks. */
static inline const struct client_check *journal_request_of(const struct journal *journal,
                                                            const struct client_check *response)
{
    const struct client_check *it = response;
    while (response->subject == LOAD_CHECK_RESPONSE && it > journal->client_checks.items) {
        it--;
        if (it->subject == LOAD_CHECK_REQUEST && strcmp(it->client, response->client) == 0) {
            return it;
        }
    }
    return NULL;
}

#endif
