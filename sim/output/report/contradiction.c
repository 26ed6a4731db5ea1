/* Draws the calls that prove an answer wrong: a bar for each, from its request to its answer.
 *
 * Calls of a millisecond can lie seconds apart, and only their order matters. So the times at which
 * calls begin and end have equal distances, and are written on the axis.
 *
 * The artifact `contradiction` has lines with tabs between their fields. The first: number of all
 * calls, 1 if these are the fewest, the objection. Each other: 1 if it is wrong, the times of
 * request and answer in ns, client, member, request, answer. */
#include <stdlib.h>

#include "base/xml.h"
#include "impl.h"

#define CALLS_MAX 12
#define WIDTH     1100
#define LEFT      170 /* room for the client and the member */
#define RIGHT     60
#define ROW       30
#define AXIS      36

struct call_row {
    bool wrong;
    int64_t sent_ns;
    int64_t answered_ns; /* INT64_MAX: never */
    struct slice client;
    struct slice member;
    struct slice request;
    struct slice answer;
};

struct picture {
    struct call_row calls[CALLS_MAX];
    size_t count;
    size_t all; /* number of contradicting calls; only the wrong one and the last ones are drawn */
    int64_t times_ns[2 * CALLS_MAX];
    size_t time_count;
    struct buf *out;
};

static int64_t cut_number(struct slice *line)
{
    int64_t number = 0;
    return slice_to_i64(slice_cut(line, '\t'), &number) == 0 ? number : INT64_MAX;
}

static void read_call(struct picture *p, struct slice line)
{
    if (p->count == CALLS_MAX) {
        size_t gone = p->calls[0].wrong ? 1 : 0;
        memmove(&p->calls[gone], &p->calls[gone + 1], (--p->count - gone) * sizeof(p->calls[0]));
    }
    struct call_row *call = &p->calls[p->count++];
    call->wrong = cut_number(&line) == 1;
    call->sent_ns = cut_number(&line);
    call->answered_ns = cut_number(&line);
    call->client = slice_cut(&line, '\t');
    call->member = slice_cut(&line, '\t');
    call->request = slice_cut(&line, '\t');
    call->answer = line;
    p->all++;
}

/* Returns how many times on the axis are before this one. */
static size_t rank_of(const struct picture *p, int64_t time_ns)
{
    size_t rank = 0;
    while (rank < p->time_count && p->times_ns[rank] < time_ns) {
        rank++;
    }
    return rank;
}

static void add_time(struct picture *p, int64_t time_ns)
{
    size_t at = rank_of(p, time_ns);
    if (time_ns != INT64_MAX && (at == p->time_count || p->times_ns[at] != time_ns)) {
        memmove(&p->times_ns[at + 1], &p->times_ns[at], (p->time_count++ - at) * sizeof(time_ns));
        p->times_ns[at] = time_ns;
    }
}

static int x_of(const struct picture *p, int64_t time_ns)
{
    size_t gaps = p->time_count > 1 ? p->time_count - 1 : 1;
    return time_ns == INT64_MAX ? WIDTH
                                : LEFT + (int)(rank_of(p, time_ns) * (WIDTH - LEFT - RIGHT) / gaps);
}

static void say(struct picture *p, const char *html, struct slice text)
{
    buf_add_str(p->out, html);
    xml_escape(p->out, text);
}

static void add_seconds(struct buf *out, int64_t ns)
{
    buf_printf(out, "%s%lld.%04lld", ns < 0 ? "-" : "", llabs(ns / 1000000000),
               llabs(ns % 1000000000 / 100000));
}

static void draw_axis(struct picture *p, int height)
{
    for (size_t i = 0; i < p->time_count; i++) {
        int x = x_of(p, p->times_ns[i]);
        int y = height - AXIS + (p->time_count > CALLS_MAX && i % 2 == 1 ? 30 : 16);
        buf_printf(p->out, "<path d=\"M%d 0V%d\" stroke=\"#c8c8c8\"/>", x, y - 12);
        buf_printf(p->out, "<text x=\"%d\" y=\"%d\" text-anchor=\"middle\" fill=\"#565656\">", x,
                   y);
        add_seconds(p->out, p->times_ns[i]);
        buf_add_str(p->out, " s</text>\n");
    }
}

