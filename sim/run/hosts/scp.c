/* scp and sftp. Each becomes a shell script that runs `scp -t` or `scp -f` through ssh, as the
 * original scp does. Those two exchange the content of one file, or else an archive of tar. */
#include "base/each.h"
#include "base/text.h"
#include "impl.h"

#define WITH_VALUE "-B -b -c -D -F -i -J -l -o -P -R -S -s -X"

/* For both, $1 is the target, and $2 has the letters of the options -p and -d. A new file gets the
 * mode of its source without the bits of the umask. An existing one keeps its own, except with -p.
 */
#define CHECK_TARGET                                                                             \
    "t=$1; case $2 in *d*) [ -d \"$t\" ] || { echo \"scp: $t: Not a directory\" >&2; exit 255; " \
    "}; "                                                                                        \
    "esac\n"

/* $3 is the name of the source. A line with its mode and time precedes its content. */
static const char receive_file[] = CHECK_TARGET
    "[ -d \"$t\" ] && t=$t/$3; read -r m s || exit 1; m=$((0$m & 0777)); old=\n"
    "[ -e \"$t\" ] && old=1; cat >\"$t\" || exit 1\n"
    "case $2 in *p*) touch -d @$s -- \"$t\" || exit 1 ;;\n"
    "*) u=$(umask); m=$((m & ~u)); [ -z \"$old\" ] && [ $m != $((0666 & ~u)) ] || exit 0; esac\n"
    "exec chmod $((m / 64))$((m / 8 % 8))$((m % 8)) -- \"$t\"";

static const char receive_archive[] = CHECK_TARGET
    "p=; case $2 in *p*) p=--preserve=mode,timestamps; esac\n"
    "d=$(mktemp -d -p /tmp) || exit; set --; tar -xpf - -C \"$d\" &&\n"
    "for f in \"$d\"/* \"$d\"/.[!.]*; do [ ! -e \"$f\" ] || set -- \"$@\" \"$f\"; done &&\n"
    "cp -r $p -- \"$@\" \"$t\"; e=$?; rm -rf \"$d\"; exit $e";

/* $1 is `r` if directories may be sent. The others are the sources. */
static const char send_archive[] =
    "r=$1; e=0; shift; for f; do shift\n"
    "if [ ! -e \"$f\" ]; then echo \"scp: $f: No such file or directory\" >&2; e=1\n"
    "elif [ -d \"$f\" ] && [ -z \"$r\" ]; then echo \"scp: $f: not a regular file\" >&2; e=1\n"
    "else case $f in /*) ;; *) f=$PWD/$f ;; esac; f=${f%/}\n"
    "set -- \"$@\" -C \"${f%/*}/\" \"./${f##*/}\"; fi; done\n"
    "[ $# = 0 ] || tar -chf - \"$@\" || e=1; exit $e";

struct copying {
    struct program *p;
    struct login login;
    bool is_recursive;
    bool preserves;       /* modes and times */
    bool needs_directory; /* as the target */
    struct buf script;
};

struct place {
    const char *host; /* NULL: this machine */
    const char *path; /* on another machine, as its shell reads it */
};

/* Reads PATH, [USER@]HOST:PATH or [USER@][HOST]:PATH. */
static struct place place_of(struct journal *journal, const char *word)
{
    const size_t len = strcspn(word, ":/");
    if (word[len] != ':' || len == 0) {
        return (struct place){NULL, word};
    }
    struct buf host = {.mem = journal->mem};
    for (size_t i = 0; i < len; i++) {
        buf_add(&host, &word[i], word[i] != '[' && word[i] != ']');
    }
    return (struct place){buf_cstr(&host), word[len + 1] != '\0' ? word + len + 1 : "."};
}

/* Appends the command that runs `scp OPTIONS PATH` at a place. */
static void add_end(struct copying *c, struct place place, const char *options)
{
    struct journal *journal = c->p->host->journal;
    if (place.host == NULL) {
        buf_printf(&c->script, "/usr/bin/scp %s -- %s", options,
                   word_quoted(journal->mem, place.path));
        return;
    }
    buf_add_str(&c->script, "/usr/bin/ssh");
    ARRAY_EACH (word, c->login.options) {
        buf_printf(&c->script, " %s", word_quoted(journal->mem, *word));
    }
    const char *line = text_printf(journal->mem, "scp %s%s %s", options,
                                   place.path[0] == '-' ? " --" : "", place.path);
    buf_printf(&c->script, " %s %s", word_quoted(journal->mem, place.host),
               word_quoted(journal->mem, line));
}

static const char *receiver_options(const struct copying *c)
{
    return text_printf(c->p->host->journal->mem, "%s%s-t", c->preserves ? "-p " : "",
                       c->needs_directory ? "-d " : "");
}

/* Appends a command that sets `e` if the copy fails. */
static void add_copy(struct copying *c, struct place from, struct place to)
{
    struct journal *journal = c->p->host->journal;
    if (from.host != NULL || c->is_recursive) {
        buf_add_str(&c->script, "a=$(mktemp -p /tmp); ");
        add_end(c, from, c->is_recursive ? "-r -f" : "-f");
        buf_add_str(&c->script, " </dev/null >$a || e=$?; [ ! -s $a ] || ");
        add_end(c, to, text_printf(journal->mem, "-r %s", receiver_options(c)));
        buf_add_str(&c->script, " <$a || e=$?; rm $a\n");
        return;
    }
    const char *slash = strrchr(from.path, '/');
    const char *name = word_quoted(journal->mem, slash != NULL ? slash + 1 : from.path);
    buf_printf(&c->script,
               "f=%s; if [ ! -e \"$f\" ]; then echo \"scp: $f: No such file or directory\" >&2; "
               "e=1\nelif [ -d \"$f\" ]; then echo \"scp: $f: not a regular file\" >&2; e=1\n"
               "elif [ ! -r \"$f\" ]; then echo \"scp: $f: Permission denied\" >&2; e=1\n"
               "else { stat -Lc '%%a %%Y' -- \"$f\" && exec cat <\"$f\"; } | ",
               word_quoted(journal->mem, from.path));
    add_end(c, to, text_printf(journal->mem, "--name=%s %s", name, receiver_options(c)));
    buf_add_str(&c->script, "; fi || e=$?\n");
}

