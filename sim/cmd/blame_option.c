#define _DEFAULT_SOURCE
#include "blame_option.h"

#include <time.h>
#include <unistd.h>

#include "base/fmt.h"
#include "base/text.h"
#include "campaign/cpu_count.h"
#include "cmd.h"
#include "inputs/options.h"
#include "progress.h"

/* In a log, the first line of a search comes after so many seconds, and then one in each interval.
 */
#define FIRST_LINE_SECONDS 5
#define INTERVAL_SECONDS   30

static void show(const struct cause_budget *budget, const struct cause_subject *subject,
                 const struct cause *so_far)
{
    static time_t next_line; /* 0: the search has shown nothing */
    const bool is_terminal = isatty(STDERR_FILENO) == 1;
    char line[256];
    if (so_far == NULL) {
        if (is_terminal && next_line != 0) {
            progress_write("");
        }
        next_line = 0;
        return;
    }
    next_line = next_line != 0 ? next_line : time(NULL) + FIRST_LINE_SECONDS;
    fmt(line, sizeof(line), "finding the cause in %s: %llu run%s, %llds of %llds CPU time%s",
        subject->s->name, (unsigned long long)so_far->runs, text_plural(so_far->runs),
        (long long)((budget->spent_ns + so_far->cpu_ns) / SEC_NS),
        (long long)(budget->total_ns / SEC_NS), is_terminal ? "; Ctrl-C skips this" : "");
    if (is_terminal) {
        progress_write(line);
    } else if (time(NULL) >= next_line) {
        cmd_say(stderr, "%s\n", line);
        next_line = time(NULL) + INTERVAL_SECONDS;
    }
}

struct cause_budget blame_budget(int64_t total_ns)
{
    return (struct cause_budget){
        .total_ns = total_ns, .jobs = cpu_count_usable(CAUSE_JOBS_MAX), .progress = show};
}

int blame_option_take(void *budget, const char *value, struct messages *messages)
{
    return cause_budget_parse(value, budget)
               ? 0
               : option_refuse("--blame", "on, off, or a time such as 30s", value, messages);
}
