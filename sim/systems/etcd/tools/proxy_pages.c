/* Reads the pages for health and metrics of a gRPC proxy, as a load balancer or Prometheus would.
 */
#include "base/duration.h"
#include "base/macros.h"
#include "base/text.h"
#include "impl.h"
#include "journal/command.h"
#include "peer/fetch.h"
#include "scenario/target.h"

#define PAGE_TIMEOUT_NS (5 * SEC_NS)

static const struct page {
    const char *path;
    const char *text; /* that it has to contain */
    int minor;        /* the first release that has it */
    bool reads_key;   /* without a user, so it fails with authentication */
} pages[] = {{"/metrics", "etcd_server_has_leader", 4, false},
             {"/health", "\"health\":\"true\"", 4, true},
             {"/proxy/metrics", "etcd_grpc_proxy_cache_hits_total", 5, false},
             {"/proxy/health", "\"health\":\"true\"", 5, true}};

static void on_page(struct peer_fetch *fetch, int err, int status, struct slice body)
{
    struct env *env = fetch->data;
    bool is_good = err == 0 && status == 200 && text_find(body, env->args[3]) >= 0;
    env_exit(env, is_good ? 0 : 1, false);
}

/* The client, whose arguments are the address, the path and the text. */
static void reader_start(struct env *env)
{
    struct peer_fetch *fetch = mem_alloc(env->mem, sizeof(*fetch));
    *fetch = (struct peer_fetch){.done = on_page, .data = env};
    peer_fetch_start(fetch, env,
                     &(struct peer_fetch_request){.host = env->args[1],
                                                  .port = PROXY_METRICS_PORT,
                                                  .target = slice_str(env->args[2]),
                                                  .timeout_ns = PAGE_TIMEOUT_NS});
}

static const struct page *next_page(const struct instance *proxy)
{
    const struct timeline *t = proxy->process.timeline;
    bool has_users = root_password(&t->journal->calls, 0, t->mem) != NULL;
    size_t left = proxy->served - 1; /* a read of a key comes first */
    for (size_t i = 0; i < COUNT(pages) && proxy->served > 0 && proxy->app->tool == APP_GRPC_PROXY;
         i++) {
        bool is_offered = pages[i].minor <= target_api_minor(t->journal->options.target) &&
                          !(pages[i].reads_key && has_users);
        if (is_offered && left-- == 0) {
            return &pages[i];
        }
    }
    return NULL;
}

const char *proxy_next_page(const struct instance *proxy)
{
    const struct page *page = next_page(proxy);
    return page != NULL ? page->path : NULL;
}

void proxy_read_page(struct instance *proxy, void (*ended)(struct task *task, void *proxy))
{
    static const struct env_program reader = {"page", reader_start};
    struct timeline *t = proxy->process.timeline;
    const struct page *page = next_page(proxy);
    const char *args[] = {"page", proxy->machine->address, page->path, page->text};
    if (proxy->page_reader == NULL) {
        proxy->page_reader =
            task_new(t->client_host, text_printf(t->journal->mem, "%s-page", proxy->spec->name));
    }
    (void)task_start(proxy->page_reader, &(struct task_start){.program = &reader,
                                                              .args = args,
                                                              .arg_count = COUNT(args),
                                                              .ended = ended,
                                                              .data = proxy});
}
