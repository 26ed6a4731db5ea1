/* The journal of a server, with journalctl and logger. */
#include <ctype.h>
#include <fnmatch.h>
#include <time.h>

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "systemd/values.h"
#include "unit.h"

#define WITH_VALUE \
    "-u --unit -n --lines -o --output -S --since -U --until -p --priority -t --identifier"
#define BYTES_MAX   (4 << 20) /* beyond these, the older half of the entries is dropped */
#define ENTRIES_MAX 32768
#define SHORT_DATE  "%b %d %H:%M:%S"
#define DAY_SECONDS 86400
#define PAGER_LINES 1000 /* of -e */

struct entry {
    struct log_source source;
    int64_t time_ns;
    uint32_t boot;
    struct buf text;
};

struct system_log {
    ARRAY(struct entry) entries;
    size_t bytes;
    uint32_t boot;
    bool is_line_open; /* the last entry has not ended yet */
};

struct query {
    struct words units; /* patterns; empty: any */
    struct words identifiers;
    int64_t since_ns;
    int64_t until_ns;
    uint64_t lines;
    const char *date; /* its format; NULL: only the message is printed */
    bool is_of_this_boot;
    bool hides_host;
    bool is_quiet;
};

static void drop_older_half(struct system_log *log)
{
    const size_t dropped = (log->entries.count + 1) / 2;
    for (size_t i = 0; i < dropped; i++) {
        log->bytes -= log->entries.items[i].text.len;
        buf_fini(&log->entries.items[i].text);
    }
    log->entries.count -= dropped;
    memmove(log->entries.items, log->entries.items + dropped,
            log->entries.count * sizeof(struct entry));
    log->is_line_open = false;
}

void system_log_add(struct host *host, struct log_source source, struct slice text)
{
    host->log = host->log != NULL ? host->log : mem_zalloc(host->mem, 1, sizeof(*host->log));
    struct system_log *log = host->log;
    if (text_find(text, "dial unixgram /run/systemd/journal/socket") >= 0) {
        machine_note_lack(host->machine,
                          "the simulated journal has no socket; set etcd's log-outputs to stderr");
    }
    while (text.len > 0) {
        if (log->bytes > BYTES_MAX || log->entries.count == ENTRIES_MAX) {
            drop_older_half(log);
        }
        if (!log->is_line_open ||
            log->entries.items[log->entries.count - 1].source.process != source.process) {
            *ARRAY_PUSH(host->mem, log->entries) =
                (struct entry){source, journal_now(host->journal), log->boot, {.mem = host->mem}};
        }
        log->is_line_open = slice_find(text, '\n') < 0;
        const struct slice line = slice_cut(&text, '\n');
        buf_add_slice(&log->entries.items[log->entries.count - 1].text, line);
        log->bytes += line.len;
    }
}

void system_log_note_power_off(struct host *host)
{
    if (host->log != NULL) {
        host->log->boot++;
        host->log->is_line_open = false;
    }
}

/* Times -----------------------------------------------------------------------------------------*/

static time_t wall_seconds(const struct host *host, int64_t time_ns)
{
    return (time_t)((host->machine->platform->wall_start_ns + time_ns) / SEC_NS);
}

const char *system_log_date(const struct host *host, const char *format, int64_t time_ns)
{
    const time_t seconds = wall_seconds(host, time_ns);
    struct tm parts;
    char text[64];
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    const size_t len = strftime(text, sizeof(text), format, gmtime_r(&seconds, &parts));
#pragma GCC diagnostic pop
    return journal_shared(host->journal, slice_of(text, len));
}

static bool read_date(const char *text, time_t today, int64_t *seconds)
{
    static const char *const formats[] = {"%Y-%m-%d %H:%M:%S", "%a %Y-%m-%d %H:%M:%S",
                                          "%Y-%m-%d %H:%M",    "%Y-%m-%d",
                                          "%H:%M:%S",          "%H:%M"};
    if (word_is_in(text, "today yesterday")) {
        *seconds = *text == 't' ? today : today - DAY_SECONDS;
        return true;
    }
    for (size_t i = 0; i < COUNT(formats); i++) {
        struct tm parts;
        const char *rest = strptime(text, formats[i], gmtime_r(&today, &parts));
        if (rest != NULL && (*rest == '\0' || strcmp(rest, " UTC") == 0)) {
            *seconds = timegm(&parts);
            return true;
        }
    }
    return *text == '@' && slice_to_i64(slice_str(text + 1), seconds) == 0;
}

