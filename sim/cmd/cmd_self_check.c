/* `quorate self-check`: says whether simulated runs repeat on this machine. */
#define _DEFAULT_SOURCE
#include "cmd.h"
#include "command.h"

#include <sys/utsname.h>
#include <unistd.h>

#include "base/arch.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "build.h"
#include "progress.h"
#include "self_check/self_checks.h"
#include "simulated/inspection.h"

#define COLUMNS       100
#define DEFAULT_SEEDS 3

static const char *const status_names[] = {[CHECK_REPEATS] = "repeats",
                                           [CHECK_NOT_RUN] = "not run",
                                           [CHECK_FAILED] = "failed",
                                           [CHECK_DIFFERS] = "differs"};

#define REPORT                                                                                    \
    "Report it to Quorate's maintainers with this whole output, and the make of the machine and " \
    "of its hypervisor."

/* By the worst status of all checks. */
static const struct conclusion {
    int code;
    const char *verdict;
    const char *text;
} conclusions[] = {
    [CHECK_REPEATS] = {EXIT_PASS, "pass", "Runs repeat on this machine."},
    [CHECK_NOT_RUN] = {EXIT_UNDECIDED, "undecided",
                       "Not all checks could run, so it is unknown whether runs repeat on this "
                       "machine. Remove the cause above, and try again."},
    [CHECK_FAILED] =
        {EXIT_UNDECIDED, "undecided",
         "A part of the simulator does NOT work on this machine, or with this etcd. " REPORT},
    [CHECK_DIFFERS] = {EXIT_NONDETERMINISTIC, "nondeterministic",
                       "Runs do NOT repeat on this machine, so a failure may not replay. " REPORT},
};

struct checking {
    const char *on;
    uint64_t seeds;
    bool json;
    struct mem *mem;
    struct utsname system;
    struct buf cpu;
    struct target etcd;
    struct buf no_etcd; /* why it cannot be simulated; empty: it can */
    struct check_result *results;
};

/* Prints each line of the text wrapped and indented. The first one begins with the label. */
static void print_field(struct mem *mem, const char *label, int indent, struct slice text)
{
    struct buf out = {.mem = mem};
    for (; text.len > 0; label = "") {
        const struct slice line = slice_cut(&text, '\n');
        if (line.len > 0) {
            buf_printf(&out, "%-*s", indent, label);
            text_wrap(&out, text_copy_slice(mem, line), (size_t)indent, (size_t)(COLUMNS - indent));
        }
    }
    cmd_show(stdout, &out);
}

static void print_machine(const struct checking *c)
{
    struct buf etcd = {.mem = c->mem};
    cmd_say(stdout, "quorate  %s, build %s\n", BUILD_VERSION, BUILD_ID);
    cmd_say(stdout, "machine  %s, Linux %s, pages of %ld KiB\n", arch_name(), c->system.release,
            sysconf(_SC_PAGESIZE) / 1024);
    print_field(c->mem, "CPU", 9, buf_slice(&c->cpu));
    if (c->no_etcd.len == 0) {
        buf_printf(&etcd, "%s (%s)", c->etcd.version, c->etcd.path);
    }
    print_field(c->mem, "server", 9, buf_slice(c->no_etcd.len == 0 ? &etcd : &c->no_etcd));
    cmd_say(stdout, "\n%-13s%-9s%-18s%s\n", "check", "result", "trace hash", "evidence");
    (void)fflush(stdout);
}

static void print_result(const struct checking *c, size_t index)
{
    const struct check_result *r = &c->results[index];
    cmd_say(stdout, "%-13s%s", self_checks[index].name, status_names[r->status]);
    if (r->status == CHECK_REPEATS) {
        cmd_say(stdout, "  %016llx  %s: %llu", (unsigned long long)r->trace_hash,
                self_checks[index].proof_text, (unsigned long long)r->seen);
    }
    cmd_say(stdout, "\n");
    print_field(c->mem, "", 4, buf_slice(&r->why));
    (void)fflush(stdout);
}

static void print_json(const struct checking *c, const struct conclusion *conclusion)
{
    struct buf out = {.mem = c->mem};
    struct json j;
    json_init(&j, &out);
    json_object(&j);
    json_key_cstr(&j, "verdict", conclusion->verdict);
    json_key_cstr(&j, "summary", conclusion->text);
    json_key_cstr(&j, "build", BUILD_ID);
    json_key_cstr(&j, "architecture", arch_name());
    json_key_cstr(&j, "kernel", c->system.release);
    json_key_i64(&j, "page_bytes", sysconf(_SC_PAGESIZE));
    json_key_str(&j, "cpu", buf_slice(&c->cpu));
    json_key_cstr(&j, "server", c->no_etcd.len == 0 ? c->etcd.version : "");
    json_key_str(&j, "server_error", buf_slice(&c->no_etcd));
    json_key_u64(&j, "seeds", c->seeds);
    json_key_array(&j, "checks");
    for (size_t i = 0; i < self_check_count; i++) {
        const struct check_result *r = &c->results[i];
        struct buf hash = {.mem = c->mem};
        if (r->status == CHECK_REPEATS) {
            buf_printf(&hash, "%016llx", (unsigned long long)r->trace_hash);
        }
        json_object(&j);
        json_key_cstr(&j, "check", self_checks[i].name);
        json_key_cstr(&j, "result", status_names[r->status]);
        json_key_str(&j, "trace_hash", buf_slice(&hash));
        json_key_cstr(&j, "evidence", self_checks[i].proof_text);
        json_key_u64(&j, "count", r->seen);
        json_key_str(&j, "reason", buf_slice(&r->why));
        json_object_end(&j);
    }
    json_array_end(&j);
    json_object_end(&j);
    buf_add_str(&out, "\n");
    cmd_json(&out);
}

