/* Lookups of names. A name is one of the world's hosts or has a record in DNS; every node sees a
 * new name at once. */
#include "base/assert.h"
#include "base/fmt.h"
#include "impl.h"

struct lookup {
    struct list link;
    struct process *process;
    /* The caller's request: `host` for the addresses of a host, `services` for the servers of a
     * service. The other field is NULL. */
    struct env_resolve *host;
    struct env_services *services;
    struct engine_event answer;
    char name[];
};

static void lookup_free(struct lookup *lookup)
{
    struct world *world = lookup->process->world;
    engine_cancel(&world->engine, &lookup->answer);
    list_remove(&lookup->link);
    mem_free(world->mem, lookup);
}

static struct lookup *lookup_new(struct process *process, const char *name,
                                 void (*answer)(struct engine_event *event))
{
    struct engine *engine = &process->world->engine;
    size_t len = strlen(name);
    struct lookup *lookup = mem_zalloc(process->world->mem, 1, sizeof(*lookup) + len + 1);
    memcpy(lookup->name, name, len);
    lookup->process = process;
    lookup->answer.run = answer;
    lookup->answer.kind = ENGINE_RESOLVE;
    lookup->answer.node = process->node->number;
    list_push_back(&process->lookups, &lookup->link);
    engine_set(engine, &lookup->answer, engine->now_ns + net_dns_wait(process->world->net, name));
    return lookup;
}

/* Host names ----------------------------------------------------------------------------------- */

static void host_call(struct process *process, void *ctx)
{
    struct env_resolve *owner = ctx;
    (void)process;
    owner->done(owner, owner->address[0] != '\0' ? 0 : ERR_NOT_FOUND);
}

/* Answers a lookup. The name is looked up now, not at the request, so an answer includes names that
 * were added in between. */
static void host_answer(struct engine_event *event)
{
    struct lookup *lookup = container_of(event, struct lookup, answer);
    struct process *process = lookup->process;
    struct env_resolve *owner = lookup->host;
    const char *address = net_dns_address(process->world->net, lookup->name);
    const struct host *host = address != NULL ? host_by_address(process->world, address) : NULL;
    fmt(owner->address, sizeof(owner->address), "%s", host != NULL ? host_address(host) : "");
    owner->impl = NULL;
    lookup_free(lookup);
    process_turn(process, host_call, owner);
}

void sim_resolve(struct env *env, struct env_resolve *resolve, const char *host)
{
    struct lookup *lookup = lookup_new(env_enter(env), host, host_answer);
    lookup->host = resolve;
    resolve->impl = lookup;
}

void sim_resolve_cancel(struct env *env, struct env_resolve *resolve)
{
    (void)env_enter(env);
    lookup_free(resolve->impl);
    resolve->impl = NULL;
}

/* Services ------------------------------------------------------------------------------------- */

static void services_call(struct process *process, void *ctx)
{
    struct env_services *owner = ctx;
    (void)process;
    owner->done(owner, owner->count > 0 ? 0 : ERR_NOT_FOUND);
}

static void services_answer(struct engine_event *event)
{
    struct lookup *lookup = container_of(event, struct lookup, answer);
    struct process *process = lookup->process;
    struct env_services *owner = lookup->services;
    owner->count = net_dns_find(process->world->net, lookup->name, &owner->at);
    owner->impl = NULL;
    lookup_free(lookup);
    process_turn(process, services_call, owner);
}

void sim_find_services(struct env *env, struct env_services *services, const char *name)
{
    struct lookup *lookup = lookup_new(env_enter(env), name, services_answer);
    lookup->services = services;
    services->impl = lookup;
    services->asked[0] = '\0';
}

void sim_find_services_cancel(struct env *env, struct env_services *services)
{
    (void)env_enter(env);
    lookup_free(services->impl);
    services->impl = NULL;
}

void lookups_drop(struct process *process)
{
    while (!list_empty(&process->lookups)) {
        lookup_free(container_of(process->lookups.next, struct lookup, link));
    }
}
