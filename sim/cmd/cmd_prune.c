/* `quorate prune DB`: keeps a results file within a size. */
#include "cmd.h"
#include "command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "resultdb/prune.h"

#define MIB           (UINT64_C(1) << 20)
#define DEFAULT_BYTES (50 * MIB)

static int take_size(void *into, const char *value, struct messages *messages)
{
    return cmd_parse_size(value, into)
               ? 0
               : option_refuse("--size", "a size like 50MiB", value, messages);
}

static void tell(const char *path, uint64_t limit_bytes, const struct resultdb_pruned *pruned)
{
    cmd_say(stdout, "%s: %.1f MiB, now %.1f MiB\n", path, (double)pruned->bytes_before / MIB,
            (double)pruned->bytes / MIB);
    cmd_say(stdout,
            "traces removed: %llu; runs removed: %llu; runs with open failures kept: %llu\n",
            (unsigned long long)pruned->traces, (unsigned long long)pruned->runs,
            (unsigned long long)pruned->open_runs);
    if (pruned->bytes > limit_bytes) {
        cmd_warn("%s is still larger than --size, because open failures and the newest campaigns "
                 "are always kept",
                 path);
    }
}

static int run(const struct command *command, int count, char **words)
{
    uint64_t limit_bytes = DEFAULT_BYTES;
    if (command_parse(command, &limit_bytes, count, words) < 0) {
        return EXIT_INVALID;
    }
    if (access(words[0], W_OK) != 0) {
        cmd_say(stderr, "quorate: %s: %s\n", words[0], strerror(errno));
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 26, -1);
    struct buf why = {.mem = mem_pool_mem(pool)};
    struct resultdb *store = NULL;
    struct resultdb_pruned pruned;
    int err = resultdb_open(words[0], why.mem, &store, &why);
    if (err == 0 && (err = resultdb_prune(store, limit_bytes, &pruned)) != 0) {
        buf_printf(&why, "%s: %s", words[0], resultdb_error(store));
    }
    if (err == 0) {
        tell(words[0], limit_bytes, &pruned);
    } else {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(&why));
    }
    resultdb_close(store);
    mem_pool_free(pool);
    return err == 0 ? EXIT_PASS : EXIT_INVALID;
}

static const struct option options[] = {
    {.name = "--size",
     .value = "SIZE",
     .take = take_size,
     .text = "the size to which the file is pruned, such as 1GiB (default: 50MiB)"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "the file was pruned, or was small enough"},
    {EXIT_INVALID, "an error in the command, or a file that cannot be read or written"},
    {0, NULL}};

const struct command command_prune = {
    .name = "prune",
    .summary = "keep a results file within a size",
    .operands = "DB",
    .operands_min = 1,
    .operands_max = 1,
    .text = "If the file is too large, removes the data of all but the last 30\n"
            "campaigns and their baselines, then the traces of runs, and then whole runs,\n"
            "oldest first. A run with an open failure is never removed, and the newest 5 of\n"
            "each failure keep their traces. A simulated run can be replayed without its\n"
            "trace. Open failures also keep their recordings and the seeds of their reruns.",
    .options = options,
    .exits = exits,
    .examples = "quorate prune night.db --size 20MiB",
    .run = run};
