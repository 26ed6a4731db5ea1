/* Finds what a manifest has only within URLs: the namespace, the cluster domain and etcd's ports.
 */
#include <stdlib.h>

#include "reading.h"

#define USUAL_DOMAIN   "cluster.local"
#define NAMESPACE_MAX  63
#define POD_DOMAIN_MAX 180
#define MATCHES_MAX    64 /* that are examined */
#define VARIABLE_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* Returns the NAME of the first SERVICE.NAME.svc in the object, or NULL. */
static const char *namespace_in(struct reading *r, const struct object *object)
{
    const char *prefix = manifest_format(r->mem, "%s.", r->manifest->service_name);
    for (const char *at = tree_words(object->tree, r->mem); (at = strstr(at, prefix)) != NULL;) {
        at += strlen(prefix);
        const size_t len = strspn(at, LABEL_BYTES);
        if (len > 0 && len <= NAMESPACE_MAX && strncmp(at + len, ".svc", strlen(".svc")) == 0) {
            return mem_strdup(r->mem, at, len);
        }
    }
    return NULL;
}

void addresses_find_namespace(struct reading *r)
{
    const char *name =
        r->set->namespace_name != NULL ? r->set->namespace_name : namespace_in(r, r->set);
    ARRAY_EACH (o, r->objects) {
        if (name == NULL && strcmp(o->kind, "ConfigMap") == 0) {
            name = namespace_in(r, o);
        }
    }
    if (name != NULL && r->set->namespace_name == NULL && strcmp(name, "default") != 0) {
        reading_warn(
            r, "the pods run in the namespace %s, which their URLs name; --namespace sets another",
            name);
    }
    r->manifest->namespace_name = name != NULL ? name : "default";
}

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
            const char *domain = mem_strdup(r->mem, text, len);
            reading_warn(r, "the cluster domain is %s, which the URLs of the pods name", domain);
            return domain;
        }
    }
    return USUAL_DOMAIN;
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

static uint16_t find_port(struct reading *r, const char *role, const char *variable, uint16_t usual)
{
    const struct tree *declared = field_maps(r, r->container, "ports");
    uint16_t port = port_of_setting(r, manifest_format(r->mem, "listen-%s-urls", role));
    bool has_usual = declared == NULL;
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
    m->cluster_domain = find_domain(r);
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
