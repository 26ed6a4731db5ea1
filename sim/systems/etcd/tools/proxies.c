/* How etcd's gRPC proxy and gateway are configured and started. */
#include "base/text.h"
#include "cluster/tls.h"
#include "impl.h"
#include "scenario/target.h"

/* Inside the prefix of the loads, so that watches of other clients see these keys too. */
#define NAMESPACE_PREFIX LOAD_KEY_PREFIX "of-"
#define RESOLVER_TTL_S   3

static const char *address_of(const struct instance *proxy)
{
    return text_printf(proxy->process.timeline->journal->mem, "%s:%d", proxy->machine->address,
                       PROXY_PORT);
}

const char *proxy_namespace(const struct instance *proxy)
{
    if (proxy->option < PROXY_NAMESPACE) {
        return NULL;
    }
    return text_printf(proxy->process.timeline->journal->mem, NAMESPACE_PREFIX "%s/",
                       proxy->app->name);
}

static int64_t now_ns(void *journal)
{
    return journal_now(journal);
}

/* All instances of an application have the option of the first. */
static void pick_option(struct instance *proxy)
{
    struct timeline *t = proxy->process.timeline;
    struct rng rng = engine_rng(t->engine, "proxy-option", proxy->spec->app);
    if (proxy->spec->number > 1) {
        proxy->option = proxy[-1].option;
        proxy->own_calls = proxy[-1].own_calls;
        return;
    }
    uint32_t options = proxy->app->options != 0 ? proxy->app->options : 1U << PROXY_PLAIN;
    do {
        proxy->option = (enum proxy_option)rng_below(&rng, PROXY_OPTIONS);
    } while ((options >> proxy->option & 1) == 0);
    if (proxy->option >= PROXY_NAMESPACE) {
        proxy->own_calls = mem_alloc(t->journal->mem, sizeof(*proxy->own_calls));
        call_log_init(proxy->own_calls, t->journal->mem, now_ns, t->journal);
    }
    t->journal->has_writing_proxy |=
        proxy->option == PROXY_RESOLVER || proxy->option == PROXY_LEASING;
}

void proxy_make(struct instance *proxy)
{
    struct journal *journal = proxy->process.timeline->journal;
    if (proxy->app->tool != APP_GRPC_PROXY) {
        return;
    }
    pick_option(proxy);
    *PUSH(journal, journal->calls.proxies) = proxy_url(proxy);
    if (proxy->own_calls != NULL) {
        *PUSH(journal, proxy->own_calls->proxies) = proxy_url(proxy);
    }
}

static void add_option(struct instance *proxy, struct arguments *args)
{
    struct timeline *t = proxy->process.timeline;
    size_t before = args->count;
    if (proxy->option == PROXY_ORDERING) {
        *PUSH(t, *args) = "--experimental-serializable-ordering";
    } else if (proxy->option == PROXY_RESOLVER) {
        *PUSH(t, *args) = text_printf(
            t->journal->mem, "--resolver-prefix=" NAMESPACE_PREFIX "%s-resolver", proxy->app->name);
        *PUSH(t, *args) = text_printf(t->journal->mem, "--resolver-ttl=%d", RESOLVER_TTL_S);
    } else if (proxy->option >= PROXY_NAMESPACE) {
        *PUSH(t, *args) = text_printf(t->journal->mem, "--namespace=%s", proxy_namespace(proxy));
    }
    if (proxy->option == PROXY_LEASING) {
        *PUSH(t, *args) = "--experimental-leasing-prefix=_leasing/";
    }
    for (size_t i = before; i < args->count && proxy->process.view->starts == 0; i++) {
        journal_add_row(t->journal, ROW_PLAIN, proxy->spec->name,
                        text_printf(t->journal->mem, "has %s", args->items[i]));
    }
}

static void add_tls(struct instance *proxy, struct arguments *args)
{
    struct timeline *t = proxy->process.timeline;
    const struct tls_files *files = cluster_tls_proxy_files(&t->cluster);
    *PUSH(t, *args) = text_printf(t->journal->mem, "--cacert=%s", files->authorities);
    *PUSH(t, *args) = text_printf(t->journal->mem, "--cert=%s", files->certificate);
    *PUSH(t, *args) = text_printf(t->journal->mem, "--key=%s", files->key);
    if (proxy_serves_tls(proxy)) {
        *PUSH(t, *args) = text_printf(t->journal->mem, "--trusted-ca-file=%s", files->authorities);
        *PUSH(t, *args) = text_printf(t->journal->mem, "--cert-file=%s", files->certificate);
        *PUSH(t, *args) = text_printf(t->journal->mem, "--key-file=%s", files->key);
    }
}

const char *const *proxy_arguments(struct instance *proxy)
{
    struct timeline *t = proxy->process.timeline;
    const struct who_list *members = &proxy->spec->endpoints;
    bool is_gateway = proxy->app->tool == APP_GATEWAY;
    /* The gateway passes the bytes of its clients on, whether or not they are encrypted. */
    bool is_plain = is_gateway && !proxy_serves_tls(proxy);
    struct arguments args = {0};
    *PUSH(t, args) = t->journal->options.target->path;
    *PUSH(t, args) = is_gateway ? "gateway" : "grpc-proxy";
    *PUSH(t, args) = "start";
    *PUSH(t, args) = text_printf(t->journal->mem, "--listen-addr=%s", address_of(proxy));
    *PUSH(t, args) = text_printf(t->journal->mem, "--endpoints=%s",
                                 is_plain ? endpoints_of(t, members) : app_endpoints(t, members));
    if (is_gateway) {
        /* By default the gateway avoids a member for a minute after one failed dial. */
        *PUSH(t, args) = "--retry-delay=1s";
    } else {
        *PUSH(t, args) =
            text_printf(t->journal->mem, "--advertise-client-url=%s", address_of(proxy));
        *PUSH(t, args) = text_printf(t->journal->mem, "--metrics-addr=http://%s:%d",
                                     proxy->machine->address, PROXY_METRICS_PORT);
        add_option(proxy, &args);
    }
    if (!is_gateway && journal_has_tls_port(t->journal)) {
        add_tls(proxy, &args);
    }
    *PUSH(t, args) = NULL;
    return args.items;
}