/* Returns the engine's time for the option's timestamp (systemd.time(7)). */
static int64_t read_timestamp(struct program *p)
{
    const struct host *host = p->host;
    const int64_t now_ns = journal_now(host->journal);
    const char *text = strcmp(p->value, "now") == 0 ? "-0" : p->value;
    int64_t number = 0;
    if (text_ends_with(text, " ago")) {
        text = text_printf(host->journal->mem, "-%.*s", (int)(strlen(text) - strlen(" ago")), text);
    }
    if (word_is_in(text, "-* +*") && systemd_time_span_read(text + 1, &number) &&
        number != INT64_MAX) {
        return *text == '-' ? now_ns - number : now_ns + number;
    }
    if (!read_date(text, wall_seconds(host, now_ns) / DAY_SECONDS * DAY_SECONDS, &number)) {
        program_refuse(p, "the time `%s` of journalctl", p->value);
    }
    return MIN(MAX(number, 0), INT64_MAX / SEC_NS) * SEC_NS -
           host->machine->platform->wall_start_ns;
}

/* journalctl ------------------------------------------------------------------------------------*/

static bool is_wanted(const struct system_log *log, const struct query *q,
                      const struct entry *entry)
{
    bool has_unit = q->units.count == 0;
    ARRAY_EACH (pattern, q->units) {
        has_unit |= fnmatch(*pattern, entry->source.unit, 0) == 0;
    }
    return has_unit &&
           (q->identifiers.count == 0 || words_have(&q->identifiers, entry->source.identifier)) &&
           entry->time_ns >= q->since_ns && entry->time_ns <= q->until_ns &&
           (!q->is_of_this_boot || entry->boot == log->boot);
}

static void print_entries(const struct host *host, const struct query *q, struct buf *out)
{
    const struct system_log *log = host->log;
    const size_t count = log != NULL ? log->entries.count : 0;
    size_t at = count;
    for (uint64_t found = 0; at > 0 && found < q->lines;) {
        found += is_wanted(log, q, &log->entries.items[--at]) ? 1 : 0;
    }
    for (; at < count; at++) {
        const struct entry *entry = &log->entries.items[at];
        if (!is_wanted(log, q, entry)) {
            continue;
        }
        if (q->date != NULL) {
            buf_printf(out, "%s%s%s %s[%d]: ", system_log_date(host, q->date, entry->time_ns),
                       q->hides_host ? "" : " ", q->hides_host ? "" : host->machine->name,
                       entry->source.identifier, entry->source.process);
        }
        buf_add_slice(out, buf_slice(&entry->text));
        buf_add_u8(out, '\n');
    }
}

void system_log_print_unit(struct host *host, const char *unit, uint64_t lines, struct buf *out)
{
    const struct query q = {.units = {&unit, 1, 1},
                            .since_ns = INT64_MIN,
                            .until_ns = INT64_MAX,
                            .lines = lines,
                            .date = SHORT_DATE,
                            .is_of_this_boot = true};
    print_entries(host, &q, out);
}

static void take_format(struct program *p, struct query *q)
{
    static const char *const formats[][2] = {{"cat", NULL},
                                             {"short", SHORT_DATE},
                                             {"short-precise", SHORT_DATE ".000000"},
                                             {"short-iso", "%Y-%m-%dT%H:%M:%S+0000"},
                                             {"short-iso-precise", "%Y-%m-%dT%H:%M:%S.000000+0000"},
                                             {"short-full", "%a %Y-%m-%d %H:%M:%S UTC"}};
    for (size_t i = 0; i < COUNT(formats); i++) {
        if (strcmp(p->value, formats[i][0]) == 0) {
            q->date = formats[i][1];
            return;
        }
    }
    program_refuse(p, "the format %s of journalctl", p->value);
}

static void take_option(struct program *p, struct query *q)
{
    struct host *host = p->host;
    if (option_is(p, "-u --unit")) {
        words_add(host->mem, &q->units,
                  strpbrk(p->value, "*?[") != NULL ? p->value
                                                   : unit_name_with_type(host->journal, p->value));
    } else if (option_is(p, "-t --identifier")) {
        words_add(host->mem, &q->identifiers, p->value);
    } else if (option_is(p, "-n --lines")) {
        q->lines = UINT32_MAX;
        if (strcmp(p->value, "all") != 0 && slice_to_u64(slice_str(p->value), &q->lines) != 0) {
            program_refuse(p, "%s of journalctl without a number", p->option);
        }
    } else if (option_is(p, "-o --output")) {
        take_format(p, q);
    } else if (option_is(p, "-S --since")) {
        q->since_ns = read_timestamp(p);
    } else if (option_is(p, "-U --until")) {
        q->until_ns = read_timestamp(p);
    } else if (option_is(p, "-b --boot") && (p->value == NULL || strcmp(p->value, "0") == 0)) {
        q->is_of_this_boot = true;
    } else if (option_is(p, "-e --pager-end")) {
        q->lines = q->lines != UINT64_MAX ? q->lines : PAGER_LINES;
        q->is_of_this_boot = true;
    } else if (option_is(p, "--no-hostname")) {
        q->hides_host = true;
    } else if (option_is(p, "-q --quiet")) {
        q->is_quiet = true;
    } else if (!option_is(p, "-x --catalog -l --full -a --all --no-pager --utc")) {
        program_refuse_option(p);
    }
}

