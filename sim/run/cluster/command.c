/* Runs quoratectl against the cluster. */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "ctl/ctl.h"
#include "impl.h"

#define WORDS_MAX 128

void cluster_add_endpoints(const struct cluster *cluster, uint64_t via, struct buf *out)
{
    buf_add_str(out, "--endpoints=");
    size_t start = out->len;
    for (size_t i = 0; i < cluster->member_count; i++) {
        if ((via & bit(i)) != 0) {
            buf_printf(out, "%s%s", out->len > start ? "," : "",
                       cluster->members[i].spec->client_url);
        }
    }
}

bool cluster_start_command(const struct cluster *cluster, struct task *node, uint64_t via,
                           struct task_start start)
{
    const char *args[WORDS_MAX + 2] = {"quoratectl"};
    size_t arg_count = 1;
    struct ctl_line line = {0};
    struct buf text = {.mem = cluster->mem};
    bool is_ctl = start.program == NULL || ctl_is_program(start.program);
    if (!is_ctl || (ctl_line_read(start.args, start.arg_count, &line, &text) == 0 &&
                    *line.name != '\0' && ctl_line_flag(&line, "endpoints") == NULL)) {
        cluster_add_endpoints(cluster, via, &text);
        args[arg_count++] = buf_cstr(&text);
    }
    for (size_t i = 0; i < start.arg_count && i < WORDS_MAX; i++) {
        args[arg_count++] = start.args[i];
    }
    /* In the simulator quoratectl has no TLS, which the advertised URLs of --cluster then need. */
    struct env_var url_map = {"QUORATECTL_URL_MAP", NULL};
    if (is_ctl && cluster->tls != NULL && journal_has_tls_port(cluster->journal)) {
        ASSERT(start.var_count == 0);
        url_map.value = tls_plaintext_url_map(cluster);
        start.vars = &url_map;
        start.var_count = 1;
    }
    start.program = start.program != NULL ? start.program : &ctl_program;
    start.args = args;
    start.arg_count = arg_count;
    bool started = task_start(node, &start);
    ctl_line_fini(&line, cluster->mem);
    buf_fini(&text);
    return started;
}

bool cluster_command(const struct cluster *cluster, struct task *node, uint64_t via,
                     const char *const *words, size_t count, struct slice input,
                     void (*ended)(struct task *node, void *data), void *data)
{
    const struct task_start start = {
        .args = words, .arg_count = count, .input = input, .ended = ended, .data = data};
    return cluster_start_command(cluster, node, via, start);
}