static void run_script(struct program *p, const char *script, const char *first,
                       const char *const *others)
{
    struct words args = {0};
    words_add_all(p->host->mem, &args,
                  (const char *[]){"/bin/sh", "-c", script, "scp", first, NULL});
    words_add_all(p->host->mem, &args, others);
    program_exec(p, args.items);
}

static void run_copies(struct copying *c)
{
    program_exec_script(
        c->p, text_printf(c->p->host->journal->mem, "e=0\n%sexit $e", buf_cstr(&c->script)));
    buf_fini(&c->script);
}

void run_scp(struct program *p)
{
    struct journal *journal = p->host->journal;
    struct copying c = {.p = p, .script.mem = p->host->mem};
    struct words paths = {0};
    const char *end = "";
    const char *name = "";
    while (program_next_permuted(p, "-c -D -F -i -J -l -o -P -S -X --name", &paths)) {
        c.is_recursive |= option_is(p, "-r");
        c.preserves |= option_is(p, "-p");
        c.needs_directory |= option_is(p, "-d");
        end = option_is(p, "-t -f") ? p->option : end;
        name = option_is(p, "--name") ? p->value : name;
        if (!login_take_option(p, &c.login) &&
            !option_is(p, "-r -t -f --name -d -3 -B -l -O -P -p -q -T")) {
            program_refuse_option(p);
        }
    }
    if (paths.count < (*end != '\0' ? 1 : 2)) {
        program_fail(p, 1, "usage: scp [options] source ... target");
    } else if (strcmp(end, "-f") == 0) {
        run_script(p, send_archive, c.is_recursive ? "r" : "", paths.items);
    } else if (*end != '\0') {
        run_script(p, c.is_recursive ? receive_archive : receive_file, paths.items[0],
                   (const char *[]){receiver_options(&c), name, NULL});
    } else {
        c.needs_directory |= paths.count > 2;
        for (size_t i = 0; i + 1 < paths.count; i++) {
            add_copy(&c, place_of(journal, paths.items[i]),
                     place_of(journal, paths.items[paths.count - 1]));
        }
        run_copies(&c);
    }
}

/* sftp ------------------------------------------------------------------------------------------*/

struct batch {
    struct program program;
    struct copying copying;
    const char *host;
    bool stops_at_error;
};

static void run_batch(struct batch *b, struct slice text)
{
    struct copying *c = &b->copying;
    struct mem *mem = c->p->host->mem;
    while (text.len > 0) {
        struct words words = {0};
        (void)words_add_split(mem, text_line(&text), &words);
        if (words.count == 0 || word_is_in(words.items[0], "#*")) {
            continue;
        }
        if (word_is_in(words.items[0], "bye exit quit")) {
            break;
        }
        if (!word_is_in(words.items[0], "put get") || words.count < 2 || words.count > 3 ||
            words.items[1][0] == '-' || strpbrk(words.items[1], "*?") != NULL) {
            program_refuse(c->p, "`%s` in sftp, but only `put` and `get` of single files",
                           words_join(mem, words.items));
            return;
        }
        const char *from = words.items[1];
        const char *to = words.count == 3 ? words.items[2] : ".";
        if (strcmp(words.items[0], "put") == 0) {
            add_copy(c, (struct place){NULL, from}, (struct place){b->host, word_quoted(mem, to)});
        } else {
            add_copy(c, (struct place){b->host, word_quoted(mem, from)}, (struct place){NULL, to});
        }
        buf_add_str(&c->script, b->stops_at_error ? "[ $e = 0 ] || exit $e\n"
                                                  : "[ $e != 255 ] || exit $e; e=0\n");
    }
    run_copies(c);
}

static void on_batch_event(struct agent *agent, const struct agent_event *event)
{
    if (event->kind == AGENT_READ) {
        run_batch(agent->data, event->text);
    }
}

void run_sftp(struct program *p)
{
    struct host *host = p->host;
    struct batch *b = mem_zalloc(host->mem, 1, sizeof(*b));
    struct words operands = {0};
    struct buf text = {.mem = host->mem};
    const char *file = "-";
    while (program_next_permuted(p, WITH_VALUE, &operands)) {
        file = option_is(p, "-b") ? p->value : file;
        b->copying.preserves |= option_is(p, "-p");
        b->stops_at_error |= option_is(p, "-b");
        if (!login_take_option(p, &b->copying.login) && !option_is(p, "-b -B -l -P -p -q -R")) {
            program_refuse_option(p);
        }
    }
    if (operands.count != 1 || strchr(operands.items[0], ':') != NULL) {
        program_refuse(p, "sftp with anything but one host; use scp");
        return;
    }
    b->program = *p;
    b->copying.p = &b->program;
    b->copying.script.mem = host->mem;
    b->host =
        place_of(host->journal, text_printf(host->journal->mem, "%s:", operands.items[0])).host;
    if (strcmp(file, "-") == 0) {
        p->agent->heard = on_batch_event;
        p->agent->data = b;
        agent_read_input(p->agent);
        return;
    }
    if (agent_read_file(p->agent, program_path(p, file), &text) != 0) {
        program_fail(p, 1, "No such file or directory (%s).", file);
    } else {
        run_batch(b, buf_slice(&text));
    }
    buf_fini(&text);
}
