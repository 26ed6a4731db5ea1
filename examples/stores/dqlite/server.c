/* One node of dqlite: server ID ADDRESS DIRECTORY SNAPSHOT-ENTRIES LATENCY-MS. The node with the ID
 * 1 bootstraps the cluster. With 0, the last two keep dqlite's defaults. */
#define _GNU_SOURCE
#include <dqlite.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static ssize_t write_log(void *cookie, const char *line, size_t len)
{
    (void)cookie;
    if (memmem(line, len, "LIBRAFT", strlen("LIBRAFT")) != NULL &&
        memmem(line, len, "snapshot", strlen("snapshot")) == NULL) {
        return (ssize_t)len;
    }
    return write(STDERR_FILENO, line, len);
}

/* dqlite mentions snapshots only in the trace of Raft. The log gets just those lines of it. */
static void log_snapshots(void)
{
    FILE *log = fopencookie(NULL, "w", (cookie_io_functions_t){.write = write_log});
    if (log != NULL && setvbuf(log, NULL, _IOLBF, 0) == 0 && setenv("LIBRAFT_TRACE", "1", 1) == 0) {
        stderr = log;
    }
}

static int start(dqlite_node **node, char **argv)
{
    unsigned entries = (unsigned)strtoul(argv[4], NULL, 10);
    unsigned latency_ms = (unsigned)strtoul(argv[5], NULL, 10);
    int error = dqlite_node_create(strtoull(argv[1], NULL, 10), argv[2], argv[3], node);
    if (error == 0) {
        error = dqlite_node_set_bind_address(*node, argv[2]);
    }
    if (error == 0 && entries != 0) {
        error = dqlite_node_set_snapshot_params(*node, entries, entries);
    }
    if (error == 0 && latency_ms != 0) {
        error = dqlite_node_set_network_latency_ms(*node, latency_ms);
    }
    return error == 0 ? dqlite_node_start(*node) : error;
}

int main(int argc, char **argv)
{
    dqlite_node *node = NULL;
    if (argc != 6) {
        (void)fputs("usage: server ID ADDRESS DIRECTORY SNAPSHOT-ENTRIES LATENCY-MS\n", stderr);
        return 2;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    log_snapshots();
    int error = start(&node, argv);
    if (error != 0) {
        (void)fprintf(stderr, "cannot start: error %d: %s\n", error,
                      node != NULL ? dqlite_node_errmsg(node) : "");
        return 1;
    }
    for (;;) {
        pause();
    }
}
