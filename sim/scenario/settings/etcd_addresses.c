#include "etcd_addresses.h"

#include <arpa/inet.h>

#include "base/array.h"
#include "base/each.h"
#include "base/text.h"
#include "base/url.h"

#define ADVERTISED      "initial-advertise-peer-urls"
#define DEFAULT_NAME    "default"
#define DEFAULT_PEER    "http://localhost:2380"
#define DEFAULT_CLUSTER DEFAULT_NAME "=" DEFAULT_PEER
#define URLS_MAX        1024 /* URLs are compared in pairs, so further ones of a list are ignored */

struct urls {
    ARRAY(const char *) texts;
};

static void add_url(struct urls *urls, struct slice text, struct mem *mem)
{
    if (urls->texts.count < URLS_MAX) {
        *ARRAY_PUSH(mem, urls->texts) = text_copy_slice(mem, url_trim(text));
    }
}

/* etcd takes an empty list for its default. */
static struct urls urls_of(const struct flag_list *flags, const char *name, const char *otherwise,
                           struct mem *mem)
{
    const char *value = flag_value_or(flags, name, "");
    struct urls urls = {0};
    for (struct slice rest = slice_str(*value != '\0' ? value : otherwise); rest.len > 0;) {
        add_url(&urls, slice_cut(&rest, ','), mem);
    }
    return urls;
}

static bool parse_tcp(const char *text, struct url *url)
{
    return url_parse(slice_str(text), url) == 0 && !url->local;
}

/* Returns one text for all spellings of a host that etcd does not look up; NULL for any other. */
static const char *literal_host(const char *host, char text[static INET6_ADDRSTRLEN])
{
    struct in6_addr address;
    if (strcmp(host, "localhost") == 0 || inet_pton(AF_INET, host, &address) == 1) {
        return host;
    }
    if (inet_pton(AF_INET6, host, &address) != 1 || IN6_IS_ADDR_V4MAPPED(&address)) {
        return NULL;
    }
    return inet_ntop(AF_INET6, &address, text, INET6_ADDRSTRLEN);
}

/* Listeners -------------------------------------------------------------------------------------*/

enum listen_key {
    LISTEN_PEERS,
    LISTEN_CLIENTS,
    LISTEN_HTTP,
    LISTEN_METRICS,
    LISTEN_KEYS
};

static const struct {
    const char *name;
    const char *otherwise;
} listen_keys[LISTEN_KEYS] = {
    [LISTEN_PEERS] = {"listen-peer-urls", DEFAULT_PEER},
    [LISTEN_CLIENTS] = {"listen-client-urls", "http://localhost:2379"},
    [LISTEN_HTTP] = {"listen-client-http-urls", ""},
    [LISTEN_METRICS] = {"listen-metrics-urls", ""},
};

struct listener {
    enum listen_key key;
    const char *text;
    struct url url;
    const char *address; /* to which it binds; NULL: all addresses, of IPv4 and IPv6 */
};

static const char *bound_address(const char *host, struct mem *mem)
{
    char text[INET6_ADDRSTRLEN];
    const char *literal = literal_host(host, text);
    const char *address = literal != NULL ? literal : host;
    if (strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0) {
        return NULL;
    }
    return strcmp(address, "localhost") == 0 ? "127.0.0.1" : text_printf(mem, "%s", address);
}

static bool is_for_clients(const struct listener *listener)
{
    return listener->key == LISTEN_CLIENTS || listener->key == LISTEN_HTTP;
}

static bool do_conflict(const struct listener *a, const struct listener *b, bool reuses_ports)
{
    if (a->url.port != b->url.port || a->url.port == 0) {
        return false;
    }
    /* Client URLs with the same text as their host share a socket, which only one key may name. */
    if (is_for_clients(a) && is_for_clients(b) && strcmp(a->url.host, b->url.host) == 0) {
        return a->key != b->key;
    }
    return !reuses_ports &&
           (a->address == NULL || b->address == NULL || strcmp(a->address, b->address) == 0);
}

static void check_listeners(struct etcd_file *file, struct mem *mem)
{
    const bool reuses_ports =
        strcmp(flag_value_or(&file->flags, "socket-reuse-port", "false"), "false") != 0;
    ARRAY(struct listener) earlier = {0};
    for (enum listen_key key = 0; key < LISTEN_KEYS; key++) {
        const struct urls urls =
            urls_of(&file->flags, listen_keys[key].name, listen_keys[key].otherwise, mem);
        ARRAY_EACH (text, urls.texts) {
            struct listener next = {.key = key, .text = *text};
            if (!parse_tcp(*text, &next.url)) {
                continue;
            }
            next.address = bound_address(next.url.host, mem);
            ARRAY_EACH (other, earlier) {
                if (do_conflict(other, &next, reuses_ports)) {
                    file->late_error = text_printf(
                        mem,
                        "%s has %s, whose address is already in use by %s of %s; remove one, or "
                        "give each its own port",
                        listen_keys[key].name, next.text, other->text,
                        listen_keys[other->key].name);
                    return;
                }
            }
            *ARRAY_PUSH(mem, earlier) = next;
        }
    }
}

/* The initial cluster ---------------------------------------------------------------------------*/

/* False if the URLs differ whatever their hosts resolve to (netutil.URLStringsEqual). */
static bool may_be_equal(const char *one, const char *other)
{
    struct url a;
    struct url b;
    char texts[2][INET6_ADDRSTRLEN];
    if (!parse_tcp(one, &a) || !parse_tcp(other, &b)) {
        return true;
    }
    const char *host = literal_host(a.host, texts[0]);
    const char *other_host = literal_host(b.host, texts[1]);
    return a.secure == b.secure && a.port == b.port &&
           (host == NULL || other_host == NULL || strcmp(host, other_host) == 0);
}

