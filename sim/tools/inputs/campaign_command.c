#include "inputs/campaign_command.h"

#include "campaign/cpu_count.h"
#include "inputs/platform_choice.h"
#include "shipped/shipped.h"

#define TIMED_SEEDS  10000
#define CLUSTERS_MAX 16 /* by default; three members of etcd need 400 MB of disk */

void campaign_command_init(struct campaign_command *c, const char *build, struct mem *mem)
{
    *c = (struct campaign_command){
        .line = campaign_line_of_build(build), .known.list.mem = mem, .unreached.mem = mem};
}

/* Returns one of the given options that only a table has; NULL: there is none. */
static const char *table_option_of(const struct each_call_options *options)
{
    if (options->calls_max != 0) {
        return "--max-calls";
    }
    if (options->rows.count > 0) {
        return "--rows";
    }
    return options->dir != NULL ? "--table-dir" : NULL;
}

/* Runs on real processes mostly wait, and take too long for many seeds. */
int campaign_command_open(struct campaign_command *c, struct mem *mem, struct messages *messages)
{
    struct platforms baseline = c->platforms;
    c->line.options.known = buf_slice(&c->known.list);
    c->line.options.unreached = buf_slice(&c->unreached);
    c->line.options.sink = &c->meter->sink;
    if (c->each_call.is_given && c->baseline_name != NULL) {
        messages_error(messages, "give either --each-call or --baseline");
        return ERR_USAGE;
    }
    const char *option = table_option_of(&c->each_call);
    if (!c->each_call.is_given && option != NULL) {
        messages_error(messages, "%s needs --each-call", option);
        messages_blame(messages, option, 0);
        return ERR_USAGE;
    }
    baseline.given.on = c->baseline_name;
    if (baseline.given.on != NULL && platforms_open(&baseline, 1, mem, messages) != 0) {
        return ERR_USAGE;
    }
    c->platforms.given.apps = baseline.given.apps; /* so that the images are read only once */
    c->line.options.baseline = baseline.targets[0];
    c->line.options.baseline_files = baseline.given.apps.checksum;
    if (platforms_open(&c->platforms, 1, mem, messages) != 0) {
        return ERR_NOT_FOUND;
    }
    c->line.options.target = c->platforms.targets[0];
    c->line.options.apps = c->platforms.given.apps;
    c->line.options.checks_gaps = true;
    c->line.options.follows_scenarios = !platforms_are_named(&c->platforms);
    c->line.options.has_baseline = baseline.given.on != NULL;
    if (c->line.options.target != NULL &&
        (c->line.options.unreached_path != NULL || c->line.options.probes)) {
        messages_error(messages, "--unreached and --probes need the built-in server, --on sim");
        messages_blame(messages, "--unreached", 0);
        return ERR_USAGE;
    }
    c->line.options.is_weighted = c->line.options.time_ns > 0 && !c->each_call.is_given;
    if (!c->line.seeds_given) {
        c->line.options.seed_first = 1;
        c->line.options.seed_last = c->line.options.is_weighted ? TIMED_SEEDS : 1;
    }
    if (!target_can(c->line.options.target, HAS_VIRTUAL_TIME) && !c->line.jobs_given) {
        c->line.options.jobs = 2 * cpu_count_usable(CLUSTERS_MAX / 2);
    }
    return 0;
}

/* A misspelt or renamed function must not drop a test silently. Shipped scenarios are for all
 * versions of etcd, of which some lack a function. */
int campaign_command_add(struct campaign *c, const char *path, struct buf *mistakes)
{
    const int err = campaign_add(c, path, mistakes);
    if (err == 0 && campaign_lacking_failpoints(c).len > 0 && !shipped_contains(path)) {
        buf_add_slice(mistakes, campaign_lacking_failpoints(c));
        return ERR_UNIMPLEMENTED;
    }
    return err;
}
