/* Finds etcd's ports in the pod's URLs, and checks the namespace and the cluster domain in them. */
#include <stdlib.h>

#include "base/text.h"
#include "reading.h"

#define USUAL_DOMAIN    "cluster.local"
#define POD_DOMAIN_MAX  180
#define VALUE_BYTES_MAX 4096
#define MATCHES_MAX     64 /* that are examined */
#define VARIABLE_BYTES  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* If the text begins with a variable of etcd's container, returns its value instead. */
static const char *resolved(const struct reading *r, const char *text)
{
    if (*text != '$') {
        return text;
    }
    const char *name = text + strspn(text, "$({");
    const struct slice wanted = slice_of(name, strspn(name, VARIABLE_BYTES));
    ARRAY_EACH (v, r->manifest->container.variables) {
        if (v->value != NULL && slice_eq_str(wanted, v->name)) {
            text = v->value;
        }
    }
    return text;
}

/* Returns the start of the label or the variable that ends before `end`. */
static const char *part_before(const struct reading *r, const char *end)
{
    while (end > r->pod_text && strchr(VARIABLE_BYTES "-$(){}", end[-1]) != NULL) {
        end--;
    }
    return end;
}

static struct slice label_at(const struct reading *r, const char *text)
{
    text = resolved(r, text);
    return slice_of(text, strspn(text, LABEL_BYTES));
}

/* Returns the NAME of the first SERVICE.NAME.svc that can be of the pods' own Service. */
static const char *find_namespace(struct reading *r)
{
    const char *at = r->pod_text;
    for (int i = 0; i < MATCHES_MAX && (at = strstr(at, ".svc")) != NULL; i++) {
        const char *start = part_before(r, at++);
        const struct slice name = label_at(r, start);
        if (name.len > 0 && start > r->pod_text && start[-1] == '.') {
            const char *service = part_before(r, start - 1);
            const char *own = r->manifest->service_name;
            if (*service == '$' || (*own != '\0' && slice_eq_str(label_at(r, service), own))) {
                return text_copy_slice(r->mem, name);
            }
        }
    }
    return r->manifest->namespace_name;
}

static const char *find_domain(struct reading *r)
{
    const char *at = strstr(r->pod_text, USUAL_DOMAIN) == NULL ? r->pod_text : "";
    for (int i = 0; i < MATCHES_MAX && (at = strstr(at, ".svc.")) != NULL; i++) {
        at += strlen(".svc.");
        const char *text = resolved(r, at);
        size_t len = strspn(text, LABEL_BYTES);
        while (len > 0 && text[len] == '.' && strspn(text + len + 1, LABEL_BYTES) > 0) {
            len += 1 + strspn(text + len + 1, LABEL_BYTES);
        }
        if (len > 0) {
            return mem_strdup(r->mem, text, len);
        }
    }
    return USUAL_DOMAIN;
}

/* Only the user can tell a typing error from the names of their cluster. */
static void check_names(struct reading *r)
{
    const struct manifest *m = r->manifest;
    const char *name = r->set->namespace_name != NULL ? m->namespace_name : find_namespace(r);
    const char *domain = r->cluster_domain != NULL ? m->cluster_domain : find_domain(r);
    if (strcmp(name, m->namespace_name) != 0 || strcmp(domain, m->cluster_domain) != 0) {
        reading_omit(r, r->container, ALWAYS,
                     "the pods run in %s.svc.%s, but their URLs have %s.svc.%s; correct them, or "
                     "pass --namespace %s.svc.%s",
                     m->namespace_name, m->cluster_domain, name, domain, name, domain);
    }
}

/* Returns the port of the first URL in a list that other pods can reach; 0: unknown. */
static uint16_t port_of_urls(const struct reading *r, const char *text)
{
    struct slice urls = slice_of(text, strcspn(text, " \n"));
    for (int i = 0; i < MATCHES_MAX && urls.len > 0; i++) {
        const struct slice url = slice_cut(&urls, ',');
        size_t start = url.len;
        while (start > 0 && url.ptr[start - 1] != ':') {
            start--;
        }
        if (start > 0 && text_find(url, "//127.") < 0 && text_find(url, "//localhost") < 0) {
            const unsigned long port =
                strtoul(resolved(r, (const char *)url.ptr + start), NULL, 10);
            return port <= UINT16_MAX ? (uint16_t)port : 0;
        }
    }
    return 0;
}

