/* Tells which changes of a member's URLs follow from those that an effect names, and which have to.
 */
#include "base/macros.h"
#include "base/text.h"
#include "effect.h"

const struct url_flags *url_flags_of(const char *name)
{
    static const struct url_flags rows[] = {
        {"peer-urls", "initial-advertise-peer-urls", "listen-peer-urls"},
        {"client-urls", "advertise-client-urls", "listen-client-urls"}};
    for (const struct url_flags *row = rows; row < rows + COUNT(rows); row++) {
        if (text_is_among(name, (const char *[]){row->listed, row->advertised, row->listening},
                          3)) {
            return row;
        }
    }
    return NULL;
}

struct url_parts {
    struct slice scheme;
    struct slice host;
    struct slice port;
};

static struct url_parts parts_of(struct slice url)
{
    const struct slice scheme = slice_cut(&url, ':');
    size_t end = url.len;
    while (end > 0 && url.ptr[end - 1] != ':') {
        end--;
    }
    return (struct url_parts){scheme, slice_of(url.ptr, end), slice_from(url, end)};
}

static bool has_same_host(struct slice a, struct slice b)
{
    return slice_eq(parts_of(a).host, parts_of(b).host);
}

static bool has_same_scheme_and_port(struct slice a, struct slice b)
{
    return slice_eq(parts_of(a).scheme, parts_of(b).scheme) &&
           slice_eq(parts_of(a).port, parts_of(b).port);
}

/* The list may be NULL, here and below. */
static bool list_has(const char *list, struct slice url,
                     bool (*is_like)(struct slice, struct slice))
{
    for (struct slice rest = slice_str(list != NULL ? list : ""); rest.len > 0;) {
        if (is_like(slice_cut(&rest, ','), url)) {
            return true;
        }
    }
    return false;
}

/* True if each URL of the list is in the other one, or is advertised. One at a host of the other
 * list, such as 127.0.0.1, only needs an advertised scheme and port. */
static bool is_within(const char *list, const char *other, const char *advertised)
{
    bool is_found = true;
    for (struct slice rest = slice_str(list != NULL ? list : ""); rest.len > 0;) {
        const struct slice url = slice_cut(&rest, ',');
        is_found &= list_has(other, url, slice_eq) || list_has(advertised, url, slice_eq) ||
                    (list_has(other, url, has_same_host) &&
                     list_has(advertised, url, has_same_scheme_and_port));
    }
    return is_found;
}

bool urls_follow_effect(const struct comparison *c, const struct state_change *change,
                        size_t member)
{
    const struct url_flags *urls = url_flags_of(change->name);
    if (urls == NULL) {
        return false;
    }
    const bool by_list = effect_names_setting(c->effect, urls->listed);
    if (!by_list && !effect_names_setting(c->effect, urls->advertised)) {
        return false;
    }
    const enum state_topic topic = by_list ? TOPIC_MEMBERS : TOPIC_SETTINGS;
    const char *named = by_list ? urls->listed : urls->advertised;
    return is_within(change->after, change->before, state_value(c->after, topic, named, member)) &&
           is_within(change->before, change->after, state_value(c->before, topic, named, member));
}

static bool has_host(struct slice url, const char *host)
{
    const struct slice part = parts_of(url).host; /* such as "//10.0.0.1:" */
    return host != NULL && part.len > strlen("//:") &&
           slice_eq_str(slice_of(part.ptr + strlen("//"), part.len - strlen("//:")), host);
}

static bool serves_others_at(struct slice listener, struct slice url)
{
    return has_same_scheme_and_port(listener, url) && !has_host(listener, "127.0.0.1") &&
           !has_host(listener, "localhost") && !has_host(listener, "[::1]");
}

