#include "replay/trace_printer.h"

bool line_listed(const char *list, const char *word)
{
    size_t len = strlen(word);
    for (const char *at = list; at != NULL; at = strchr(at, ',')) {
        at += *at == ',' ? 1 : 0;
        if (strncmp(at, word, len) == 0 && (at[len] == ',' || at[len] == '\0')) {
            return true;
        }
    }
    return false;
}

/* Returns the places of the word among the first 64 of a list, as bits. The list may be NULL. */
static uint64_t places_of(const char *list, const char *word)
{
    struct slice rest = slice_str(list != NULL ? list : "");
    uint64_t places = 0;
    for (int i = 0; i < 64 && rest.len > 0; i++) {
        places |= (uint64_t)slice_eq_str(slice_cut(&rest, ','), word) << i;
    }
    return places;
}

static void warn_unseen(const char *option, const char *list, uint64_t seen,
                        struct messages *messages)
{
    struct slice rest = slice_str(list != NULL ? list : "");
    for (int i = 0; i < 64 && rest.len > 0; i++) {
        struct slice word = slice_cut(&rest, ',');
        if ((seen >> i & 1) == 0) {
            messages_warn(messages, "%s: no line has \"%.*s\"", option, (int)word.len,
                          (const char *)word.ptr);
        }
    }
}

void line_warn_unmatched(const struct line_printer *p, struct messages *messages)
{
    warn_unseen("--only", p->only, p->only_seen, messages);
    warn_unseen("--kinds", p->kinds, p->kinds_seen, messages);
    if (p->seen > 0 && p->printed == 0) {
        messages_error(messages, "none of the %llu lines matches these members, kinds and times",
                       (unsigned long long)p->seen);
    }
}

bool line_has_unmatched(const struct line_printer *p)
{
    struct messages warnings = {.prefix = "", .text.mem = p->scratch->mem};
    line_warn_unmatched(p, &warnings);
    const bool has_some = warnings.text.len > 0;
    buf_fini(&warnings.text);
    return has_some;
}

bool line_is_selected(const struct line_printer *p, const struct run_line *line)
{
    return (!p->timed || line->time_ns >= p->from_ns) &&
           (p->kinds == NULL || line_listed(p->kinds, line->kind)) &&
           (p->only == NULL || line_listed(p->only, *line->node != '\0' ? line->node : "world"));
}

void line_print(struct run_sink *sink, const struct run_line *line)
{
    struct line_printer *p = (struct line_printer *)sink;
    p->seen++;
    p->only_seen |= places_of(p->only, *line->node != '\0' ? line->node : "world");
    p->kinds_seen |= places_of(p->kinds, line->kind);
    if (!line_is_selected(p, line)) {
        return;
    }
    buf_clear(p->scratch);
    run_line_write(line, p->scratch);
    messages_add(p->output, "%s\n", buf_cstr(p->scratch));
    p->printed++;
}

void call_printer_flush(struct call_printer *p, int64_t before_ns)
{
    const char *only = p->print->only;
    struct call_line call;
    p->calls = p->run != NULL ? run_calls(p->run) : p->calls;
    while (p->calls.log != NULL &&
           call_cursor_next(&p->cursor, &p->calls, before_ns, &call, &p->text)) {
        bool of_member = only != NULL && line_listed(only, call.member);
        const struct run_line line = {.time_ns = call.time_ns,
                                      .event = p->event,
                                      .node = of_member ? call.member : call.client,
                                      .kind = call.kind,
                                      .text = buf_cstr(&p->text),
                                      .cause_text = ""};
        line_print(&p->print->sink, &line);
    }
}

static void print_with_calls(struct run_sink *sink, const struct run_line *line)
{
    struct call_printer *p = (struct call_printer *)sink;
    call_printer_flush(p, line->time_ns);
    p->event = line->event;
    line_print(&p->print->sink, line);
}

struct call_printer call_printer_of(struct line_printer *print, struct mem *mem)
{
    return (struct call_printer){.sink = {print_with_calls}, .print = print, .text = {.mem = mem}};
}
