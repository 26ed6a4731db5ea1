#define _DEFAULT_SOURCE
#include "campaign_line.h"

#include <unistd.h>

#include "base/duration.h"
#include "base/text.h"
#include "build.h"
#include "cmd.h"
#include "command.h"
#include "progress.h"

#define PLAIN_NS  (10 * SEC_NS) /* time between lines of progress if stderr is not a terminal */
#define SEEDS_MAX UINT64_C(1000000000)

struct campaign_line campaign_line_default(void)
{
    return campaign_line_of_build(BUILD_ID);
}

/* Parses the value of --seeds: "A..B", or "A" for a single seed. */
int campaign_take_seeds(void *into, const char *value, struct messages *messages)
{
    struct campaign_line *c = into;
    const char *dots = strstr(value, "..");
    struct slice first = slice_of(value, dots != NULL ? (size_t)(dots - value) : strlen(value));
    struct slice last = slice_str(dots != NULL ? dots + 2 : value);
    if (slice_to_u64(first, &c->options.seed_first) != 0 ||
        slice_to_u64(last, &c->options.seed_last) != 0 ||
        c->options.seed_last < c->options.seed_first ||
        c->options.seed_last - c->options.seed_first >= SEEDS_MAX) {
        return option_refuse("--seeds", "a range like 1..100", value, messages);
    }
    c->seeds_given = true;
    return 0;
}

int campaign_take_jobs(void *into, const char *value, struct messages *messages)
{
    struct campaign_line *c = into;
    uint64_t jobs = 0;
    if (slice_to_u64(slice_str(value), &jobs) != 0 || jobs == 0 || jobs > CAMPAIGN_JOBS_MAX) {
        return option_refuse("--jobs", "a number from 1 to 256", value, messages);
    }
    c->options.jobs = (size_t)jobs;
    c->jobs_given = true;
    return 0;
}

int campaign_take_shard(void *into, const char *value, struct messages *messages)
{
    struct campaign_line *c = into;
    const char *slash = strchr(value, '/');
    if (slash == NULL ||
        slice_to_u64(slice_of(value, (size_t)(slash - value)), &c->options.shard) != 0 ||
        slice_to_u64(slice_str(slash + 1), &c->options.shards) != 0 || c->options.shard == 0 ||
        c->options.shard > c->options.shards) {
        return option_refuse("--shard", "a shard like 1/4 (the first of four)", value, messages);
    }
    return 0;
}

static void add_progress(const struct campaign_progress *p, bool bar, struct buf *out)
{
    struct progress_part part =
        progress_limited((struct progress_part){p->done, p->total}, p->wall_ns, p->limit_ns);
    uint64_t percent = part.total > 0 ? part.done * 100 / part.total : 100;
    uint64_t wall_ms = (uint64_t)(p->wall_ns / MS_NS) + 1;
    buf_printf(out, "%3llu%% ", (unsigned long long)percent);
    if (bar) {
        progress_add_bar(percent, out);
    }
    campaign_number(p->done, out);
    buf_add_str(out, "/");
    campaign_number(p->total, out);
    if (p->comparing) {
        buf_printf(out, " runs at most  %zu failure%s undecided", p->kinds, text_plural(p->kinds));
        return;
    }
    const uint64_t per_second = p->done * 1000 / wall_ms;
    const bool is_slow = per_second == 0 && p->done > 0;
    buf_printf(out, " runs  %llu/%s  %llu failing (%zu kind%s)  ",
               (unsigned long long)(is_slow ? p->done * 60000 / wall_ms : per_second),
               is_slow ? "min" : "s", (unsigned long long)p->failing, p->kinds,
               text_plural(p->kinds));
    if (p->keeping) {
        buf_add_str(out, "storing failed runs");
    } else {
        progress_add_left(part.done, part.total, p->wall_ns, out);
    }
}

static void on_progress(struct campaign_sink *sink, const struct campaign_progress *p)
{
    struct campaign_meter *meter = (struct campaign_meter *)sink;
    struct buf line;
    if (!meter->terminal && p->wall_ns < meter->next_ns) {
        return;
    }
    meter->next_ns = p->wall_ns - p->wall_ns % meter->interval_ns + meter->interval_ns;
    buf_init(&line, meter->mem);
    if (meter->label != NULL) {
        buf_printf(&line, "%s ", meter->label);
    }
    add_progress(p, meter->terminal, &line);
    if (meter->terminal) {
        progress_write(buf_cstr(&line));
    } else {
        cmd_say(stderr, "%s\n", buf_cstr(&line));
    }
    buf_fini(&line);
}

void campaign_meter_begin(struct campaign_meter *meter, struct mem *mem, const char *label)
{
    *meter = (struct campaign_meter){.sink = {.progress = on_progress},
                                     .mem = mem,
                                     .label = label,
                                     .terminal = isatty(STDERR_FILENO) == 1,
                                     .interval_ns = PLAIN_NS,
                                     .next_ns = PLAIN_NS};
}

void campaign_meter_end(const struct campaign_meter *meter)
{
    if (meter->terminal) {
        progress_write("");
    }
}

struct tool_meter {
    struct progress_meter meter; /* must be the first field, because its functions cast it */
    struct campaign_meter campaign;
    struct run_meter run;
    bool shows_run;
    int64_t first_ns;
    int64_t interval_ns;
    struct mem *mem;
};

static void show_campaign(struct campaign_sink *sink, const struct campaign_progress *p)
{
    on_progress(&((struct tool_meter *)sink)->campaign.sink, p);
}

static void begin_campaign(struct progress_meter *meter, const char *label)
{
    struct tool_meter *m = (struct tool_meter *)meter;
    m->shows_run = false;
    campaign_meter_begin(&m->campaign, m->mem, label);
    m->campaign.next_ns = m->first_ns > 0 ? m->first_ns : PLAIN_NS;
    m->campaign.interval_ns = m->interval_ns > 0 ? m->interval_ns : PLAIN_NS;
}

static struct run_progress *begin_run(struct progress_meter *meter, const char *label)
{
    struct tool_meter *m = (struct tool_meter *)meter;
    m->shows_run = true;
    run_meter_begin(&m->run, m->mem, label);
    return isatty(STDERR_FILENO) == 1 ? &m->run.progress : NULL;
}

static void end_line(struct progress_meter *meter)
{
    struct tool_meter *m = (struct tool_meter *)meter;
    if (m->shows_run) {
        run_meter_end(&m->run);
    } else {
        campaign_meter_end(&m->campaign);
    }
}

struct progress_meter *progress_meter_new(int64_t first_ns, int64_t interval_ns, struct mem *mem)
{
    struct tool_meter *m = mem_alloc(mem, sizeof(*m));
    *m = (struct tool_meter){
        .meter = {{.progress = show_campaign}, begin_campaign, begin_run, end_line},
        .first_ns = first_ns,
        .interval_ns = interval_ns,
        .mem = mem};
    return &m->meter;
}