/* Returns a client URL on its own machine that the member advertises in vain; NULL: it has none. */
static const char *unserved_url(const struct comparison *c, size_t member)
{
    const struct member_spec *spec = c->journal->members[member].spec;
    const char *grpc = state_value(c->after, TOPIC_SETTINGS, "listen-client-urls", member);
    const char *http = state_value(c->after, TOPIC_SETTINGS, "listen-client-http-urls", member);
    const char *urls = state_value(c->after, TOPIC_SETTINGS, "advertise-client-urls", member);
    for (struct slice rest = slice_str(urls != NULL ? urls : ""); rest.len > 0;) {
        const struct slice url = slice_cut(&rest, ',');
        const bool is_own =
            has_host(url, spec->host) || has_host(url, spec->name) || has_host(url, spec->dns_name);
        if (is_own && !list_has(grpc, url, serves_others_at) &&
            !list_has(http, url, serves_others_at)) {
            return text_copy_slice(c->journal->mem, url);
        }
    }
    return NULL;
}

void check_client_listeners(struct comparison *c)
{
    const struct url_flags *urls = url_flags_of("client-urls");
    struct finding f = {.topic = TOPIC_SETTINGS, .name = urls->listening, .fact = urls->listening};
    if (effect_names_setting(c->effect, urls->listening) ||
        !(effect_names_setting(c->effect, urls->listed) ||
          effect_names_setting(c->effect, urls->advertised))) {
        return;
    }
    for (uint64_t rest = c->after->members; rest != 0; rest &= rest - 1) {
        f.members |= unserved_url(c, first_member(rest)) != NULL ? rest & -rest : 0;
    }
    if (f.members != 0) {
        const size_t i = first_member(f.members);
        f.what = text_printf(c->journal->mem, "%s advertises %s, and its %s is %s",
                             c->journal->members[i].spec->name,
                             printable(c->journal, unserved_url(c, i)), f.fact,
                             value_in_words(c->journal, state_value(c->after, f.topic, f.fact, i)));
        *PUSH(c->journal, c->findings) = f;
    }
}

/* True if the member has the client URLs that the effect names, and that names some. */
static bool has_named_client_urls(const struct journal *journal, const struct runbook_effect *e,
                                  size_t member)
{
    const struct cluster_state *after = &journal->runbook->states->after;
    bool is_named = false;
    ARRAY_EACH (named, e->settings) {
        if (url_flags_of(named->name) != url_flags_of("client-urls")) {
            continue;
        }
        const enum state_topic topic = named->is_of_member_list ? TOPIC_MEMBERS : TOPIC_SETTINGS;
        if (!setting_fits(journal, after, member, named,
                          state_value(after, topic, named->name, member))) {
            return false;
        }
        is_named = true;
    }
    return is_named;
}

static bool serves_at_another_port(const struct journal *journal, size_t member)
{
    const struct cluster_state *after = &journal->runbook->states->after;
    const struct slice usual = parts_of(slice_str(journal->members[member].spec->client_url)).port;
    const char *listeners = state_value(after, TOPIC_SETTINGS, "listen-client-urls", member);
    const char *urls = state_value(after, TOPIC_SETTINGS, "advertise-client-urls", member);
    for (struct slice rest = slice_str(urls != NULL ? urls : ""); rest.len > 0;) {
        const struct slice url = slice_cut(&rest, ',');
        if (!slice_eq(parts_of(url).port, usual) && list_has(listeners, url, serves_others_at)) {
            return true;
        }
    }
    return false;
}

uint64_t members_at_named_port(const struct journal *journal)
{
    const struct runbook_effect effect = effect_of_run(journal);
    uint64_t members = 0;
    for (size_t i = 0; i < journal->member_count; i++) {
        const struct member_view *m = &journal->members[i];
        if (m->deaf_to_clients && m->tls_problem == NULL && m->published && m->leader != 0 &&
            !m->lost_directory && has_named_client_urls(journal, &effect, i) &&
            serves_at_another_port(journal, i)) {
            members |= bit(i);
        }
    }
    return members;
}
