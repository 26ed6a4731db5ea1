/* Derives configurations from membership changes, as etcd's ValidateConfigurationChange does. */
#include "base/each.h"
#include "base/hash.h"
#include "base/varint.h"
#include "log.h"
#include "rafthttp/fields.h"

enum {
    CHANGE_FIELD_TYPE = 2,
    CHANGE_FIELD_ID = 3,
    CHANGE_FIELD_CONTEXT = 4 /* the member as JSON */
};
enum {
    STATE_FIELD_VOTERS = 1,
    STATE_FIELD_LEARNERS = 2,
    STATE_FIELD_OUTGOING = 3
};

/* Returns what follows the first occurrence of `word`; empty: there is none. */
static struct slice text_after(struct slice text, const char *word)
{
    while (text.len > 0 && !slice_starts_with(text, word)) {
        text = slice_from(text, 1);
    }
    return slice_from(text, strlen(word));
}

static void remember(struct change_history *history, struct change change, uint64_t url)
{
    ARRAY_EACH (past, history->past) {
        if (past->change.index == change.index && past->change.id == change.id &&
            past->change.kind == change.kind && past->url == url) {
            return;
        }
    }
    *ARRAY_PUSH(history->mem, history->past) = (struct past_change){change, url};
}

struct change change_decode(struct change_history *history, index_t index, struct slice data)
{
    struct etcd_fields f;
    if (!etcd_fields_read(data, &f) || f.numbers[CHANGE_FIELD_TYPE] > CHANGE_ADD_LEARNER) {
        return (struct change){CHANGE_UNKNOWN, 0, index};
    }
    struct slice json = f.bytes[CHANGE_FIELD_CONTEXT];
    struct change change = {(enum change_kind)f.numbers[CHANGE_FIELD_TYPE],
                            f.numbers[CHANGE_FIELD_ID], index};
    if (change.kind == CHANGE_ADD_VOTER && text_after(json, "\"isPromote\":true").len > 0) {
        change.kind = CHANGE_PROMOTE;
    }
    struct slice urls = text_after(json, "\"peerURLs\":[\"");
    for (bool more = urls.len > 0; more;) {
        struct slice url = slice_cut(&urls, '"');
        remember(history, change, hash64(url.ptr, url.len, 0) | 1);
        more = slice_starts_with(urls, ",\"");
        urls = slice_from(urls, 2);
    }
    remember(history, change, 0);
    return change;
}

static const struct contact *contact_of(const struct change_history *history, member_id_t id)
{
    ARRAY_EACH (contact, history->contacts) {
        if (contact->id == id) {
            return contact;
        }
    }
    return NULL;
}

void history_note_contact(struct change_history *history, member_id_t id, index_t index)
{
    if (contact_of(history, id) == NULL) {
        *ARRAY_PUSH(history->mem, history->contacts) = (struct contact){id, index};
    }
}

unsigned config_roles(const struct config *config, member_id_t id)
{
    for (size_t i = 0; i < config->count; i++) {
        if (config->members[i].id == id) {
            return config->members[i].roles;
        }
    }
    return ROLE_ABSENT;
}

static void set_roles(struct config *config, member_id_t id, unsigned roles)
{
    size_t i = 0;
    while (i < config->count && config->members[i].id != id) {
        i++;
    }
    if (roles == ROLE_ABSENT) {
        if (i < config->count) {
            config->members[i] = config->members[--config->count];
        }
    } else if (i == MEMBERS_MAX) {
        config->known = false;
    } else {
        config->members[i] = (struct config_member){id, roles};
        config->count += i == config->count;
    }
}

/* True if a log had a change of this kind for the same member at a lower index. */
static bool follows(const struct change_history *history, const struct change *change,
                    enum change_kind kind)
{
    ARRAY_EACH (past, history->past) {
        if (past->change.kind == kind && past->change.id == change->id &&
            past->change.index < change->index) {
            return true;
        }
    }
    return false;
}

/* True if the other member may have a peer URL that the change asks for. */
static bool may_have_url(const struct change_history *history, member_id_t other,
                         const struct change *change)
{
    bool known = false;
    ARRAY_EACH (own, history->past) {
        if (own->change.id != other || own->url == 0 || own->change.index >= change->index) {
            continue;
        }
        known = true;
        ARRAY_EACH (asked, history->past) {
            if (asked->url == own->url && asked->change.id == change->id &&
                asked->change.index == change->index) {
                return true;
            }
        }
    }
    return !known;
}

