/* `quorate history check FILE`: checks whether recorded requests of clients and their answers are
 * linearizable. The file may come from any program. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/encoding.h"
#include "base/json.h"
#include "base/text.h"
#include "clients/clients.h"
#include "history/recorded.h"
#include "pages/history_picture.h"
#include "replay/input_run.h"

#define HISTORY_BYTES_MAX ((size_t)1 << 28) /* of all files together */

struct checking {
    const char *path;
    struct recorded r;
    uint64_t steps_max; /* 0: not given */
    bool json;
    const char *svg; /* where to draw a violation; NULL: nowhere */
    struct contradiction calls;
    size_t bytes;
    size_t answered;
    const char *broken; /* what the history is not, if it fails */
    struct buf methods;
    const char *lost; /* a client of a report whose requests are missing; NULL: none */
    ARRAY(struct recorded_file) files;
};

/* Adds a file to c->files. Returns 0, or an error after a message. */
static int read_file(struct checking *c, const char *path, const char *name)
{
    struct buf file;
    struct buf text;
    struct buf mistake;
    struct text_place place;
    buf_init(&file, c->r.mem);
    buf_init(&text, c->r.mem);
    buf_init(&mistake, c->r.mem);
    if (user_file_read(path, HISTORY_BYTES_MAX - c->bytes, &file, cmd_messages()) != 0) {
        return ERR_IO;
    }
    c->bytes += file.len;
    if (c->bytes > HISTORY_BYTES_MAX) {
        cmd_say(stderr, "quorate: %s: longer than %zu bytes\n", c->path, HISTORY_BYTES_MAX);
        return ERR_LIMIT;
    }
    if (text_decode(buf_slice(&file), &text, &place, &mistake) != 0) {
        cmd_say(stderr, "quorate: %s:%d:%d: %s\n", path, place.line, place.column,
                buf_cstr(&mistake));
        return ERR_INVALID;
    }
    buf_fini(&file);
    *ARRAY_PUSH(c->r.mem, c->files) = (struct recorded_file){name, buf_slice(&text)};
    return 0;
}

/* Reads the files of one client-N folder of a report, and warns of any other entry. */
static int read_client(struct checking *c, const char *entry)
{
    static const char *const names[] = {"operations.json", "watch.json"};
    size_t before = c->files.count;
    int err = 0;
    for (size_t i = 0; i < 2 && err == 0 && strncmp(entry, "client-", 7) == 0; i++) {
        const char *path = text_printf(c->r.mem, "%s/%s/%s", c->path, entry, names[i]);
        const char *file = path;
        if (access(file, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR)) {
            err = read_file(c, file, file + strlen(c->path) + 1);
            /* etcd writes no file for a client that has nothing to report. */
            if (err == 0 && text_trim(c->files.items[c->files.count - 1].text).len == 0) {
                buf_printf(&c->r.warnings,
                           "%s/%s is empty; it may not have been copied completely\n", entry,
                           names[i]);
                c->lost = i == 0 ? c->files.items[c->files.count - 1].name : c->lost;
            }
        }
    }
    if (err == 0 && c->files.count == before && entry[0] != '.') {
        buf_printf(&c->r.warnings, "%s is ignored: it contains no client requests or watches\n",
                   entry);
        if (strncmp(entry, "client-", 7) == 0) {
            c->lost = text_copy(c->r.mem, entry);
        }
    }
    return err;
}

static int check_folder(struct checking *c)
{
    struct dirent **entries = NULL;
    int count = scandir(c->path, &entries, NULL, alphasort);
    int err = 0;
    if (count < 0) {
        buf_add_str(&c->r.reason, strerror(errno));
        return ERR_IO;
    }
    for (int i = 0; i < count; i++) {
        err = err == 0 ? read_client(c, entries[i]->d_name) : err;
        free(entries[i]);
    }
    free(entries);
    if (err == 0 && c->files.count == 0) {
        buf_add_str(
            &c->r.reason,
            "this directory has no client-N/operations.json, so it is not a report from etcd's "
            "robustness tests; for other histories, pass a file such as history.edn");
        return ERR_INVALID;
    }
    err = err == 0 ? recorded_etcd(&c->r, c->files.items, c->files.count) : err;
    if (err == 0 && c->lost != NULL && c->r.result != RECORDED_LINEARIZABLE) {
        c->r.result = RECORDED_UNDECIDED;
        buf_clear(&c->r.reason);
        buf_printf(&c->r.reason,
                   "the requests of %s are missing, and the others do not explain the responses",
                   c->lost);
    }
    return err;
}

