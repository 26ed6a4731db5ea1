/* Finds the events in a log of Jepsen, or in its history as EDN or JSON. */
#include "base/json_read.h"
#include "base/map.h"
#include "base/ordered.h"
#include "base/text.h"
#include "jepsen.h"

/* The fields of an event. Only the first three are never NULL. */
struct fields {
    const struct datum *process;
    const struct datum *type;
    const struct datum *function;
    const struct datum *value;
    const struct datum *key;
    const struct datum *index;
    const struct datum *time;
    bool has_error;
};

int events_refuse(const struct events *events, const char *cause, struct slice word)
{
    size_t len = word.len < 60 ? word.len : 60;
    while (len > 0 && len < word.len && (word.ptr[len] & 0xC0) == 0x80) {
        len--;
    }
    buf_printf(&events->r->reason, "line %zu: %s", events->line, cause);
    buf_add(&events->r->reason, word.ptr, len);
    return ERR_INVALID;
}

static int find_name(const struct datum *d, const char *const *names, int count)
{
    while (count-- > 0 && !datum_names(d, names[count])) {
    }
    return count;
}

static int add_event(struct events *events, const struct fields *f)
{
    static const char *const types[] = {"invoke", "ok", "fail", "info"};
    static const char *const functions[] = {"read", "write", "cas"};
    int type = find_name(f->type, types, 4);
    int function = find_name(f->function, functions, 3);
    uint64_t number = 0;
    /* For Jepsen, only numbered processes are clients. */
    if (datum_names(f->process, "nemesis") ||
        (function < 0 && type == EVENT_INFO && !datum_natural(f->process, &number))) {
        return 0;
    }
    if (type < 0) {
        return events_refuse(events, "the type is :invoke, :ok, :fail or :info, not ",
                             f->type->source);
    }
    if (function < 0) {
        return events_refuse(events, "only registers with :read, :write and :cas are checked, not ",
                             f->function->source);
    }
    if (events->list.count == (size_t)2 * RECORDED_REQUESTS_MAX) {
        return events_refuse(events, "the history has more than 2 million requests", slice_str(""));
    }
    *ARRAY_PUSH(events->r->mem, events->list) =
        (struct event){.process = f->process->source,
                       .value = f->value != NULL ? f->value->source : slice_str(""),
                       .process_hash = datum_hash(f->process),
                       .key = f->key != NULL && !datum_is_nil(f->key) ? datum_hash(f->key) : 0,
                       .index = datum_natural(f->index, &number) ? number : EVENT_NO_NUMBER,
                       .time = datum_natural(f->time, &number) ? number : EVENT_NO_NUMBER,
                       .line = (uint32_t)events->line,
                       .type = (uint8_t)type,
                       .function = (uint8_t)function,
                       .has_error = f->has_error};
    return 0;
}

static void note_invocation(struct events *events, const struct datum *map, const struct fields *f)
{
    static const char *const usual[] = {"process", "type", "f",     "value", "key",
                                        "index",   "time", "error", "node"};
    for (const struct datum *name = map->first; name != NULL && events->odd_field.len == 0;
         name = name->next->next) {
        if (name->source.len <= 40 &&
            find_name(name, usual, sizeof(usual) / sizeof(usual[0])) < 0) {
            events->odd_field = name->source;
        }
    }
    if (f->value == NULL && datum_names(f->function, "write") && !events->has_blank_write) {
        events->has_blank_write = true;
        buf_printf(&events->r->warnings, "line %zu: a write without :value writes nil\n",
                   events->line);
    }
}

static int add_map(struct events *events, const struct datum *map)
{
    /* Many such files were stripped of their errors, so any :fail may have had one. */
    const struct fields f = {datum_get(map, "process"), datum_get(map, "type"),
                             datum_get(map, "f"),       datum_get(map, "value"),
                             datum_get(map, "key"),     datum_get(map, "index"),
                             datum_get(map, "time"),    true};
    if (f.process == NULL || f.type == NULL || f.function == NULL) {
        return events_refuse(events,
                             events->json
                                 ? "an event of Jepsen is an object with process, type and f, not "
                                 : "an event is a map with :process, :type and :f, not ",
                             map->source);
    }
    if (datum_names(f.type, "invoke") && !datum_names(f.process, "nemesis")) {
        note_invocation(events, map, &f);
    }
    return add_event(events, &f);
}

/* Logs ------------------------------------------------------------------------------------------*/

struct log {
    struct events *events;
    bool any; /* true if a line had an event */
    size_t others;
    size_t first_other;
    struct slice first_text;
};

static struct datum atom_of(struct slice word)
{
    return (struct datum){.kind = DATUM_ATOM, .text = word, .source = word};
}

/* Finds process, type and function in a line of a log, and leaves the rest in *line. The process
 * follows the name of the logger, or begins the line as in history.txt. */
static bool find_event(struct slice *line, struct datum words[3])
{
    bool logged = false;
    bool may_begin = true;
    while (line->len > 0) {
        uint64_t number = 0;
        struct slice word = text_word(line);
        if (may_begin && (slice_to_u64(word, &number) == 0 || slice_eq_str(word, ":nemesis"))) {
            struct slice rest = *line;
            words[0] = atom_of(word);
            words[1] = atom_of(text_word(&rest));
            if (logged || slice_starts_with(words[1].text, ":")) {
                words[2] = atom_of(text_word(&rest));
                *line = rest;
                return true;
            }
        }
        logged = slice_starts_with(word, "jepsen.util") ||
                 slice_starts_with(word, "jepsen.print") || (logged && slice_eq_str(word, "-"));
        may_begin = logged || slice_eq_str(word, "-") || slice_starts_with(word, "jepsen.");
    }
    return false;
}

