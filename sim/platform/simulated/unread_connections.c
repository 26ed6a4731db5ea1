/* Names the connections whose contents could not be read. */
#include "base/text.h"
#include "impl.h"

#define NAMED_MAX 16

void unread_note(struct simulated *sim, const struct native_connection *c, const char *why)
{
    struct platform *platform = &sim->platform;
    const struct machine *server = machine_find(platform, c->remote_address);
    char *text = text_printf(platform->mem,
                             "a connection from %s to port %u of %s could not be read, because %s",
                             platform->tasks.items[node_number(c->node) - 1]->name, c->remote_port,
                             server != NULL ? server->name : c->remote_address, why);
    engine_trace(platform->engine, node_number(c->node), "unread", "%s", text);
    bool is_new = platform->unread_connections.count < NAMED_MAX;
    for (size_t i = 0; i < platform->unread_connections.count && is_new; i++) {
        is_new = strcmp(platform->unread_connections.items[i], text) != 0;
    }
    if (is_new) {
        *ARRAY_PUSH(platform->mem, platform->unread_connections) = text;
    } else {
        mem_free(platform->mem, text);
    }
}