static uint16_t port_of_setting(const struct reading *r, const char *name)
{
    const char *at = r->pod_text;
    uint16_t port = 0;
    for (int i = 0; i < MATCHES_MAX && port == 0 && (at = strstr(at, name)) != NULL; i++) {
        at += strlen(name);
        at += strspn(at, "=: \"'");
        port = port_of_urls(r, at);
        port = port != 0 ? port : port_of_urls(r, resolved(r, at));
    }
    return port;
}

struct text_list addresses_setting(const struct reading *r, const char *flag, const char *variable)
{
    const char *const names[] = {flag, variable};
    struct text_list values = {0};
    for (size_t n = 0; n < COUNT(names); n++) {
        const char *at = r->pod_text;
        for (int i = 0; i < MATCHES_MAX && (at = strstr(at, names[n])) != NULL; i++) {
            at += strlen(names[n]);
            const size_t separators = strspn(at, "=: \"'");
            const char *value = resolved(r, at + separators);
            const size_t len = strcspn(value, " \n\"';");
            if (separators > 0 && len > 0) {
                text_list_add(&values, mem_strdup(r->mem, value, MIN(len, (size_t)VALUE_BYTES_MAX)),
                              r->mem);
            }
        }
    }
    return values;
}

struct text_list addresses_metrics_ports(const struct reading *r)
{
    const struct text_list values =
        addresses_setting(r, "listen-metrics-urls", "ETCD_LISTEN_METRICS_URLS");
    struct text_list ports = {0};
    for (size_t i = 0; i < values.count; i++) {
        for (const char *at = values.items[i];
             ports.count < MATCHES_MAX && (at = strchr(at, ':')) != NULL;) {
            const unsigned long port = strtoul(resolved(r, ++at), NULL, 10);
            if (port != 0) {
                text_list_add(&ports, text_printf(r->mem, "%lu", port), r->mem);
            }
        }
    }
    return ports;
}

static uint16_t find_port(struct reading *r, const char *role, const char *variable, uint16_t usual)
{
    const struct tree *declared = field_maps(r, r->container, "ports");
    const char *flag = text_printf(r->mem, "listen-%s-urls", role);
    const bool is_set = strstr(r->pod_text, flag) != NULL || strstr(r->pod_text, variable) != NULL;
    uint16_t port = port_of_setting(r, flag);
    bool has_usual = declared == NULL &&
                     (!is_set || text_has_name(r->pod_text, text_printf(r->mem, "%d", usual)));
    port = port != 0 ? port : port_of_setting(r, variable);
    TREE_EACH (t, declared) {
        const uint16_t number = (uint16_t)field_integer(r, t, "containerPort", UINT16_MAX, 0);
        has_usual |= number == usual;
        if (port == 0 && strstr(field_text(r, t, "name", ""), role) != NULL) {
            port = number;
        }
    }
    if (port == 0 && !has_usual) {
        reading_omit(r, declared, MANIFEST_ON_FAILURE,
                     "etcd's %s port is assumed to be %d; add a port with the name `%s`", role,
                     usual, role);
    }
    return port != 0 ? port : usual;
}

void addresses_find_domain_and_ports(struct reading *r)
{
    struct manifest *m = r->manifest;
    m->cluster_domain = r->cluster_domain != NULL ? r->cluster_domain : USUAL_DOMAIN;
    check_names(r);
    m->client_port = find_port(r, "client", "ETCD_LISTEN_CLIENT_URLS", SCENARIO_CLIENT_PORT);
    m->peer_port = find_port(r, "peer", "ETCD_LISTEN_PEER_URLS", SCENARIO_PEER_PORT);
    if (m->client_port == m->peer_port) {
        reading_fail(r, r->container, "etcd has the port %d for both clients and peers",
                     m->peer_port);
    }
    if (strlen(m->service_name) + strlen(m->namespace_name) + strlen("..svc.") +
            strlen(m->cluster_domain) >
        POD_DOMAIN_MAX) {
        reading_fail(r, NULL, "the full name of the Service has more than %d characters",
                     POD_DOMAIN_MAX);
    }
}
