/* Watches of a client: one stream for all of them, which is opened again at another endpoint when
 * it breaks. Each watch then continues after the last revision that it has received, so it misses
 * no event and gets none twice. This is the watcher of etcd's client 3.4. */
#ifndef CLIENT_WATCHER_H
#define CLIENT_WATCHER_H

#include "client/client.h"
#include "pb/rpc.pb-c.h"

struct client_watcher;

/* One watch. The caller owns it, sets it to zero before its first use, and keeps it at a fixed
 * address until `ended` or the end of the watcher. */
struct client_watch {
    /* Called with events or, if there are none, with a progress notification. The response is
     * borrowed. */
    void (*received)(struct client_watch *watch, const Etcdserverpb__WatchResponse *response);
    /* Called when the watch has ended, with the error text of etcd's client; borrowed. `last` is
     * the server's final response; NULL if the watch was refused or the stream has failed. */
    void (*ended)(struct client_watch *watch, struct slice text,
                  const Etcdserverpb__WatchResponse *last);
    /* Called each time that a server has created the watch; may be NULL. */
    void (*began)(struct client_watch *watch);
    void *data;
    bool created; /* read-only: a server has created the watch on the newest stream */

    /* Private fields, which only the watcher uses. */
    struct list link;
    /* The request to send on a new stream; start_revision is updated. */
    Etcdserverpb__WatchCreateRequest request;
    struct buf bytes; /* key and range_end of `request` */
    int64_t id;
};

/* Creates a watcher, which borrows the client. needs_leader: the stream ends with "etcdserver: no
 * leader" when its member has had no leader for some time. */
struct client_watcher *client_watcher_new(struct client *client, bool needs_leader);
/* Ends all watches without calling `ended`. client_close ends them too, but calls `ended`; the
 * watcher may be freed after that. */
void client_watcher_free(struct client_watcher *watcher);
/* Sets client_call.prefers for the first stream. */
void client_watcher_prefer(struct client_watcher *watcher, uint8_t endpoint);
/* Begins a watch. The request is copied; its watch_id and fragment are ignored. */
void client_watch_begin(struct client_watcher *watcher, struct client_watch *watch,
                        const Etcdserverpb__WatchCreateRequest *request);
/* Gives up the stream with all that is unread, and continues the watches on a new one. Allowed in
 * the callbacks. */
void client_watcher_reopen(struct client_watcher *watcher);
/* Stops or resumes reading from the connection of the watches, as client_pause does for a call. */
void client_watcher_pause(struct client_watcher *watcher, bool on);
/* Asks the server for a progress notification, which every watch receives. */
void client_watcher_ask_progress(struct client_watcher *watcher);

#endif