static int add_line(struct log *log, struct slice line)
{
    struct events *events = log->events;
    struct datum words[3];
    struct slice whole = line;
    if (!find_event(&line, words)) {
        log->first_text = log->others == 0 ? whole : log->first_text;
        log->first_other = log->others++ == 0 ? events->line : log->first_other;
        return 0;
    }
    if (datum_is(&words[0], ":nemesis")) {
        return 0;
    }
    struct datum_reader in = datum_reader_of(events->r->mem, line);
    struct datum *value = datum_edn(&in);
    const struct fields f = {&words[0], &words[1], &words[2], value, .has_error = in.rest.len > 0};
    int err =
        in.wrong != NULL ? events_refuse(events, in.wrong, slice_str("")) : add_event(events, &f);
    datum_free(in.mem, value);
    log->any = true;
    return err;
}

/* Adds an entry of a log that was written with --logging-json. */
static int add_entry(struct log *log, const struct datum *entry)
{
    const struct datum *message = datum_get(entry, "message");
    struct buf line = {.mem = log->events->r->mem};
    if (message == NULL || message->kind != DATUM_STRING ||
        json_text(&(struct json_reader){.text = message->text, .token = JSON_STRING}, &line) != 0) {
        buf_clear(&line);
    }
    return add_line(log, text_trim(buf_slice(&line)));
}

static int end_log(const struct log *log)
{
    if (!log->any && log->others > 0) {
        log->events->line = log->first_other;
        return events_refuse(
            log->events,
            "this is not a history: neither JSON objects, nor a log or EDN of Jepsen: ",
            log->first_text);
    }
    if (log->others > 0) {
        buf_printf(&log->events->r->warnings,
                   "lines without an event are ignored: %zu, from line %zu on\n", log->others,
                   log->first_other);
    }
    return 0;
}

static int read_log(struct events *events, struct slice text)
{
    struct log log = {.events = events};
    int err = 0;
    for (events->line = 1; text.len > 0 && err == 0; events->line++) {
        struct slice line = text_trim(text_line(&text));
        err = line.len > 0 ? add_line(&log, line) : 0;
    }
    return err != 0 ? err : end_log(&log);
}

/* Whole files -----------------------------------------------------------------------------------*/

static int read_maps(struct events *events, struct slice text, enum recorded_notation notation)
{
    struct datum_list list = datum_list_of(events->r->mem, text, notation != NOTATION_EDN);
    struct log log = {.events = events};
    int err = 0;
    for (struct datum *d; err == 0 && (d = datum_list_next(&list)) != NULL;) {
        events->line = list.line;
        err = notation == NOTATION_JSON_LOG ? add_entry(&log, d) : add_map(events, d);
        datum_free(list.in.mem, d);
    }
    events->line = list.line;
    if (err == 0 && list.in.wrong != NULL) {
        return events_refuse(events, list.in.wrong, slice_str(""));
    }
    return err != 0 ? err : end_log(&log);
}

ORDER_BY(compare_indexes, struct event, it->index)

static bool repeats_an_index(const struct events *events)
{
    struct map seen;
    size_t i = 0;
    map_init(&seen, events->r->mem);
    while (i < events->list.count &&
           map_put(&seen, events->list.items[i].index, &events->list.items[i]) == NULL) {
        i++;
    }
    map_fini(&seen);
    return i < events->list.count;
}

/* Jepsen numbers its events in the order of real time. A file that was sorted otherwise, or joined
 * from parts, still has these numbers. */
static void sort_by_index(struct events *events)
{
    struct event *list = events->list.items;
    bool sorted = true;
    for (size_t i = 0; i < events->list.count; i++) {
        if (list[i].index == EVENT_NO_NUMBER) {
            return;
        }
        sorted = sorted && (i == 0 || list[i - 1].index <= list[i].index);
    }
    if (!sorted && repeats_an_index(events)) {
        buf_add_str(&events->r->warnings,
                    "an :index is there twice, so this may be more than one history; the events "
                    "are taken in the order of the file\n");
    } else if (!sorted) {
        sort_stable(list, events->list.count, sizeof(*list), compare_indexes, NULL, events->r->mem);
        buf_add_str(&events->r->warnings, "the events are taken in the order of their :index\n");
    }
}

int events_read(struct events *events, struct slice text)
{
    enum recorded_notation notation = recorded_notation(events->r->mem, text);
    bool log = notation == NOTATION_LOG || notation == NOTATION_JSON_LOG;
    notation = log || notation == NOTATION_JSON_EVENTS ? notation : NOTATION_EDN;
    events->json = notation == NOTATION_JSON_EVENTS;
    events->r->of_jepsen = true;
    events->r->format = log ? "Jepsen log" : events->json ? "Jepsen JSON" : "Jepsen EDN";
    int err = notation == NOTATION_LOG ? read_log(events, text) : read_maps(events, text, notation);
    if (err == 0) {
        sort_by_index(events);
    }
    return err;
}
