/* The replicated state of one member as a list of named items, so that what two members serve, or a
 * member and its database, can be compared. Values of keys appear only as their size and hash. */
#ifndef JOURNAL_MEMBER_STATE_H
#define JOURNAL_MEMBER_STATE_H

#include "client/client.h"
#include "journal/audit.h"
#include "pb/rpc.pb-c.h"

struct state_item {
    enum state_kind kind;
    bool is_enabled; /* of STATE_SETTING */
    struct slice name;
    const char *value; /* in words; NULL: a deletion, which member_state_finish applies */
    int64_t lease;     /* with which the item expires; 0: none */
    const struct listed_member *member; /* of STATE_MEMBER; otherwise NULL */
};

/* Everything is allocated from `mem`, and freed with its pool. */
struct member_state {
    struct mem *mem;
    uint64_t covered; /* bit(STATE_…) of the kinds that were read */
    int64_t revision;
    int64_t read_ns;
    ARRAY(struct state_item) items;
};

struct member_state *member_state_new(struct mem *mem);
/* The texts are copied. A later item replaces an earlier one of the same kind and name. */
struct state_item *member_state_add(struct member_state *state, enum state_kind kind,
                                    struct slice name, const char *value);
void member_state_add_key(struct member_state *state, const Mvccpb__KeyValue *kv);
void member_state_add_lease(struct member_state *state, int64_t id);
void member_state_add_user(struct member_state *state, struct slice name, char *const *roles,
                           size_t count);
void member_state_add_role(struct member_state *state, struct slice name,
                           Authpb__Permission *const *permissions, size_t count);
void member_state_add_alarm(struct member_state *state, const Etcdserverpb__AlarmMember *alarm);
void member_state_add_member(struct member_state *state, const Etcdserverpb__Member *member);
void member_state_add_authentication(struct member_state *state, bool enabled);
/* Adds what a successful read has shown. */
void member_state_add_response(struct member_state *state, const struct client_method *method,
                               const void *request, const void *response);

/* Sorts the items. To be called before an item is looked up. */
void member_state_finish(struct member_state *state);
/* These return an item, its value, and a member; NULL if the state lacks it. */
const struct state_item *member_state_item(const struct member_state *state, enum state_kind kind,
                                           struct slice name);
const char *member_state_find(const struct member_state *state, enum state_kind kind,
                              struct slice name);
const struct listed_member *member_state_member(const struct member_state *state, uint64_t id);
/* Ignores case, because servers store the scheme in lower case. */
bool listed_member_has_url(const struct listed_member *member, const char *url);

/* Return the names of items: of a lease or member, and of an alarm. */
struct slice state_name_of_id(struct mem *mem, uint64_t id);
struct slice state_name_of_alarm(struct mem *mem, Etcdserverpb__AlarmType type, uint64_t member);
/* Returns "key", "lease" and so on. */
const char *state_kind_name(enum state_kind kind);

#endif
