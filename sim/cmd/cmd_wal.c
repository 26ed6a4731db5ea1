/* `quorate wal dump DIR` prints the content of a member's data directory, `quorate wal verify DIR`
 * checks it for corruption. Both use the parser that a member uses at its start. */
#include "cmd.h"
#include "command.h"
#include "wal/wal_report.h"

static int run(const struct command *command, int count, char **words)
{
    struct wal_out out = {.output = cmd_output(), .show_json = cmd_json};
    struct wal_dir dir;
    if (command_parse(command, &out, count, words) < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 36, -1);
    buf_init(&out.text, mem_pool_mem(pool));
    int code = wal_dir_open(&dir, mem_pool_mem(pool), words[0], cmd_messages());
    if (code == EXIT_PASS) {
        code = command == &command_wal_dump ? wal_report_dump(&dir, &out)
                                            : wal_report_verify(&dir, &out);
    }
    mem_pool_free(pool); /* frees all memory that the command has allocated */
    return code;
}

static const struct option options[] = {{.name = "--json",
                                         .at = offsetof(struct wal_out, json),
                                         .text = "print one JSON object per line"},
                                        {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "sound"},
    {EXIT_UNSAFE, "damaged"},
    {EXIT_INVALID,
     "an error in the command, or a directory that cannot be read or belongs to etcd"},
    {0, NULL}};

const struct command command_wal_dump = {
    .name = "wal dump",
    .summary = "print the WAL and snapshots of a quorated data directory",
    .operands = "DIR",
    .operands_min = 1,
    .operands_max = 1,
    .text = "Prints every WAL record in the data directory DIR with its segment and offset,\n"
            "and every snapshot chunk. A dot marks the last record of an atomic write. The\n"
            "command is read-only, so the member may be running.",
    .options = options,
    .exits = exits,
    .examples = "quorate wal dump default.etcd",
    .run = run};

const struct command command_wal_verify = {
    .name = "wal verify",
    .summary = "check a quorated data directory for corruption",
    .operands = "DIR",
    .operands_min = 1,
    .operands_max = 1,
    .text = "Reads the data directory DIR as a member does at startup, and prints what the\n"
            "member would report. A torn record at the end of the WAL is not corruption; it\n"
            "is truncated at startup. The command is read-only, so the member may be running.",
    .options = options,
    .exits = exits,
    .examples = "quorate wal verify default.etcd\nquorate wal verify default.etcd --json",
    .run = run};