static int check_own(struct checking *c, struct slice text)
{
    struct history *h = history_new(c->r.mem);
    struct value_search_limits limits = value_search_limits_default();
    struct clients_verdict v;
    int ambiguous = history_read(h, text, &c->r.reason, &c->r.warnings);
    if (ambiguous < 0) {
        history_free(h);
        return ERR_INVALID;
    }
    limits.steps = c->steps_max > 0 ? c->steps_max : limits.steps;
    clients_check(h, &limits, &v);
    if (ambiguous && v.result == HISTORY_VIOLATED) {
        v.result = HISTORY_UNDECIDED;
        buf_add_str(&c->r.reason, "the value layout is ambiguous; with the assumed layout:\n");
    }
    c->r.format = "Quorate";
    c->r.requests = history_count(h);
    c->r.unknown = v.unknown;
    c->answered = v.answered;
    if (v.first_revision > 2) {
        buf_printf(&c->r.warnings,
                   "the revisions begin at %lld, so unrecorded clients may have created any of "
                   "them; assuming that the history's keys did not exist before\n",
                   (long long)v.first_revision);
    }
    c->r.result = v.result == HISTORY_LINEARIZABLE ? RECORDED_LINEARIZABLE
                  : v.result == HISTORY_VIOLATED   ? RECORDED_VIOLATED
                                                   : RECORDED_UNDECIDED;
    buf_printf(&c->methods, "%s (%llu steps, %zu states)", v.methods,
               (unsigned long long)v.box.steps, v.box.states);
    if (v.result == HISTORY_VIOLATED) {
        c->broken = strcmp(v.checker, "linearizability") == 0 ? "linearizable" : "as it must be";
        buf_printf(&c->r.reason, "%s: %s\n", v.checker, v.rule);
        history_picture_take(h, &v, c->r.mem, &c->calls);
    }
    buf_add_str(&c->r.reason, v.text);
    history_free(h);
    return 0;
}

static int check_file(struct checking *c)
{
    int err = read_file(c, c->path, c->path);
    if (err != 0) {
        return err;
    }
    struct slice text = c->files.items[0].text;
    enum recorded_notation notation = recorded_notation(c->r.mem, text);
    if (notation == NOTATION_ETCD_PART) {
        buf_add_str(&c->r.reason,
                    "this is one client's part of a report; pass the report's directory");
        return ERR_INVALID;
    }
    return notation == NOTATION_REQUESTS ? check_own(c, text) : recorded_jepsen(&c->r, text);
}

static void tell_json(const struct checking *c, struct buf *out)
{
    static const char *const verdicts[] = {"linearizable", "violated", "violated", "undecided"};
    struct json j;
    json_init(&j, out);
    json_object(&j);
    json_key_cstr(&j, "format", c->r.format);
    json_key_u64(&j, "requests", c->r.requests);
    json_key_u64(&j, "answered", c->answered);
    json_key_u64(&j, "unknown", c->r.unknown);
    json_key_cstr(&j, "verdict", verdicts[c->r.result]);
    json_key_str(&j, "reason", buf_slice(&c->r.reason));
    json_object_end(&j);
}

static int tell(struct checking *c)
{
    static const int codes[] = {EXIT_PASS, EXIT_UNSAFE, EXIT_UNSAFE, EXIT_UNDECIDED};
    int code = codes[c->r.result];
    struct buf out;
    buf_init(&out, c->r.mem);
    if (c->methods.len == 0) {
        buf_printf(&c->methods, "%s (%llu steps)", c->r.format, (unsigned long long)c->r.steps);
        c->answered = c->r.requests - c->r.unknown;
        c->broken = c->r.result == RECORDED_WRONG_WATCH ? "as it must be: watch" : "linearizable";
    }
    if (c->r.initial != NULL && !c->r.of_jepsen) {
        cmd_warn("--initial is ignored: it is for Jepsen's registers");
    }
    if (c->r.values != NULL && !c->r.of_jepsen) {
        cmd_warn("--values is ignored: it is for Jepsen's registers");
    }
    messages_warn_lines(cmd_messages(), &c->r.warnings);
    if (c->json) {
        tell_json(c, &out);
        buf_add_str(&out, "\n");
        cmd_json(&out);
        return code;
    }
    buf_printf(&out, "%s: %zu request%s, %zu completed, %zu unknown; %s\n", c->path, c->r.requests,
               text_plural(c->r.requests), c->answered, c->r.unknown, buf_cstr(&c->methods));
    if (code == EXIT_UNSAFE) {
        buf_printf(&out, "NOT %s: ", c->broken);
    } else {
        buf_add_str(&out, code == EXIT_PASS ? "linearizable" : "undecided: ");
    }
    buf_printf(&out, "%s\n", buf_cstr(&c->r.reason));
    cmd_show(stdout, &out);
    return code;
}

