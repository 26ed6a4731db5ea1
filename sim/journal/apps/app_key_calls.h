/* How the decoder fills struct app_keys. The functions that take the decoder do nothing if the
 * instance has none. `request` is an index in app_requests.list. */
#ifndef JOURNAL_APP_KEY_CALLS_H
#define JOURNAL_APP_KEY_CALLS_H

#include "journal/app_keys.h"
#include "pb/rpc.pb-c.h"

/* app_key_calls.c */
/* True if the next two functions need the requests of this method. */
bool app_keys_need(const struct app_decoder *d, enum call_method method);
void app_keys_note_request(struct app_decoder *d, const ProtobufCMessage *request);
/* `response` is NULL unless the call was served. */
void app_keys_note_end(struct app_decoder *d, enum call_method method, const void *request,
                       const struct slice *response);
void app_keys_note_unread(struct app_decoder *d);

/* app_key_watches.c */
void app_keys_request_watch(struct app_decoder *d, size_t request,
                            const Etcdserverpb__WatchCreateRequest *create);
/* For the response that creates the watch, to be called right after app_watch_begin. */
void app_keys_note_watch(struct app_decoder *d, size_t request,
                         const Etcdserverpb__WatchResponse *response);

/* app_keys.c */
/* Notes a grant or a renewal. A TTL of 0 or less says that the lease does not exist. */
void app_keys_note_ttl(struct app_decoder *d, int64_t id, int64_t ttl_s, bool is_renewal);
void app_keys_end_process(struct app_decoder *d);
struct used_lease *app_keys_use_lease(struct app_keys *keys, int64_t id);
void app_keys_send_put(struct app_keys *keys, struct slice key, int64_t lease);
void app_keys_put(struct app_keys *keys, struct slice key, int64_t lease, int64_t now_ns);
void app_keys_delete(struct app_keys *keys, struct key_span span, int64_t now_ns);
bool app_keys_has_leased(const struct app_keys *keys, struct slice key, int64_t now_ns);
void app_keys_add_read(struct app_keys *keys, struct key_read read,
                       const Etcdserverpb__ResponseHeader *header);
/* Borrows the span, and takes the member and its revision from the header. */
void app_keys_add_receipt(struct app_keys *keys, struct key_receipt receipt,
                          const Etcdserverpb__ResponseHeader *header);
/* Notes another client's key that would keep the instance from getting a lock. */
void app_keys_add_rival(struct app_keys *keys, struct slice key, int64_t now_ns);
/* Returns INT64_MAX if it was never noted. */
int64_t app_keys_rival_since(const struct app_keys *keys, struct slice key);
void app_keys_add_contest(struct app_keys *keys, struct key_span span, bool is_won, int64_t now_ns);
struct key_span app_keys_copy_span(struct app_keys *keys, struct key_span span);

#endif