/* etcd rejects a removed ID, a peer URL that is in use, and more learners than --max-learners. */
static bool may_reject_addition(const struct config *config, const struct change *change,
                                const struct change_history *history)
{
    bool may = follows(history, change, CHANGE_REMOVE);
    for (size_t i = 0; i < config->count && !may; i++) {
        const struct config_member *other = &config->members[i];
        may = (change->kind == CHANGE_ADD_LEARNER && (other->roles & ROLE_LEARNER) != 0) ||
              may_have_url(history, other->id, change);
    }
    return may;
}

/* etcd 3.4 proposes the promotion of any ID, and rejects it when it applies it. So a promotion does
 * not show that the learner's addition was accepted. An earlier append to it does. */
static unsigned roles_after_promotion(unsigned roles, const struct change *change,
                                      const struct change_history *history)
{
    const struct contact *contact = contact_of(history, change->id);
    const bool is_member = contact != NULL && contact->index < change->index &&
                           !follows(history, change, CHANGE_REMOVE);
    /* After an update, some releases take the learner for a voter, and reject its promotion. */
    const unsigned learner = follows(history, change, CHANGE_UPDATE) ? ROLE_LEARNER : 0;
    return ROLE_VOTER | learner | (is_member ? 0 : roles & ROLE_ABSENT);
}

void config_apply(struct config *config, const struct change *change,
                  const struct change_history *history)
{
    unsigned roles = config_roles(config, change->id);
    switch (change->kind) {
    case CHANGE_ADD_VOTER:
    case CHANGE_ADD_LEARNER:
        if ((roles & ROLE_ABSENT) != 0) {
            roles &= may_reject_addition(config, change, history) ? ~0U : ~(unsigned)ROLE_ABSENT;
            roles |= change->kind == CHANGE_ADD_VOTER ? ROLE_VOTER : ROLE_LEARNER;
        }
        break;
    case CHANGE_PROMOTE:
        if ((roles & ROLE_LEARNER) != 0) {
            roles = roles_after_promotion(roles, change, history);
        }
        break;
    case CHANGE_REMOVE: roles = ROLE_ABSENT; break;
    case CHANGE_UPDATE: break;
    case CHANGE_UNKNOWN: config->known = false; break;
    }
    set_roles(config, change->id, roles);
}

void config_decode(struct config *config, struct slice bytes)
{
    struct reader r = reader_of(bytes);
    config->known = bytes.len > 0;
    config->count = 0;
    while (r.len > 0 && !r.failed) {
        uint64_t tag = read_varint(&r);
        uint64_t value = read_varint(&r);
        if ((tag & 7) != 0 || tag >> 3 == STATE_FIELD_OUTGOING) {
            r.failed = true; /* etcd neither packs the IDs nor uses joint consensus */
        } else if (tag >> 3 == STATE_FIELD_VOTERS || tag >> 3 == STATE_FIELD_LEARNERS) {
            set_roles(config, value, tag >> 3 == STATE_FIELD_VOTERS ? ROLE_VOTER : ROLE_LEARNER);
        }
    }
    config->known = config->known && !r.failed;
}

bool config_allows(const struct config *config, const struct config *exact)
{
    bool allows = true;
    for (size_t i = 0; i < config->count; i++) {
        allows &= (config->members[i].roles & config_roles(exact, config->members[i].id)) != 0;
    }
    for (size_t i = 0; i < exact->count; i++) {
        allows &= (exact->members[i].roles & config_roles(config, exact->members[i].id)) != 0;
    }
    return allows;
}

bool config_has_quorum(const struct config *config,
                       bool (*agrees)(const void *context, member_id_t id), const void *context)
{
    size_t yes = 0;
    size_t no = 0;
    for (size_t i = 0; i < config->count; i++) {
        const struct config_member *member = &config->members[i];
        if ((member->roles & ROLE_VOTER) != 0 && agrees(context, member->id)) {
            yes++;
        } else if (member->roles == ROLE_VOTER) {
            no++;
        }
    }
    return yes > no;
}