static bool may_be_among(struct urls urls, struct urls others)
{
    bool are_among = true;
    ARRAY_EACH (url, urls.texts) {
        bool is_among = false;
        ARRAY_EACH (other, others.texts) {
            is_among = is_among || may_be_equal(*url, *other);
        }
        are_among &= is_among;
    }
    return are_among;
}

/* `own` are the member's URLs in initial-cluster (ServerConfig.advertiseMatchesCluster). */
static bool may_advertise(const struct flag_list *flags, struct urls own, struct mem *mem)
{
    const struct urls advertised = urls_of(flags, ADVERTISED, DEFAULT_PEER, mem);
    /* etcd then advertises an address of the machine (UpdateDefaultClusterFromName). */
    if (strcmp(advertised.texts.items[0], DEFAULT_PEER) == 0 &&
        strstr(flag_value_or(flags, "listen-peer-urls", ""), "//0.0.0.0:") != NULL) {
        return true;
    }
    return own.texts.count == advertised.texts.count &&
           (own.texts.count == URLS_MAX ||
            (may_be_among(own, advertised) && may_be_among(advertised, own)));
}

static bool has_discovery(const struct flag_list *flags)
{
    return *flag_value_or(flags, "discovery", "") != '\0' ||
           *flag_value_or(flags, "discovery-srv", "") != '\0' ||
           *flag_value_or(flags, "discovery-token", "") != '\0';
}

/* Returns why a member without data does not start, or NULL (NewURLsMap, VerifyBootstrap,
 * VerifyJoinExisting). */
static const char *initial_cluster_error(const struct flag_list *flags, struct mem *mem)
{
    const char *cluster = flag_value_or(flags, "initial-cluster", DEFAULT_CLUSTER);
    const char *name = flag_value_or(flags, "name", DEFAULT_NAME);
    struct urls all = {0};
    struct urls own = {0};
    /* etcd replaces the default by what it discovers, or by the member's own name and URLs. */
    const bool is_default = strcmp(cluster, DEFAULT_CLUSTER) == 0;
    if (((is_default || *cluster == '\0') && has_discovery(flags)) ||
        (is_default && strcmp(name, DEFAULT_NAME) != 0)) {
        return NULL;
    }
    for (struct slice rest = slice_str(cluster); rest.len > 0;) {
        struct slice url = slice_cut(&rest, ',');
        if (url.len == 0) {
            continue;
        }
        const bool is_own = slice_eq_str(slice_cut(&url, '='), name);
        const char *text = text_copy_slice(mem, url_trim(url));
        if (strstr(text, "://") == NULL) {
            return "each member in initial-cluster must have the form NAME=URL";
        }
        if (text_is_among(text, all.texts.items, all.texts.count)) {
            return text_printf(mem, "initial-cluster has a duplicate URL, %s", text);
        }
        add_url(&all, url, mem);
        if (is_own) {
            add_url(&own, url, mem);
        }
    }
    if (own.texts.count == 0) {
        return text_printf(mem, "initial-cluster lacks the member's name, %s", name);
    }
    if (strcmp(flag_value_or(flags, "initial-cluster-state", ""), "existing") != 0 &&
        !may_advertise(flags, own, mem)) {
        return text_printf(mem, ADVERTISED " (%s) must be the URLs of %s in initial-cluster (%s)",
                           flag_value_or(flags, ADVERTISED, "default: " DEFAULT_PEER), name,
                           cluster);
    }
    return NULL;
}

/* Directories -----------------------------------------------------------------------------------*/

/* Returns the path with one slash after each part, and without the parts ".". */
static const char *as_prefix(const char *path, struct mem *mem)
{
    struct buf out = {.mem = mem};
    buf_add_str(&out, *path == '/' ? "/" : "./");
    for (struct slice rest = slice_str(path); rest.len > 0;) {
        const struct slice part = slice_cut(&rest, '/');
        if (part.len > 0 && !slice_eq_str(part, ".")) {
            buf_add_slice(&out, part);
            buf_add_u8(&out, '/');
        }
    }
    return buf_cstr(&out);
}

/* A new member replaces wal-dir as a whole (wal.Create), and exits when it looks for old snapshots
 * in the directory that it has thus removed. With max-snapshots 0 it does not look. */
static const char *wal_directory_error(const struct flag_list *flags, struct mem *mem)
{
    const char *wal = flag_value_or(flags, "wal-dir", "");
    const char *data = flag_value_or(flags, "data-dir", "");
    const char *member = as_prefix(text_printf(mem, "%s/member", data), mem);
    if (*wal == '\0' || *data == '\0' || strstr(member, "/../") != NULL ||
        strcmp(flag_value_or(flags, "max-snapshots", ""), "0") == 0 ||
        !slice_starts_with(slice_str(member), as_prefix(wal, mem))) {
        return NULL;
    }
    return "wal-dir holds the database of data-dir, which a new member then deletes; give the WAL "
           "a directory of its own";
}

void etcd_addresses_check(struct etcd_file *file, struct mem *mem)
{
    const char *proxy = flag_value_or(&file->flags, "proxy", "");
    if (strcmp(proxy, "on") == 0 || strcmp(proxy, "readonly") == 0) {
        return; /* a proxy is no member, and does not listen for peers */
    }
    check_listeners(file, mem);
    const char *error = initial_cluster_error(&file->flags, mem);
    file->bootstrap_error = error != NULL ? error : wal_directory_error(&file->flags, mem);
}
