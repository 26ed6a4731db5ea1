/* The members of a profile: which files belong to which member. */
#include <stdlib.h>

#include "base/sort.h"
#include "impl.h"
#include "plan/plan.h"

struct profile_member *profile_add_member(struct profile *p, enum membership role)
{
    p->overflowed |= p->total == COUNT(p->members);
    p->total = MIN(p->total + 1, COUNT(p->members));
    if (role == MEMBERSHIP_VOTER && p->listed) {
        role = MEMBERSHIP_UNLISTED;
    }
    p->members[p->total - 1] = (struct profile_member){.role = role};
    return &p->members[p->total - 1];
}

struct profile_member *profile_member_by_id(struct profile *p, uint64_t id)
{
    for (size_t i = 0; i < p->total && id != 0; i++) {
        if (p->members[i].id == id || p->members[i].running_id == id) {
            return &p->members[i];
        }
    }
    return NULL;
}

static struct slice address_of(struct slice url)
{
    ptrdiff_t scheme = text_find(url, "://");
    url = text_trim(scheme >= 0 ? slice_from(url, (size_t)scheme + strlen("://")) : url);
    return slice_cut(&url, '/');
}

bool urls_share_address(const char *urls, const char *others)
{
    if (urls == NULL || others == NULL) {
        return false;
    }
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        struct slice address = address_of(slice_cut(&rest, ','));
        for (struct slice more = slice_str(others); more.len > 0;) {
            if (slice_eq(address, address_of(slice_cut(&more, ',')))) {
                return true;
            }
        }
    }
    return false;
}

static bool is_local(const char *url)
{
    static const char *const hosts[] = {"127.", "localhost:", "[::1]", "0.0.0.0:", "[::]"};
    for (size_t i = 0; i < COUNT(hosts); i++) {
        if (slice_starts_with(address_of(slice_str(url)), hosts[i])) {
            return true;
        }
    }
    return false;
}

/* True if a client on another machine reaches this member, and no other, at this URL. */
static bool leads_to(const struct profile *p, const struct profile_member *m, const char *url)
{
    if (p->count > 1 && is_local(url) && m->peer_urls != NULL && !is_local(m->peer_urls)) {
        return false;
    }
    for (size_t i = 0; i < p->count && m->role <= MEMBERSHIP_LEARNER; i++) {
        const struct profile_member *other = &p->members[i];
        if (other != m && urls_share_address(other->client_urls, url)) {
            return urls_share_address(m->status.endpoint, url);
        }
    }
    return true;
}

const char *profile_own_url(const struct profile *p, const struct profile_member *m)
{
    for (struct slice rest = slice_str(m->client_urls != NULL ? m->client_urls : "");
         rest.len > 0;) {
        struct slice part = slice_cut(&rest, ',');
        const char *url = mem_strdup(p->mem, (const char *)part.ptr, part.len);
        if (leads_to(p, m, url)) {
            return url;
        }
    }
    return NULL;
}

const char *profile_endpoint(const struct profile *p, const struct profile_member *m)
{
    const char *url = profile_own_url(p, m);
    if (url == NULL && m->status.endpoint != NULL && leads_to(p, m, m->status.endpoint)) {
        return m->status.endpoint;
    }
    return url;
}

const char *resolved_setting(const struct settings *settings, const char *name)
{
    const char *value = settings != NULL ? settings_value(settings, name) : NULL;
    return value != NULL && !settings_is_unresolved(value) ? value : NULL;
}

/* k3s and RKE2 append a dash and 8 hexadecimal digits to the host name. */
static bool is_called(const struct profile_member *m, const char *name)
{
    if (m->name == NULL || name == NULL || strncmp(m->name, name, strlen(name)) != 0) {
        return false;
    }
    const char *suffix = m->name + strlen(name);
    return *suffix == '\0' || (*suffix == '-' && strspn(suffix + 1, "0123456789abcdef") == 8);
}

static struct profile_member *member_by_name(struct profile *p, const char *name)
{
    for (size_t i = 0; i < p->total; i++) {
        if (is_called(&p->members[i], name)) {
            return &p->members[i];
        }
    }
    return NULL;
}

struct profile_member *profile_member_by_settings(struct profile *p,
                                                  const struct settings *settings)
{
    struct profile_member *m = member_by_name(p, resolved_setting(settings, "name"));
    const char *urls = resolved_setting(settings, "initial-advertise-peer-urls");
    for (size_t i = 0; i < p->total && m == NULL; i++) {
        if (urls_share_address(p->members[i].peer_urls, urls)) {
            m = &p->members[i];
        }
    }
    return m;
}

