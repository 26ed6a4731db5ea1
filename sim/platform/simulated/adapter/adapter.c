/* The servers of a store, and their hosts. */
#include "base/text.h"
#include "impl.h"

struct adapter *adapter_new(const struct adapter_options *options)
{
    struct adapter *adapter = mem_alloc(options->mem, sizeof(*adapter));
    *adapter =
        (struct adapter){.options = *options, .mem = options->mem, .engine = options->engine};
    buf_init(&options->record->last_error, options->mem);
    return adapter;
}

const char *adapter_host(const struct adapter *adapter, member_id_t id)
{
    for (size_t i = 0; i < adapter->hosts.count; i++) {
        if (driver_member_id(adapter->hosts.items[i]) == id) {
            return adapter->hosts.items[i];
        }
    }
    return NULL;
}

member_id_t adapter_add_host(struct adapter *adapter, struct slice host)
{
    char *text = text_copy_slice(adapter->mem, host);
    member_id_t id = driver_member_id(text);
    if (adapter_host(adapter, id) == NULL) {
        *ARRAY_PUSH(adapter->mem, adapter->hosts) = text;
    } else {
        mem_free(adapter->mem, text);
    }
    return id;
}

void id_set_add(struct id_set *set, member_id_t id)
{
    size_t at = 0;
    while (at < set->count && set->ids[at] < id) {
        at++;
    }
    if (set->count < MEMBERS_MAX && set->ids[at] != id) {
        memmove(&set->ids[at + 1], &set->ids[at], (set->count - at) * sizeof(id));
        set->ids[at] = id;
        set->count++;
    }
}

static struct server *find_server(const struct adapter *adapter, const struct node *node)
{
    for (size_t i = 0; i < adapter->servers.count; i++) {
        if (adapter->servers.items[i]->node == node) {
            return adapter->servers.items[i];
        }
    }
    return NULL;
}

static struct server *server_new(struct adapter *adapter, struct node *node)
{
    struct server *server = mem_zalloc(adapter->mem, 1, sizeof(*server));
    server->adapter = adapter;
    server->index = adapter->servers.count;
    server->node = node;
    server->host = host_address(node_host(node));
    server->id = adapter_add_host(adapter, slice_str(server->host));
    server->gateway = adapter->options.add_node(adapter->options.data, node, "gateway");
    server->awaits_trial = !adapter->options.record->works;
    request_init(&server->poll, server);
    *ARRAY_PUSH(adapter->mem, adapter->servers) = server;
    *ARRAY_PUSH(adapter->mem, adapter->options.record->members) =
        (struct driver_member){.id = server->id};
    return server;
}

/* The peers of the first server are the first configuration. */
static void add_founders(struct adapter *adapter, struct slice peers)
{
    struct config *config = ARRAY_PUSH(adapter->mem, adapter->configs);
    while (peers.len > 0) {
        id_set_add(&config->voters, adapter_add_host(adapter, slice_cut(&peers, ',')));
    }
}

void adapter_attach(struct adapter *adapter, struct node *node, const char *driver,
                    const struct env_var *vars, size_t var_count, struct observer *observer)
{
    struct server *server = find_server(adapter, node);
    server = server != NULL ? server : server_new(adapter, node);
    server->runs = true;
    server->driver = driver;
    server->observer = observer;
    server->vars.count = 0;
    for (size_t i = 0; i < var_count; i++) {
        *ARRAY_PUSH(adapter->mem, server->vars) = vars[i];
        if (adapter->configs.count == 0 && strcmp(vars[i].name, "QUORATE_PEERS") == 0) {
            add_founders(adapter, slice_str(vars[i].value));
        }
    }
    list_init(&server->queue);
    gateway_start(server);
    status_start(server);
}

void adapter_detach(struct adapter *adapter, const struct node *node)
{
    struct server *server = find_server(adapter, node);
    server->runs = false;
    adapter->leader = adapter->leader != server ? adapter->leader : NULL;
    engine_cancel(adapter->engine, &server->next_poll);
    clients_stop(server);
    node_crash(server->gateway);
}
