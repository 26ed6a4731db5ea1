#include "inputs/known_servers.h"

#include "base/array.h"
#include "base/each.h"
#include "base/text.h"
#include "runner/runner.h"

static struct {
    struct mem *mem; /* NULL: no server is remembered */
    ARRAY(struct target) servers;
} known;

void known_servers_begin(struct mem *mem)
{
    known.mem = mem;
}

void known_servers_end(void)
{
    known = (typeof(known)){0};
}

/* The caller may add variables. All copies share `tried`, which has only facts about the binary. */
static void copy_server(const struct target *server, struct target *target, struct mem *mem)
{
    *target = *server;
    target->variables = (struct flag_list){0};
    for (size_t i = 0; i < server->variables.count; i++) {
        struct flag_list *list = &target->variables;
        list->items = mem_resize(mem, list->items, ++list->count * sizeof(list->items[0]));
        list->items[i] = server->variables.items[i];
    }
}

int known_servers_find(const char *name, struct target *target, struct buf *why)
{
    if (known.mem == NULL) {
        return run_find_target(name, target, why);
    }
    ARRAY_EACH (server, known.servers) {
        if (strcmp(server->name, name) == 0) {
            copy_server(server, target, why->mem);
            return 0;
        }
    }
    struct target server;
    struct buf said = {.mem = known.mem};
    const int err = run_find_target(text_copy(known.mem, name), &server, &said);
    buf_add_slice(why, buf_slice(&said));
    if (err == 0) {
        *ARRAY_PUSH(known.mem, known.servers) = server;
        copy_server(&server, target, why->mem);
    }
    return err;
}
