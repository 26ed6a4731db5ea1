/* The times at the front of log lines: RFC 3339, Go's log package, and syslog. */
#include <ctype.h>

#include "impl.h"

#define DAY_NS (24 * 60 * MIN_NS)
/* Differences of such times, and their sums with durations, cannot overflow. */
#define YEAR_MIN 1971
#define YEAR_MAX 2100

/* Returns -1 unless the text begins with so many digits. */
static int take_digits(struct slice *text, size_t count)
{
    int value = 0;
    for (size_t i = 0; i < count; i++) {
        if (i >= text->len || text->ptr[i] < '0' || text->ptr[i] > '9') {
            return -1;
        }
        value = value * 10 + (text->ptr[i] - '0');
    }
    *text = slice_from(*text, count);
    return value;
}

/* timegm would take longer than all the rest of a line. */
static int64_t midnight_ns(int year, int month, int day)
{
    static const int days_before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    int leap_days = (year - (month > 2 ? 1968 : 1969)) / 4;
    return ((year - 1970) * 365 + leap_days + days_before[month - 1] + day - 1) * DAY_NS;
}

static int64_t take_fraction(struct slice *text)
{
    int64_t ns = 0;
    for (int64_t unit = SEC_NS / 10; text->len > 0 && isdigit(text->ptr[0]); unit /= 10) {
        ns += unit * take_digits(text, 1);
    }
    return ns;
}

static bool take_time_of_day(struct slice *text, struct timestamp *t)
{
    int hour = take_digits(text, 2);
    int minute = skip(text, ":") ? take_digits(text, 2) : -1;
    int second = skip(text, ":") ? take_digits(text, 2) : -1;
    t->is_coarse = !skip(text, ".") && !skip(text, ",");
    t->ns = (hour * 60 + minute) * MIN_NS + second * SEC_NS;
    t->ns += t->is_coarse ? 0 : take_fraction(text);
    return hour >= 0 && hour < 24 && minute >= 0 && minute < 60 && second >= 0 && second <= 60;
}

static void take_zone(struct slice *text, struct timestamp *t)
{
    struct slice rest = *text;
    if (skip(text, "Z") || skip(text, " UTC")) {
        t->clock = LOG_CLOCK_EXACT;
        return;
    }
    (void)skip(&rest, " ");
    bool is_behind = skip(&rest, "-");
    int hours = is_behind || skip(&rest, "+") ? take_digits(&rest, 2) : -1;
    (void)skip(&rest, ":");
    int minutes = take_digits(&rest, 2);
    if (hours >= 0 && minutes >= 0) {
        t->zone_ns = (is_behind ? -1 : 1) * (hours * 60 + minutes) * MIN_NS;
        t->ns -= t->zone_ns;
        t->clock = LOG_CLOCK_EXACT;
        *text = rest;
    }
}

static bool take_dated(struct slice *text, struct timestamp *t)
{
    int year = take_digits(text, 4);
    int month = skip(text, "-") || skip(text, "/") ? take_digits(text, 2) : -1;
    int day = skip(text, "-") || skip(text, "/") ? take_digits(text, 2) : -1;
    if (year < YEAR_MIN || year >= YEAR_MAX || month < 1 || month > 12 || day < 1 || day > 31 ||
        !(skip(text, "T") || skip(text, " ")) || !take_time_of_day(text, t)) {
        return false;
    }
    t->clock = LOG_CLOCK_LOCAL;
    t->ns += midnight_ns(year, month, day);
    take_zone(text, t);
    return true;
}

/* Returns 0 if there is no month. journalctl writes it in the user's language. */
static int take_month(struct slice *text)
{
    static const char *const names[] = {"Jan ", "Feb ", "Mar ", "Apr ", "May ", "Jun ",
                                        "Jul ", "Aug ", "Sep ", "Oct ", "Nov ", "Dec "};
    for (size_t i = 0; i < COUNT(names); i++) {
        if (skip(text, names[i])) {
            return (int)i + 1;
        }
    }
    int month = take_digits(text, 2);
    month = month < 0 ? take_digits(text, 1) : month;
    return month > 0 && month <= 12 && (skip(text, "月 ") || skip(text, "월 ")) ? month : 0;
}

static bool take_yearless(struct slice *text, int64_t now_ns, struct timestamp *t)
{
    int month = take_month(text);
    (void)skip(text, " ");
    int day = take_digits(text, 2);
    day = day < 0 ? take_digits(text, 1) : day;
    if (month == 0 || day < 1 || day > 31 || !skip(text, " ") || !take_time_of_day(text, t)) {
        return false;
    }
    int year = MIN(1971 + (int)(now_ns / (365 * DAY_NS)), YEAR_MAX - 1);
    while (year > YEAR_MIN && midnight_ns(year, month, day) > now_ns + DAY_NS) {
        year--;
    }
    t->clock = LOG_CLOCK_YEARLESS;
    t->ns += midnight_ns(year, month, day);
    return true;
}

bool timestamp_take(struct slice *text, int64_t now_ns, struct timestamp *t)
{
    struct timestamp found = {0};
    struct slice rest = *text;
    if (!take_dated(&rest, &found)) {
        rest = *text;
        if (!take_yearless(&rest, now_ns, &found)) {
            return false;
        }
    }
    *text = rest;
    *t = found;
    return true;
}

bool timestamp_of_number(struct slice digits, struct timestamp *t)
{
    const uint64_t max_s = (uint64_t)(midnight_ns(YEAR_MAX, 1, 1) / SEC_NS);
    uint64_t whole = 0;
    if (slice_to_u64(slice_cut(&digits, '.'), &whole) != 0 || whole < 1000000000 ||
        (whole > max_s && (whole / 1000000 > max_s || whole / 1000000 < 1000000000))) {
        return false;
    }
    *t = (struct timestamp){.clock = LOG_CLOCK_EXACT,
                            .ns = whole > max_s ? (int64_t)whole * US_NS
                                                : (int64_t)whole * SEC_NS + take_fraction(&digits)};
    return true;
}