static int run(const struct command *command, int count, char **words)
{
    struct checking c = {.path = NULL};
    struct stat about;
    if (command_parse(command, &c, count, words) < 0) {
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 34, -1);
    c.path = words[0];
    c.r.mem = mem_pool_mem(pool);
    c.r.steps_max = c.steps_max > 0 ? c.steps_max : RECORDED_STEPS;
    buf_init(&c.r.reason, c.r.mem);
    buf_init(&c.r.warnings, c.r.mem);
    buf_init(&c.methods, c.r.mem);
    if (user_file_check(c.svg, OUTFILE_CALLS_PICTURE, c.r.mem, cmd_messages()) != 0) {
        mem_pool_free(pool);
        return EXIT_INVALID;
    }
    int err =
        stat(c.path, &about) == 0 && S_ISDIR(about.st_mode) ? check_folder(&c) : check_file(&c);
    if (err != 0 && c.r.reason.len > 0) {
        cmd_say(stderr, "quorate: %s: ", c.path);
        buf_add_str(&c.r.reason, "\n");
        cmd_show(stderr, &c.r.reason);
    }
    int code = err == 0 ? tell(&c) : EXIT_INVALID;
    if (err == 0 && c.svg != NULL) {
        outfile_remove(c.svg, OUTFILE_CALLS_PICTURE, c.r.mem); /* this history may get no chart */
    }
    if (code == EXIT_UNSAFE && c.svg != NULL &&
        history_picture_write(&c.r, &c.calls, c.path, c.svg, cmd_messages()) != 0) {
        code = EXIT_INVALID;
    }
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--initial",
     .value = "VALUE",
     .at = offsetof(struct checking, r.initial),
     .text = "initial value of Jepsen registers, such as nil or 0"},
    {.name = "--values",
     .value = "SHAPE",
     .choices = "plain keyed versioned keyed-versioned",
     .at = offsetof(struct checking, r.values),
     .text = "layout of Jepsen values, if it cannot be inferred: plain, keyed\n"
             "([KEY V]), versioned ([VERSION V]) or keyed-versioned ([KEY [VERSION V]])"},
    {.name = "--max-steps",
     .value = "N",
     .max = INT64_MAX,
     .at = offsetof(struct checking, steps_max),
     .text = "give up the search for a linearization after this many steps, as undecided"},
    {.name = "--svg",
     .value = "FILE",
     .at = offsetof(struct checking, svg),
     .text = "if the history is not linearizable, plot the conflicting requests"},
    {.name = "--json", .at = offsetof(struct checking, json), .text = "print one JSON object"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "linearizable"},
    {EXIT_UNSAFE, "not linearizable"},
    {EXIT_INVALID, "an error in the command, or a file that cannot be read or written"},
    {EXIT_UNDECIDED, "undecided: the history has no responses, is ambiguous or incomplete, or has "
                     "too many possible orders"},
    {0, NULL}};

const struct command command_history_check = {
    .name = "history check",
    .summary = "check a recorded client history for linearizability",
    .operands = "FILE",
    .operands_min = 1,
    .operands_max = 1,
    .text = "Checks whether a history is linearizable for a key-value store that starts\n"
            "empty. FILE is a Jepsen register history (read, write and cas) as a log, EDN or\n"
            "JSON, a report directory from etcd's robustness tests, or a file with one JSON\n"
            "object per request, in any order:\n\n"
            "  client        the client's name, used in messages\n"
            "  op            put, delete or get\n"
            "  key, end      the range; omit end for one key, \"\\u0000\" for all from key on\n"
            "  value         the value written, or read by a single-key get (instead of kvs)\n"
            "  expected      the expected value of a compare-and-swap (\"\": no such key); use\n"
            "                op put if it succeeded or is unknown, and op get if it failed\n"
            "  call, return  start and end, in integer nanoseconds from any origin\n"
            "  outcome       ok, refused (definitely had no effect) or unknown; default: ok\n"
            "                if there is a return, otherwise unknown\n"
            "  deleted       the number of keys that a successful delete removed\n"
            "  kvs           the result of a get, sorted by key: [{key, value, create, mod,\n"
            "                version}, ...]\n"
            "  serializable  true for a get that may be stale\n"
            "  limited       true for a get that returned only part of its range\n"
            "  revision      the revision in the response header\n"
            "  member        a number that identifies the responding member\n\n"
            "Without revisions (revision, create, mod, version), only values are checked. A\n"
            "line {\"started\": MEMBER, \"at\": TIME} records that a member started.",
    .options = options,
    .exits = exits,
    .examples = "quorate history check history.jsonl\n"
                "quorate history check store/latest/history.edn",
    .run = run};
