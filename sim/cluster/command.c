/* Runs quoratectl against the cluster. */
#include <stdio.h>
#include <string.h>

#include "ctl/ctl.h"
#include "impl.h"

#define WORDS_MAX 128

static void add_endpoints(const struct cluster *cluster, uint64_t via, struct buf *out)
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
    struct ctl_line line;
    struct buf text = {.mem = cluster->mem};
    if (start.program != NULL || (ctl_line_read(start.args, start.arg_count, &line, &text) == 0 &&
                                  *line.name != '\0' && !line.has_endpoints)) {
        add_endpoints(cluster, via, &text);
        args[arg_count++] = buf_cstr(&text);
    }
    for (size_t i = 0; i < start.arg_count && i < WORDS_MAX; i++) {
        args[arg_count++] = start.args[i];
    }
    start.program = start.program != NULL ? start.program : &ctl_program;
    start.args = args;
    start.arg_count = arg_count;
    bool started = task_start(node, &start);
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

bool cluster_change(const struct cluster *cluster, struct task *node, uint64_t via,
                    enum change change, const struct listed *target,
                    void (*ended)(struct task *node, void *data), void *data)
{
    static const char *const commands[CHANGE_COUNT][5] = {
        [CHANGE_ADD] = {"member", "add", "NAME", "URL"},
        [CHANGE_ADD_LEARNER] = {"member", "add", "NAME", "URL", "--learner"},
        [CHANGE_PROMOTE] = {"member", "promote", "ID"},
        [CHANGE_REMOVE] = {"member", "remove", "ID"},
        [CHANGE_UPDATE] = {"member", "update", "ID", "URL"},
        [CHANGE_MOVE_LEADER] = {"move-leader", "ID"},
    };
    const char *words[6] = {"--command-timeout=3s"};
    size_t count = 1;
    char id[24];
    struct buf url;
    buf_init(&url, cluster->mem);
    buf_printf(&url, "--peer-urls=%s", target->peer_url);
    (void)snprintf(id, sizeof(id), "%llx", (unsigned long long)target->id);
    for (size_t i = 0; i < 5 && commands[change][i] != NULL; i++) {
        const char *word = commands[change][i];
        word = strcmp(word, "NAME") == 0 ? cluster->members[target->member].spec->name : word;
        word = strcmp(word, "URL") == 0 ? buf_cstr(&url) : word;
        words[count++] = strcmp(word, "ID") == 0 ? id : word;
    }
    bool started = cluster_command(cluster, node, via, words, count, slice_str(""), ended, data);
    buf_fini(&url);
    return started;
}