void run_journalctl(struct program *p)
{
    struct words matches = {0};
    struct buf out = {.mem = p->host->mem};
    struct query q = {
        .since_ns = INT64_MIN, .until_ns = INT64_MAX, .lines = UINT64_MAX, .date = SHORT_DATE};
    if (p->host->member == NULL) {
        program_refuse(p, "journalctl here, where no etcd runs; use it through ssh");
    }
    while (program_next_permuted(p, WITH_VALUE, &matches)) {
        take_option(p, &q);
    }
    if (matches.count > 0) {
        program_refuse(p, "the argument %s of journalctl", matches.items[0]);
    }
    print_entries(p->host, &q, &out);
    buf_add_str(&out, out.len == 0 && q.date != NULL && !q.is_quiet ? "-- No entries --\n" : "");
    program_finish(p, 0, &out);
}

/* logger ----------------------------------------------------------------------------------------*/

/* Returns the number of RFC 3164 for [FACILITY.]LEVEL, or -1. */
static int priority_of(struct journal *journal, const char *text)
{
    static const char *const facilities[] = {
        "",       "user kern", "mail",   "daemon", "auth security", "syslog",
        "lpr",    "news",      "uucp",   "cron",   "authpriv",      "ftp",
        "",       "",          "",       "",       "local0",        "local1",
        "local2", "local3",    "local4", "local5", "local6",        "local7"};
    static const char *const levels[] = {"0 emerg panic",  "1 alert",  "2 crit", "3 err error",
                                         "4 warning warn", "5 notice", "6 info", "7 debug"};
    char *lower = text_copy(journal->mem, text);
    for (char *c = lower; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    const char *dot = strchr(lower, '.');
    const char *facility =
        dot != NULL ? journal_shared(journal, slice_of(lower, (size_t)(dot - lower))) : "user";
    for (size_t i = 0; i < COUNT(facilities) * COUNT(levels); i++) {
        if (word_is_in(facility, facilities[i / COUNT(levels)]) &&
            word_is_in(dot != NULL ? dot + 1 : lower, levels[i % COUNT(levels)])) {
            return (int)i;
        }
    }
    return -1;
}

void run_logger(struct program *p)
{
    struct host *host = p->host;
    struct words words = {0};
    struct log_source source = {"", users_caller(p).name, p->agent->process};
    const char *priority = "notice";
    const char *id = "";
    bool also_prints = false;
    while (program_next_permuted(p, "-t --tag -p --priority", &words)) {
        also_prints |= option_is(p, "-s --stderr");
        source.identifier = option_is(p, "-t --tag") ? p->value : source.identifier;
        priority = option_is(p, "-p --priority") ? p->value : priority;
        if (option_is(p, "-i --id")) {
            id = p->value != NULL ? text_printf(host->journal->mem, "[%s]", p->value)
                                  : text_printf(host->journal->mem, "[%d]", source.process);
        } else if (!option_is(p, "-t --tag -p --priority -s --stderr")) {
            program_refuse_option(p);
        }
    }
    const int number = priority_of(host->journal, priority);
    const char *message =
        text_printf(host->journal->mem, "%s\n", words_join(host->mem, words.items));
    if (number < 0) {
        program_fail(p, 1, "logger: unknown priority name: %s", priority);
    } else if (words.count == 0) {
        words_add_all(
            host->mem, &words,
            (const char *[]){"/bin/sh", "-c",
                             "while IFS= read -r l || [ -n \"$l\" ]; do \"$0\" \"$@\" \"$l\"; done",
                             p->agent->program, NULL});
        words_add_all(host->mem, &words, p->agent->command.args + 1);
        if (!p->has_only_operands) {
            words_add(host->mem, &words, "--");
        }
        program_exec(p, words.items);
    } else {
        system_log_add(host, source, slice_str(message));
        if (also_prints) {
            agent_print(p->agent, ENV_STDERR,
                        slice_str(text_printf(
                            host->journal->mem, "<%d>%s %s%s: %s", number,
                            system_log_date(host, "%b %e %H:%M:%S", journal_now(host->journal)),
                            source.identifier, id, message)));
        }
        agent_exit(p->agent, 0);
    }
}
