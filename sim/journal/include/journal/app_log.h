/* Adds the calls that are read from the connections of applications to journal.calls.
 *
 * A call is sent when the program has written its request, and ends when it has read the result.
 * Whatever a member does for the call lies in between, under any fault. A retry is a new call.
 *
 * The log gets digests for large values (journal/value_digests.h), and stand-ins for the passwords
 * and tokens that only an application knows. */
#ifndef JOURNAL_APP_LOG_H
#define JOURNAL_APP_LOG_H

#include "journal/call_logins.h"
#include "journal/value_digests.h"

/* The memory that the calls of all applications of a run may take. Later ones are not logged. */
#define APP_LOG_MIB_MAX 256

struct app_log {
    struct value_digests digests;
    bool has_unknown_user; /* a token was not issued in the log, or a password has no exact stand-in
                            */

    /* Private fields. */
    struct journal *journal;
    struct call_logins logins;
    struct map open;      /* the calls that the log has, by client_event.call */
    struct map passwords; /* the stand-in for each, by its hash */
    uint64_t bytes;
};

struct app_log *app_log_new(struct journal *journal);
/* Returns the log's client for a new process. Its calls are checked if `source` says so. */
struct call_client *app_log_begin(struct app_log *log, const char *name, enum call_source source);
/* Takes an event of a call of the v3 API. `endpoint` is the URL by which the journal knows the
 * server. Returns the index of the call that the event has added; otherwise CALL_NONE. */
uint32_t app_log_note(struct app_log *log, struct call_client *client,
                      const struct client_event *event, const char *endpoint);
/* True if the log tells the user and the password of each call as the members saw them. */
bool app_log_knows_users(const struct app_log *log);

#endif
