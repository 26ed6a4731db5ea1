/* Text for terminals: widths and numbers. */
#include "impl.h"

void print_titled(const char *title, const char *text, struct buf *out)
{
    buf_printf(out, "%-*s", TITLE_COLUMNS, title);
    text_wrap(out, text, TITLE_COLUMNS, PRINT_WIDTH - TITLE_COLUMNS);
}

size_t print_columns(struct slice text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++) {
        count += (text.ptr[i] & 0xC0) != 0x80 ? 1 : 0;
    }
    return count;
}

size_t print_rows_of(struct slice text)
{
    size_t rows = 0;
    while (text.len > 0) {
        const struct slice line = slice_cut(&text, '\n');
        size_t columns = print_columns(line);
        for (size_t i = 0; i < line.len; i++) {
            /* A tab takes up to 8 columns. Other control characters are shown as \xNN. */
            columns += line.ptr[i] == '\t' ? 7 : line.ptr[i] < ' ' ? 3 : 0;
        }
        rows += columns > 0 ? (columns + PRINT_WIDTH - 1) / PRINT_WIDTH : 1;
    }
    return rows;
}

/* The digits are written in groups of three, such as "2 811". */
void print_count(struct buf *out, uint64_t n)
{
    if (n >= 1000) {
        print_count(out, n / 1000);
        buf_printf(out, " %03llu", (unsigned long long)(n % 1000));
    } else {
        buf_printf(out, "%llu", (unsigned long long)n);
    }
}

enum oracle_state print_state_at(const struct oracle_track *track, int64_t time_ns)
{
    for (size_t i = 0; i < track->count; i++) {
        if (time_ns >= track->spans[i].from_ns && time_ns < track->spans[i].to_ns) {
            return track->spans[i].state;
        }
    }
    return ORACLE_MAY;
}
