/* Steps that a person types during a run on real processes.
 * "crash leader, for: 2s" is the step {at: NOW, crash: leader, for: 2s}. */
#define _DEFAULT_SOURCE
#include <poll.h>
#include <unistd.h>

#include "base/duration.h"
#include "base/text.h"
#include "run.h"

#define LOOK_NS (20 * MS_NS)
#define HELP                                                                                     \
    "Type steps of the scenario language, such as `crash leader`, `start n1`, `ctl put a 1`,\n"  \
    "`pause n2, for: 3s`, `partition {isolate: leader}` or `heal`. `sleep 2s` delays the next\n" \
    "line, `save FILE` writes the run as a scenario, and `quit` ends and checks it.\n"

struct console {
    struct engine_event look;
    struct run *run;
    struct buf input;
    size_t rows_shown;
    int64_t sleeps_until_ns;
};

static void say(const struct console *c, const char *text)
{
    c->run->journal->options.console->say(text);
}

static void add_step(struct console *c, struct slice key, const char *value)
{
    struct run *run = c->run;
    struct buf errors = {.mem = run->mem};
    key.len -= key.ptr[key.len - 1] == ':';
    const char *keys =
        text_printf(run->journal->mem, "%s: %s", text_copy_slice(run->journal->mem, key), value);
    size_t index = added_steps_add(run, keys, false, &errors);
    if (index != SIZE_MAX) {
        step_fire(run->timeline, index);
    } else {
        say(c, buf_cstr(&errors));
    }
}

static void take_line(struct console *c, struct slice line)
{
    struct run *run = c->run;
    struct slice word = text_word(&line);
    const char *rest = text_copy_slice(run->journal->mem, text_trim(line));
    struct buf text = {.mem = run->mem};
    int64_t sleep_ns = 0;
    nemesis_scenario(run->nemesis)->until_given = true;
    nemesis_scenario(run->nemesis)->until_ns =
        (journal_time(run->journal, journal_now(run->journal)) / SEC_NS + 1) * SEC_NS;
    if (slice_eq_str(word, "quit")) {
        run->journal->stopping = true;
    } else if (slice_eq_str(word, "sleep") && duration_parse(slice_str(rest), &sleep_ns) == 0) {
        c->sleeps_until_ns = journal_now(run->journal) + sleep_ns;
    } else if (slice_eq_str(word, "save") && *rest != '\0') {
        run_write(run, run->journal->options.console->build, &text);
        if (run->journal->options.console->save(rest, &text) == 0) {
            say(c, text_printf(run->journal->mem, "saved as %s\n", rest));
        }
    } else if (slice_eq_str(word, "help") || slice_eq_str(word, "save") ||
               slice_eq_str(word, "sleep")) {
        say(c, HELP);
    } else if (word.len > 0) {
        add_step(c, word, rest);
    }
}

/* Shows what has happened. Returns false while a command still runs, for up to its usual timeout.
 */
static bool show_rows(struct console *c)
{
    struct run *run = c->run;
    for (; c->rows_shown < run->journal->rows.count; c->rows_shown++) {
        const struct row *row = &run->journal->rows.items[c->rows_shown];
        const struct op *op = row->op != SIZE_MAX ? &run->journal->ops.items[row->op] : NULL;
        const char *more = op != NULL ? op->result : row->detail != NULL ? row->detail : "";
        struct buf line = {.mem = run->mem};
        if (op != NULL && op->return_ns == NEVER_NS &&
            journal_now(run->journal) < op->call_ns + OP_TIMEOUT_NS + SEC_NS) {
            return false;
        }
        if (row->kind == ROW_PLAIN || strcmp(row->who, "step") == 0) {
            format_time(run->journal, row->time_ns, &line);
            buf_printf(&line, "  %-8s ", row->who);
            format_names(run->journal, row->text, &line);
            buf_printf(&line, "\n%s%s",
                       text_copy_slice(run->journal->mem, text_trim(slice_str(more))),
                       *more != '\0' ? "\n" : "");
            say(c, buf_cstr(&line));
        }
    }
    return true;
}

static void on_look(struct engine_event *event)
{
    struct console *c = container_of(event, struct console, look);
    struct run *run = c->run;
    struct pollfd input = {.fd = run->journal->options.console->fd, .events = POLLIN};
    if (run->journal->phase != RUN_TIMELINE) {
        return;
    }
    engine_set(run->engine, event, journal_now(run->journal) + LOOK_NS);
    if (!show_rows(c) || journal_now(run->journal) < c->sleeps_until_ns) {
        return;
    }
    ptrdiff_t end = slice_find(buf_slice(&c->input), '\n');
    if (end >= 0) {
        take_line(c, slice_of(c->input.ptr, (size_t)end));
        buf_consume(&c->input, (size_t)end + 1);
    } else if (poll(&input, 1, 0) > 0) {
        ssize_t len = read(input.fd, buf_reserve(&c->input, 4096), 4096);
        c->input.len += len > 0 ? (size_t)len : 0;
        buf_add_str(&c->input, len <= 0 ? "\nquit\n" : "");
    }
}

void console_begin(struct run *run)
{
    struct console *c = mem_alloc(run->mem, sizeof(*c));
    struct buf endpoints = {.mem = run->mem};
    struct buf real = {.mem = run->mem};
    *c = (struct console){.look = {.run = on_look}, .run = run, .input = {.mem = run->mem}};
    run->timeline->steps_left++; /* the timeline does not end with its last step */
    real_add_endpoints(run->timeline, &endpoints);
    platform_real_url(run->platform, buf_cstr(&endpoints), &real);
    const struct tls_files *files = &run->platform->client_files;
    if (files->key != NULL) {
        say(c, text_printf(run->journal->mem, "ETCDCTL_CACERT=%s\nETCDCTL_CERT=%s\nETCDCTL_KEY=%s",
                           files->authorities, files->certificate, files->key));
    }
    say(c, text_printf(run->journal->mem, "ETCDCTL_ENDPOINTS=%s\n" HELP, buf_cstr(&real)));
    engine_set(run->engine, &c->look, journal_now(run->journal));
}
