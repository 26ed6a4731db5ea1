#include "scenario/flag_file.h"

#include "base/macros.h"
#include "base/text.h"
#include "scenario/tree.h"

/* The file has these in nanoseconds. */
static bool is_duration(const char *name)
{
    static const char *const names[] = {"backend-batch-interval", "corrupt-check-time",
                                        "grpc-keepalive-interval", "grpc-keepalive-timeout",
                                        "watch-progress-notify-interval"};
    for (size_t i = 0; i < COUNT(names); i++) {
        if (strcmp(flag_short_name(name), names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static struct flag flag_of(const char *key, const char *value, struct mem *mem)
{
    const char *text = text_printf(mem, "%s%s", value, is_duration(key) ? "ns" : "");
    return (struct flag){.name = scenario_replace(mem, key, "catch-up", "catchup"), .value = text};
}

static size_t key_count(const struct tree *t)
{
    return t != NULL && t->kind == TREE_MAP ? t->count : 0;
}

/* etcd takes these only from the section for clients. */
static bool is_of_client_tls(const char *key)
{
    return strcmp(key, "cert-file") == 0 || strcmp(key, "key-file") == 0 ||
           strcmp(key, "trusted-ca-file") == 0 || strcmp(key, "client-cert-auth") == 0;
}

static void add_flags(const struct tree *map, bool of_client_tls, struct flag_list *flags,
                      struct mem *mem)
{
    for (size_t i = 0; i < key_count(map); i++) {
        const char *key = map->keys[i]->text;
        if (map->items[i]->kind == TREE_SCALAR && is_of_client_tls(key) == of_client_tls) {
            flags->items[flags->count++] = flag_of(key, map->items[i]->text, mem);
        }
    }
}

static void add_peer_flags(const struct tree *map, struct flag_list *flags, struct mem *mem)
{
    for (size_t i = 0; i < key_count(map); i++) {
        struct buf name = {.mem = mem};
        if (map->items[i]->kind == TREE_SCALAR) {
            buf_printf(&name, "peer-%s", map->keys[i]->text);
            flags->items[flags->count++] = flag_of(buf_cstr(&name), map->items[i]->text, mem);
        }
    }
}

struct flag_list flag_file_read(struct slice text, struct mem *mem)
{
    struct diagnostics *mistakes = mem_zalloc(mem, 1, sizeof(*mistakes));
    mistakes->mem = mem;
    const struct tree *root = tree_read(text, mistakes, mem);
    const struct tree *tls =
        key_count(root) > 0 ? tree_get(root, "client-transport-security") : NULL;
    const struct tree *peers =
        key_count(root) > 0 ? tree_get(root, "peer-transport-security") : NULL;
    const size_t count = key_count(root) + key_count(tls) + key_count(peers);
    struct flag_list flags = {mem_zalloc(mem, count + 1, sizeof(struct flag)), 0};
    add_flags(root, false, &flags, mem);
    add_flags(tls, true, &flags, mem);
    add_peer_flags(peers, &flags, mem);
    return flags;
}
