/* Draws the commands of etcdctl for leases, locks, elections and mirrors. */
#include "base/text.h"
#include "etcdctl.h"
#include "scenario/target.h"

/* A lease gets a key, is kept alive, and is then described or revoked. */

static void draw_format(struct etcdctl *e)
{
    e->command->format =
        (enum etcdctl_format)ONE_OF(&e->rng, OUTPUT_JSON, OUTPUT_SIMPLE, OUTPUT_FIELDS);
}

static void draw_last_use(struct etcdctl *e)
{
    Etcdserverpb__LeaseTimeToLiveRequest look;
    Etcdserverpb__LeaseRevokeRequest revoke;
    etcdserverpb__lease_time_to_live_request__init(&look);
    etcdserverpb__lease_revoke_request__init(&revoke);
    look.id = revoke.id = (int64_t)e->lease;
    draw_format(e);
    if (one_in(e, 5)) {
        etcdctl_begin(e, COMMAND_UNARY, METHOD_LEASE_LEASES, "lease list");
        e->command->limit_ns = 0; /* it ignores --command-timeout */
        return;
    }
    if (one_in(e, 2)) {
        etcdctl_begin(e, COMMAND_UNARY, METHOD_LEASE_TIME_TO_LIVE, "lease timetolive");
        e->command->limit_ns = 0; /* likewise */
        look.keys = etcdctl_option(e, 2, "--keys");
        etcdctl_expect(e, &look.base);
    } else {
        etcdctl_begin(e, COMMAND_UNARY, METHOD_LEASE_REVOKE, "lease revoke");
        etcdctl_expect(e, &revoke.base);
    }
    etcdctl_add(e, "%llx", (unsigned long long)e->lease);
}

static void draw_keep_alive(struct etcdctl *e)
{
    Etcdserverpb__LeaseKeepAliveRequest request;
    etcdserverpb__lease_keep_alive_request__init(&request);
    request.id = (int64_t)e->lease;
    etcdctl_begin(e, COMMAND_KEEP_ALIVE, METHOD_LEASE_KEEP_ALIVE, "lease keep-alive");
    etcdctl_add(e, "%llx", (unsigned long long)e->lease);
    etcdctl_expect(e, &request.base);
    if (etcdctl_option(e, 3, "--once")) {
        e->command->kind = COMMAND_RENEWAL;
    } else {
        etcdctl_look_after(e, rng_range(&e->rng, SEC_NS, 8 * SEC_NS));
    }
    e->sequel = draw_last_use;
}

static void draw_leased_put(struct etcdctl *e)
{
    etcdctl_put_leased(e, e->lease);
    e->sequel = draw_keep_alive;
}

static void take_lease(struct etcdctl *e)
{
    struct mem *mem = timeline_of(e)->mem;
    for (const struct call *call = NULL; (call = etcdctl_next_call(e->command, call)) != NULL;) {
        Etcdserverpb__LeaseGrantResponse *granted =
            call->method == METHOD_LEASE_GRANT ? call_response(call, mem) : NULL;
        if (granted != NULL) {
            e->lease = (uint64_t)granted->id;
            e->sequel = draw_leased_put;
            pb_free(mem, &granted->base);
        }
    }
}

void etcdctl_lease(struct etcdctl *e)
{
    Etcdserverpb__LeaseGrantRequest grant;
    etcdserverpb__lease_grant_request__init(&grant);
    grant.ttl = rng_range(&e->rng, 2, 5);
    etcdctl_begin(e, COMMAND_UNARY, METHOD_LEASE_GRANT, "lease grant");
    etcdctl_add(e, "%d", (int)grant.ttl);
    etcdctl_expect(e, &grant.base);
    draw_format(e);
    e->follow_up = take_lease;
}

/* Locks and elections ---------------------------------------------------------------------------*/

static void begin_claim(struct etcdctl *e, const char *command, const char *name)
{
    etcdctl_begin(e, COMMAND_CLAIM, METHOD_TXN, command);
    etcdctl_add(e, "%s", name);
    e->command->key = name;
    e->gives_up = one_in(e, 4);
    etcdctl_look_after(e, rng_range(&e->rng, 100 * MS_NS, 4 * SEC_NS));
}

void etcdctl_lock(struct etcdctl *e)
{
    begin_claim(e, "lock", "etcdctl-lock");
    etcdctl_add(e, "--ttl=%d", (int)rng_range(&e->rng, 2, 5));
}

void etcdctl_elect(struct etcdctl *e)
{
    begin_claim(e, "elect", "etcdctl-election");
    etcdctl_add(e, "%s-%llu", e->instance->spec->name, (unsigned long long)++e->values);
}

/* Mirrors ---------------------------------------------------------------------------------------*/

/* The mirror copies the keys of the other commands to another prefix in the same cluster. */
void etcdctl_mirror(struct etcdctl *e)
{
    struct timeline *t = timeline_of(e);
    struct etcdctl_command *c = e->command;
    const struct tls_files *tls = &t->platform->client_files;
    const char *user = e->instance->app->user;
    struct slice urls = slice_str(etcdctl_endpoints(e));
    struct slice destination = slice_cut(&urls, ',');
    etcdctl_begin(e, COMMAND_MIRROR, METHOD_WATCH, "make-mirror");
    c->key = KEY_PREFIX;
    c->destination =
        text_printf(t->journal->mem, LOAD_KEY_PREFIX "mirror-%s/", e->instance->spec->name);
    etcdctl_add(e, "--prefix=%s", c->key);
    etcdctl_add(e, "--dest-prefix=%s", c->destination);
    if (slice_starts_with(destination, "https:")) {
        etcdctl_add(e, "--dest-cacert=%s", tls->authorities);
        etcdctl_add(e, "--dest-cert=%s", tls->certificate);
        etcdctl_add(e, "--dest-key=%s", tls->key);
    }
    if (user != NULL && target_api_minor(t->journal->options.target) >= 5) {
        etcdctl_add(e, "--dest-user=%s", user);
    }
    etcdctl_add(e, "%.*s", (int)destination.len, (const char *)destination.ptr);
    c->endpoints = 2;
    e->mirrored_bytes = SIZE_MAX;
    etcdctl_look_after(e, rng_range(&e->rng, SEC_NS, 6 * SEC_NS));
}
