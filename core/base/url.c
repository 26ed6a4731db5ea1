#include "base/url.h"

#include "base/err.h"
#include "base/fmt.h"

#define LOCAL "unix:" /* first characters of the host in the URL of a Unix socket */

/* Removes the prefix, which is in lower case, from a text in upper or lower case. Returns false if
 * the text does not begin with it. */
static bool take(struct slice *s, const char *prefix)
{
    size_t len = strlen(prefix);
    for (size_t i = 0; i < len; i++) {
        uint8_t c = i < s->len ? s->ptr[i] : 0;
        if ((c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) != prefix[i]) {
            return false;
        }
    }
    *s = slice_from(*s, len);
    return true;
}

struct slice url_trim(struct slice text)
{
    while (text.len > 0 && (text.ptr[0] == ' ' || (text.ptr[0] >= '\t' && text.ptr[0] <= '\r'))) {
        text = slice_from(text, 1);
    }
    while (text.len > 0 && (text.ptr[text.len - 1] == ' ' ||
                            (text.ptr[text.len - 1] >= '\t' && text.ptr[text.len - 1] <= '\r'))) {
        text.len--;
    }
    return text;
}

static bool is_capital(char c)
{
    return c >= 'A' && c <= 'Z';
}

void url_lower_schemes(char *text)
{
    for (char *colon = text; (colon = strstr(colon, "://")) != NULL; colon++) {
        for (char *c = colon; c > text && (is_capital(c[-1]) || (c[-1] >= 'a' && c[-1] <= 'z'));) {
            c--;
            *c = (char)(is_capital(*c) ? *c - 'A' + 'a' : *c);
        }
    }
}

static int parse_port(struct slice text, uint16_t *port)
{
    uint64_t v = 0;
    if (text.len > 5 || slice_to_u64(text, &v) != 0 || v > UINT16_MAX) {
        return ERR_ADDR_INVALID;
    }
    *port = (uint16_t)v;
    return 0;
}

static int keep_host(struct slice host, struct url *url)
{
    if (host.len > HOST_LEN_MAX) {
        return ERR_ADDR_INVALID;
    }
    for (size_t i = 0; i < host.len; i++) {
        uint8_t c = host.ptr[i];
        if (c <= ' ' || c >= 0x7F || strchr("/?#@\\\"<>[]", c) != NULL) {
            return ERR_ADDR_INVALID;
        }
    }
    if (host.len > 0) {
        memcpy(url->host, host.ptr, host.len);
    }
    url->host[host.len] = '\0';
    /* In a URL, the '%' before the zone of an IPv6 address is written as %25 (RFC 6874). */
    char *zone = strstr(url->host, "%25");
    if (zone != NULL && zone[3] != '\0') {
        memmove(zone + 1, zone + 3, strlen(zone + 3) + 1);
    }
    return 0;
}

/* Parses "host:port", "[IPv6 address]:port" or ":port", which means all addresses. */
static int parse_host_port(struct slice s, struct url *url)
{
    size_t colon = s.len;
    while (colon > 0 && s.ptr[colon - 1] != ':') {
        colon--;
    }
    if (colon == 0) {
        return ERR_ADDR_INVALID;
    }
    struct slice host = slice_of(s.ptr, colon - 1);
    if (host.len >= 2 && host.ptr[0] == '[' && host.ptr[host.len - 1] == ']') {
        host = slice_of(host.ptr + 1, host.len - 2);
    } else if (slice_find(host, ':') >= 0) {
        return ERR_ADDR_INVALID;
    }
    int rv = keep_host(host, url);
    return rv != 0 ? rv : parse_port(slice_from(s, colon), &url->port);
}

static int parse_local(struct slice s, struct url *url)
{
    url->local = true;
    if (s.len == 0 || s.len + strlen(LOCAL) > HOST_LEN_MAX || slice_find(s, 0) >= 0) {
        return ERR_ADDR_INVALID;
    }
    fmt(url->host, sizeof(url->host), LOCAL "%.*s", (int)s.len, (const char *)s.ptr);
    return 0;
}

int url_parse(struct slice text, struct url *url)
{
    *url = (struct url){0};
    struct slice s = text;
    if (take(&s, "unixs://")) {
        url->secure = true;
        return parse_local(s, url);
    }
    if (take(&s, "unix://")) {
        return parse_local(s, url);
    }
    if (take(&s, "https://")) {
        url->secure = true;
    } else if (!take(&s, "http://")) {
        return ERR_ADDR_INVALID;
    }
    return parse_host_port(s, url);
}

int endpoint_parse(struct slice text, struct url *url)
{
    struct slice s = text;
    for (size_t i = 0; i + 2 < s.len; i++) {
        if (memcmp(s.ptr + i, "://", 3) == 0) {
            return url_parse(text, url);
        }
    }
    *url = (struct url){0};
    return parse_host_port(s, url);
}

const char *host_local_path(const char *host)
{
    return strncmp(host, LOCAL, strlen(LOCAL)) == 0 ? host + strlen(LOCAL) : NULL;
}

size_t host_port_format(char *out, size_t size, const char *host, uint16_t port)
{
    if (host_local_path(host) != NULL) {
        return fmt(out, size, "%s", host);
    }
    bool v6 = strchr(host, ':') != NULL;
    return fmt(out, size, v6 ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
}
