/* Finds the members that have moved. etcd keeps peer URLs in its data and ignores the flags after
 * its first start, so its peers go on dialling the old address. Without a quorum there is no member
 * list, and only their logs show that. */
#include "base/text.h"
#include "base/url.h"
#include "impl.h"

static bool is_numeric(const char *host)
{
    return host[strspn(host, "0123456789.")] == '\0' || strchr(host, ':') != NULL;
}

static bool is_wildcard(const char *urls)
{
    return urls == NULL || strstr(urls, "//0.0.0.0") != NULL || strstr(urls, "//[::]") != NULL;
}

/* True if a dial of this address is certainly for none of the URLs. A log has the numeric address
 * of a name, unless that did not resolve. */
static bool misses(struct mem *mem, const char *address, const char *urls)
{
    bool has_port = strchr(address, ':') != NULL;
    struct url dialled;
    if (urls == NULL ||
        url_parse(slice_str(text_printf(mem, "http://%s%s", address, has_port ? "" : ":1")),
                  &dialled) != 0) {
        return false;
    }
    for (struct slice rest = slice_str(urls); rest.len > 0;) {
        struct url own;
        if (url_parse(slice_cut(&rest, ','), &own) != 0) {
            return false;
        }
        bool may_be_host =
            strcmp(own.host, dialled.host) == 0 || (has_port && !is_numeric(own.host));
        if (may_be_host && (!has_port || own.port == dialled.port)) {
            return false;
        }
    }
    return true;
}

/* The advertised URL alone may just be outdated. So the member must not listen at the address
 * either; or, if it listens on all of its machine's, it must run although the dial fails. */
static bool has_left(struct mem *mem, const struct profile_member *m, const char *address)
{
    const char *listens = resolved_setting(m->settings, "listen-peer-urls");
    if (!misses(mem, address, resolved_setting(m->settings, "initial-advertise-peer-urls"))) {
        return false;
    }
    if (!is_wildcard(listens)) {
        return misses(mem, address, listens);
    }
    bool dials_too = false;
    ARRAY_EACH (dial, m->log.dials) {
        dials_too |= dial->address != NULL;
    }
    return m->health != HEALTH_UP && (profile_member_responds(m) || dials_too);
}

void profile_find_old_addresses(struct profile *p)
{
    for (size_t i = 0; i < p->total; i++) {
        const struct member_log *log = &p->members[i].log;
        ARRAY_EACH (dial, log->dials) {
            struct profile_member *m =
                dial->address != NULL ? profile_member_by_id(p, dial->peer_id) : NULL;
            /* A list with the new address is newer than the log. */
            bool is_outdated = m != NULL && p->listed &&
                               misses(p->mem, dial->address, m->peer_urls) && p->has_leader;
            if (m != NULL && !is_outdated && has_left(p->mem, m, dial->address)) {
                m->old_address = dial->address;
                m->old_address_evidence = text_printf(p->mem, "%s:%zu", log->path, dial->line);
            }
        }
    }
}
