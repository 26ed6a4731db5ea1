/* Compares URLs whose hosts are written in different ways: a name and its address, or two names of
 * one host. */
#include "hosts.h"
#include "base/text.h"
#include "base/url.h"
#include "list.h"

void membership_hosts_init(struct membership_hosts *hosts, struct mem *mem)
{
    *hosts = (struct membership_hosts){.mem = mem};
}

void membership_hosts_fini(struct membership_hosts *hosts)
{
    for (size_t i = 0; i < hosts->count; i++) {
        mem_free(hosts->mem, hosts->at[i].name);
    }
    mem_free(hosts->mem, hosts->at);
    hosts->at = NULL;
    hosts->count = 0;
}

static const struct membership_host *find(const struct membership_hosts *hosts, const char *name)
{
    for (size_t i = 0; i < hosts->count; i++) {
        if (strcmp(hosts->at[i].name, name) == 0) {
            return &hosts->at[i];
        }
    }
    return NULL;
}

static bool is_ipv4(const char *host)
{
    while ((*host >= '0' && *host <= '9') || *host == '.') {
        host++;
    }
    return *host == '\0';
}

void membership_hosts_add(struct membership_hosts *hosts, const struct member_urls *urls)
{
    for (size_t i = 0; i < urls->count; i++) {
        struct url url;
        if (url_parse(urls->at[i], &url) != 0 || url.local || is_ipv4(url.host) ||
            find(hosts, url.host) != NULL) {
            continue;
        }
        hosts->at = mem_resize(hosts->mem, hosts->at, (hosts->count + 1) * sizeof(*hosts->at));
        hosts->at[hosts->count++] =
            (struct membership_host){.name = text_copy(hosts->mem, url.host)};
    }
}

const char *hosts_unknown(const struct membership_hosts *hosts, const struct member_urls *urls)
{
    for (size_t i = 0; i < urls->count && hosts != NULL; i++) {
        struct url url;
        if (url_parse(urls->at[i], &url) == 0 && !url.local) {
            const struct membership_host *host = find(hosts, url.host);
            if (host != NULL && host->address[0] == '\0') {
                return host->name;
            }
        }
    }
    return NULL;
}

/* Returns the numeric address of the URL's host if it is known, else the host as written in the
 * URL. */
static const char *address_of(const struct membership_hosts *hosts, const struct url *url)
{
    const struct membership_host *host = url->local ? NULL : find(hosts, url->host);
    return host != NULL && host->address[0] != '\0' ? host->address : url->host;
}

bool membership_same_url(struct slice a, struct slice b, const struct membership_hosts *hosts)
{
    struct url x;
    struct url y;
    if (slice_eq(a, b) || hosts == NULL || url_parse(a, &x) != 0 || url_parse(b, &y) != 0) {
        return slice_eq(a, b);
    }
    return x.secure == y.secure && x.local == y.local && x.port == y.port &&
           strcmp(address_of(hosts, &x), address_of(hosts, &y)) == 0;
}

bool hosts_same_urls(const struct member_urls *a, const struct member_urls *b,
                     const struct membership_hosts *hosts)
{
    struct member_urls left = *b;
    if (membership_same_urls(a, b)) {
        return true;
    }
    if (a->count != b->count || hosts == NULL) {
        return false;
    }
    for (size_t i = 0; i < a->count; i++) {
        size_t j = 0;
        while (j < left.count && !membership_same_url(a->at[i], left.at[j], hosts)) {
            j++;
        }
        if (j == left.count) {
            return false;
        }
        left.at[j] = left.at[--left.count];
    }
    return true;
}