static void draw_call(struct picture *p, size_t index)
{
    const struct call_row *call = &p->calls[index];
    struct slice words = call->request;
    int x = x_of(p, call->sent_ns);
    int y = (int)index * ROW + 4;
    int width = x_of(p, call->answered_ns) - x;
    buf_printf(p->out, "<text x=\"0\" y=\"%d\">%zu. ", y + 15, index + 1);
    say(p, "", call->client);
    buf_printf(p->out,
               "</text><rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"22\" rx=\"3\" fill=\"%s\"/>"
               "<text x=\"%d\" y=\"%d\">",
               x, y, width > 4 ? width : 4,
               call->wrong                      ? "#f0a878"
               : call->answered_ns == INT64_MAX ? "#dcdcdc"
                                                : "#8ad1bc",
               x + 6, y + 15);
    say(p, "", slice_cut(&words, ' '));
    say(p, " at ", call->member);
    buf_printf(p->out, "%s</text>\n",
               call->wrong                      ? ": wrong"
               : call->answered_ns == INT64_MAX ? ": no answer"
                                                : "");
}

static void draw(struct picture *p)
{
    int height = (int)p->count * ROW + AXIS + 4;
    for (size_t i = 0; i < p->count; i++) {
        add_time(p, p->calls[i].sent_ns);
        add_time(p, p->calls[i].answered_ns);
    }
    buf_printf(p->out,
               "<div class=\"wide\"><svg viewBox=\"0 0 %d %d\" style=\"min-width:760px\" "
               "font-size=\"13\" role=\"img\" aria-label=\"the calls in the order of time\">\n",
               WIDTH, height);
    draw_axis(p, height);
    for (size_t i = 0; i < p->count; i++) {
        draw_call(p, i);
    }
    buf_add_str(p->out, "</svg></div>\n<div class=\"wide\"><table>\n<tr><th class=\"n\">call</th>"
                        "<th>member</th><th>request</th><th>answer</th></tr>\n");
    for (size_t i = 0; i < p->count; i++) {
        const struct call_row *call = &p->calls[i];
        buf_printf(p->out, "<tr><td class=\"n\">%zu</td>", i + 1);
        say(p, "<td class=\"w\">", call->member);
        say(p, "</td><td><code>", call->request);
        say(p, call->wrong ? "</code></td><td class=\"no\"><code>" : "</code></td><td><code>",
            call->answered_ns != INT64_MAX ? call->answer : slice_str("none"));
        buf_add_str(p->out, "</code></td></tr>\n");
    }
    buf_add_str(p->out, "</table></div>\n");
}

static void write_section(struct slice text, struct buf *out)
{
    struct picture p = {.out = out};
    struct slice head = slice_cut(&text, '\n');
    int64_t among = cut_number(&head);
    bool fewest = cut_number(&head) == 1;
    while (text.len > 0) {
        read_call(&p, slice_cut(&text, '\n'));
    }
    say(&p, "<h2>The wrong answer</h2>\n<div class=\"why\">", head);
    buf_add_str(out, "</div>\n");
    draw(&p);
    buf_printf(out,
               "<p class=\"quiet\">%s: %zu of %lld%s. The axis shows the order of times, not their "
               "distances.</p>\n",
               fewest ? "The fewest calls that contradict each other"
                      : "The calls that the judge names",
               p.all, (long long)among, p.all > p.count ? ", of which the last are drawn" : "");
}

void contradiction_draw(struct report_file *file, struct report *r)
{
    sqlite3_stmt *query = NULL;
    r->contradiction.mem = r->mem;
    /* Files of earlier releases have no artifacts. */
    if (sqlite3_prepare_v2(file->db,
                           "SELECT text FROM artifact WHERE run = ?1 AND name = 'contradiction'",
                           -1, &query, NULL) == SQLITE_OK &&
        sqlite3_bind_int64(query, 1, r->number) == SQLITE_OK && sqlite3_step(query) == SQLITE_ROW) {
        const char *text = (const char *)sqlite3_column_text(query, 0);
        write_section(slice_str(text != NULL ? text : ""), &r->contradiction);
    }
    sqlite3_finalize(query);
}
