/* Copes with the listeners of a scripted member that use TLS, which polls and the built-in clients
 * lack. */
#include "base/text.h"
#include "base/url.h"
#include "fault/installed_files.h"
#include "scripted.h"

#define PEER_FLAG   "listen-peer-urls"
#define CLIENT_FLAG "listen-client-urls"

/* The settings of one start. */
struct settings {
    struct member *member;
    struct flag_list *flags;
    struct env_var *vars;
    size_t var_count;
    const char **added;
    const char *file_text; /* NULL: there is no configuration file */
};

static bool ends_with_tls(const char *urls)
{
    const char *comma = strrchr(urls, ',');
    struct url url;
    return url_parse(url_trim(slice_str(comma != NULL ? comma + 1 : urls)), &url) == 0 &&
           url.secure;
}

/* Returns the end of the key's value in a file of YAML or JSON; NULL: it is not written so. */
static const char *end_of_value(const char *text, const char *key, const char *value)
{
    for (const char *at = strstr(text, key); at != NULL; at = strstr(at + 1, key)) {
        const char *before = at;
        while (before > text && before[-1] != '\n' && before[-1] != '#') {
            before--;
        }
        const char *found = strstr(at, value);
        if ((before == text || before[-1] == '\n') && found != NULL) {
            return found + strlen(value);
        }
    }
    return NULL;
}

static const char *edited_file(struct journal *journal, const char *text, const char *key,
                               const char *value, const char *url)
{
    const char *end = end_of_value(text, key, value);
    return end != NULL ? text_printf(journal->mem, "%.*s,%s%s", (int)(end - text), text, url, end)
                       : text_printf(journal->mem, "%s\n%s: %s,%s\n", text, key, value, url);
}

static void add_listener(struct settings *s, const char *flag, const char *variable,
                         const char *url)
{
    struct journal *journal = s->member->cluster->journal;
    const char *before = flag_value_or(s->flags, flag, "");
    const char *urls = text_printf(journal->mem, "%s,%s", before, url);
    for (size_t i = 0; i < s->flags->count; i++) {
        if (strcmp(s->flags->items[i].name, flag) == 0) {
            s->flags->items[i].value = urls;
        }
    }
    if (s->file_text != NULL) {
        s->file_text = edited_file(journal, s->file_text, flag, before, url);
        return;
    }
    for (size_t i = 0; i < s->var_count; i++) {
        if (strcmp(s->vars[i].name, variable) == 0 && *s->vars[i].value != '\0') {
            s->vars[i].value = urls;
            return;
        }
    }
    *s->added++ = text_printf(journal->mem, "--%s=%s", flag, urls);
}

static const char *loopback_url(const struct member *m, int port)
{
    return text_printf(m->cluster->journal->mem, "http://127.0.0.1:%d", port);
}

static const char *hidden_url(const struct member *m)
{
    return text_printf(m->cluster->journal->mem, "http://%s:%d",
                       scenario_url_host(member_own_address(m), m->cluster->mem),
                       PLAINTEXT_CLIENT_PORT);
}

void given_listeners_add(struct member *m, const struct member_launch *launch,
                         struct flag_list *flags, struct env_var *vars, const char **added)
{
    struct journal *journal = m->cluster->journal;
    struct installed_files *files = m->scripted->files;
    struct settings s = {m, flags, vars, launch->var_count, added, NULL};
    const char *file = flag_value_or(flags, "config-file", "");
    const char *clients = flag_value_or(flags, CLIENT_FLAG, "");
    const bool for_peers = ends_with_tls(flag_value_or(flags, PEER_FLAG, ""));
    const bool for_clients = strstr(clients, "https://") != NULL &&
                             (member_serves_only_tls(m, clients) || !member_serves_at(m, clients));
    const char *path = NULL;
    if (*file != '\0' && files == NULL) {
        return;
    }
    if (*file != '\0' && (for_peers || for_clients)) {
        struct mem_pool *pool = mem_pool_new(UINT64_MAX, -1);
        struct buf text = {.mem = mem_pool_mem(pool)};
        path = text_printf(journal->mem, "/%s", given_file_read(m, launch, file, &text));
        s.file_text = text_copy_slice(journal->mem, buf_slice(&text));
        mem_pool_free(pool);
    }
    if (for_peers) {
        add_listener(&s, PEER_FLAG, "ETCD_LISTEN_PEER_URLS", loopback_url(m, POLLED_PEER_PORT));
    }
    /* Only polls reach a member that its users cannot reach. */
    if (for_clients) {
        add_listener(&s, CLIENT_FLAG, "ETCD_LISTEN_CLIENT_URLS",
                     member_serves_at(m, clients) ? hidden_url(m)
                                                  : loopback_url(m, PLAINTEXT_CLIENT_PORT));
    }
    if (files != NULL) {
        files->edited_path = path;
        files->edited_text = s.file_text;
    }
}