static void show_progress(const struct checking *c, size_t index, uint64_t seed)
{
    struct buf line = {.mem = c->mem};
    progress_add_bar((index * c->seeds + seed - 1) * 100 / (self_check_count * c->seeds), &line);
    buf_printf(&line, "%s, seed %llu of %llu", self_checks[index].name, (unsigned long long)seed,
               (unsigned long long)c->seeds);
    progress_write(buf_cstr(&line));
}

/* Runs a check with each seed, up to the first whose run does not repeat. */
static struct check_result run_seeds(const struct checking *c, size_t index)
{
    const bool shows_progress = isatty(STDERR_FILENO) == 1;
    struct check_result all = {.why = {.mem = c->mem}};
    if (self_checks[index].needs_etcd && c->no_etcd.len > 0) {
        all.status = CHECK_NOT_RUN;
    }
    for (uint64_t seed = 1; seed <= c->seeds && all.status == CHECK_REPEATS; seed++) {
        struct check_result one = {.why = {.mem = c->mem}};
        if (shows_progress) {
            show_progress(c, index, seed);
        }
        self_check_run(&self_checks[index], &c->etcd, seed, &one);
        all.status = one.status;
        all.trace_hash = seed == 1 ? one.trace_hash : hash64_mix(all.trace_hash, one.trace_hash);
        all.seen += one.seen;
        if (one.status > CHECK_NOT_RUN) {
            buf_printf(&all.why, "with seed %llu, ", (unsigned long long)seed);
        }
        buf_add_slice(&all.why, buf_slice(&one.why));
    }
    if (shows_progress) {
        progress_write("");
    }
    return all;
}

static int check_all(struct checking *c)
{
    enum check_status worst = CHECK_REPEATS;
    (void)uname(&c->system);
    simulated_describe_cpu(false, &c->cpu);
    if (run_find_target(c->on, &c->etcd, &c->no_etcd) == 0) {
        buf_clear(&c->no_etcd);
    }
    if (!c->json) {
        print_machine(c);
    }
    for (size_t i = 0; i < self_check_count; i++) {
        c->results[i] = run_seeds(c, i);
        worst = c->results[i].status > worst ? c->results[i].status : worst;
        if (!c->json) {
            print_result(c, i);
        }
    }
    const struct conclusion *conclusion = &conclusions[worst];
    if (c->json) {
        print_json(c, conclusion);
    } else {
        cmd_say(stdout, "\n");
        print_field(c->mem, "", 0, slice_str(conclusion->text));
        cmd_say(stdout, "verdict: %s\n", conclusion->verdict);
    }
    return conclusion->code;
}

static int run(const struct command *command, int count, char **words)
{
    struct checking c = {.on = "sim:etcd", .seeds = DEFAULT_SEEDS};
    if (command_parse(command, &c, count, words) < 0) {
        return EXIT_INVALID;
    }
    if (strcmp(c.on, "sim:etcd") != 0 && !slice_starts_with(slice_str(c.on), "sim:etcd=")) {
        (void)option_refuse("--on", "sim:etcd or sim:etcd=PATH", c.on, cmd_messages());
        return EXIT_INVALID;
    }
    struct mem_pool *pool = mem_pool_new(UINT64_C(1) << 30, -1);
    c.mem = c.cpu.mem = c.no_etcd.mem = mem_pool_mem(pool);
    c.results = mem_zalloc(c.mem, self_check_count, sizeof(*c.results));
    int code = check_all(&c);
    mem_pool_free(pool);
    return code;
}

static const struct option options[] = {
    {.name = "--on",
     .value = "sim:etcd=PATH",
     .at = offsetof(struct checking, on),
     .text = "the etcd binary, with etcdctl beside it (default: the one in PATH)"},
    {.name = "--seeds",
     .value = "N",
     .at = offsetof(struct checking, seeds),
     .max = 1000,
     .text = "run each check with this many seeds (default: 3)"},
    {.name = "--json", .at = offsetof(struct checking, json), .text = "print one JSON object"},
    {.name = NULL}};

static const struct exit_code exits[] = {
    {EXIT_PASS, "all checks ran, and all runs repeat"},
    {EXIT_INVALID, "an error in the command"},
    {EXIT_NONDETERMINISTIC, "two runs of one seed differ"},
    {EXIT_UNDECIDED, "a check could not run, or a part of the simulator does not work"},
    {0, NULL}};

const struct command command_self_check = {
    .name = "self-check",
    .summary = "check that simulated runs repeat on this machine",
    .operands = "",
    .text = "Makes short runs of the built-in server and of etcd: with a crash, TLS,\n"
            "preemption points, failpoints, an application, and a fork from a checkpoint.\n"
            "Each is repeated in another process, and needs evidence that its feature was\n"
            "used. Run it once on new hardware, or in a new kind of virtual machine. It takes\n"
            "less than a minute, and writes no file.\n\n"
            "Two machines with the same Quorate, etcd and libraries should print the same\n"
            "trace hashes. That of the built-in server is also the same on x86-64 and arm64.",
    .options = options,
    .exits = exits,
    .examples = "quorate self-check\nquorate self-check --on sim:etcd=my-etcd/etcd --seeds 20",
    .run = run};