struct profile_member *profile_identify(struct profile *p, const char *name,
                                        const struct settings *settings, struct slice metrics)
{
    const char *own_name = resolved_setting(settings, "name");
    struct profile_member *m = member_by_name(p, name);
    if (m == NULL) {
        m = profile_member_by_id(p, metrics_member_id(metrics));
    }
    if (m == NULL) {
        m = profile_member_by_settings(p, settings);
    }
    if (m == NULL) {
        m = profile_add_member(p, MEMBERSHIP_VOTER);
        m->peer_urls = resolved_setting(settings, "initial-advertise-peer-urls");
    }
    if (m->name == NULL || m->health == HEALTH_UNSTARTED) {
        m->name = own_name != NULL ? own_name : name;
        m->lacks_name = false;
    }
    if (m->client_urls == NULL) {
        m->client_urls = resolved_setting(settings, "advertise-client-urls");
    }
    m->settings = settings;
    m->directory = name;
    return m;
}

size_t profile_list_length(struct mem *mem, struct slice text)
{
    struct plan plan;
    struct buf why = {.mem = mem};
    plan_init(&plan, mem);
    return plan_take_list(&plan, text, &why) == 0 ? plan.member_count : 0;
}

int profile_take_members(struct profile *p, const char *path, struct slice text, struct buf *why)
{
    struct plan plan;
    struct buf words = {.mem = p->mem};
    bool has_voter = false;
    plan_init(&plan, p->mem);
    if (plan_take_list(&plan, text, &words) != 0) {
        const char *cause = buf_cstr(&words);
        buf_printf(why,
                   "%s: %.*s\n--members needs the output of `etcdctl member list` or `talosctl "
                   "etcd members`;\nthat of `etcdctl endpoint status` belongs to --status",
                   path, (int)strcspn(cause, "\n"), cause);
        return ERR_USAGE;
    }
    for (size_t i = 0; i < plan.member_count; i++) {
        const struct plan_member *listed = &plan.members[i];
        bool votes = plan.now.role[i] == PLAN_VOTER;
        struct profile_member *m =
            profile_add_member(p, votes ? MEMBERSHIP_VOTER : MEMBERSHIP_LEARNER);
        m->name = listed->name;
        m->id = listed->id != NULL ? strtoull(listed->id, NULL, 16) : 0;
        m->peer_urls = listed->peer_url;
        m->client_urls = listed->client_urls;
        m->status.failed = plan.now.process[i] == PLAN_DOWN;
        m->health = plan.now.process[i] == PLAN_UNSTARTED ? HEALTH_UNSTARTED : HEALTH_UNKNOWN;
        m->lacks_name = m->health == HEALTH_UNSTARTED;
        m->has_started = m->health != HEALTH_UNSTARTED;
        has_voter |= votes;
        buf_printf(&words, "%s%s%s", i > 0 ? ", " : "", m->name, votes ? "" : " (learner)");
    }
    if (!has_voter) {
        buf_printf(why, "%s: the list has no voter", path);
        return ERR_USAGE;
    }
    p->listed = true;
    profile_note(p, path, "%s", buf_cstr(&words));
    for (struct slice rest = buf_slice(&plan.warnings); rest.len > 0;) {
        struct slice line = text_line(&rest);
        profile_warn(p, slice_cut(&line, ';')); /* the rest names options of `plan` */
    }
    return 0;
}

void member_note_id(struct profile_member *m, uint64_t id)
{
    if (m->id == 0) {
        m->id = id;
    } else if (id != 0 && id != m->id) {
        m->running_id = id;
    }
}

/* Without a member list, a peer is one of the members whose ID is unknown, or a further one. */
static void add_peer(struct profile *p, uint64_t id)
{
    struct profile_member *m = NULL;
    for (size_t i = 0; i < p->total; i++) {
        struct profile_member *other = &p->members[i];
        if (other->id == 0 && other->role == MEMBERSHIP_VOTER && !profile_member_responds(other)) {
            m = other;
        }
    }
    if (m == NULL) {
        m = profile_add_member(p, MEMBERSHIP_VOTER);
    }
    m->id = id;
}

void profile_add_peers(struct profile *p, const struct profile_member *m)
{
    for (size_t i = 0; i < m->metrics.links.count && !p->listed; i++) {
        if (profile_member_by_id(p, m->metrics.links.items[i].id) == NULL) {
            add_peer(p, m->metrics.links.items[i].id);
        }
    }
}

static int by_role(const void *left, const void *right, void *unused)
{
    const struct profile_member *a = left;
    const struct profile_member *b = right;
    (void)unused;
    return (int)a->role - (int)b->role;
}

void profile_sort_members(struct profile *p)
{
    sort_stable(p->members, p->total, sizeof(p->members[0]), by_role, NULL, p->mem);
    p->count = 0;
    while (p->count < p->total && p->members[p->count].role == MEMBERSHIP_VOTER) {
        p->count++;
    }
}

const char *profile_names(const struct profile *p, uint32_t set)
{
    struct buf out = {.mem = p->mem};
    for (size_t i = 0; i < p->total; i++) {
        if ((set >> i & 1) != 0) {
            const char *separator = set >> i == 1 ? " and " : ", ";
            buf_printf(&out, "%s%s", out.len > 0 ? separator : "", p->members[i].name);
        }
    }
    return buf_cstr(&out);
}
