#include "scenario/needs.h"

#include "base/macros.h"
#include "recording/write.h"
#include "scenario/recording.h"
#include "syntax/schema.h"

static const char *const input_names[NEEDED_INPUTS] = {[NEEDED_COMMAND] = "command",
                                                       [NEEDED_START_COMMAND] = "start-command",
                                                       [NEEDED_TLS] = "tls",
                                                       [NEEDED_HOLDS] = "holds",
                                                       [NEEDED_CANARY] = "canary"};
static const char *const input_options[NEEDED_INPUTS] = {
    [NEEDED_COMMAND] = "a command after `--`",
    [NEEDED_START_COMMAND] = "--start-command (or --manifest or --render)",
    [NEEDED_TLS] = "--tls",
    [NEEDED_HOLDS] = "--holds",
    [NEEDED_CANARY] = "--canary"};

/* Returns the set of the names that a word or a list has. */
static unsigned read_set(struct parser *p, const struct tree *t, const char *what,
                         const char *const *names, size_t count)
{
    const bool is_list = t->kind == TREE_LIST;
    unsigned set = 0;
    for (size_t i = 0; i < (is_list ? t->count : 1); i++) {
        const int choice = value_choice(p, is_list ? t->items[i] : t, what, names, count);
        set |= choice >= 0 ? 1U << choice : 0;
    }
    return set;
}

/* True for the fingerprint of a failure that the scenario's expectations or its applications
 * define, and that means the same with any server. NULL stands for a run without a failure. */
static bool is_independent_of_server(const char *fails)
{
    static const char *const own[] = {"expect/", "step/", "application/", "epoch/lost",
                                      "epoch/split-brain"};
    /* On etcd, the oracle predicts less, and members log other texts. */
    static const char *const only_ours[] = {"expect/oracle-may", "step/start/", "step/exit/"};
    bool is_independent = fails == NULL;
    for (size_t i = 0; i < COUNT(own) && fails != NULL; i++) {
        is_independent |= slice_starts_with(slice_str(fails), own[i]);
    }
    for (size_t i = 0; i < COUNT(only_ours) && fails != NULL; i++) {
        is_independent &= !slice_starts_with(slice_str(fails), only_ours[i]);
    }
    return is_independent;
}

/* Returns the platforms that can test the recording of a run on this one. The built-in server only
 * stands in for etcd, unless the failure is its own. Any failure with a binary that the user has
 * chosen may be a bug of that binary, and a recording's times mean little on a real clock. */
static unsigned platforms_of_recording(enum platform_kind platform, const char *fails)
{
    const unsigned simulated = 1U << ON_BUILT_IN | 1U << ON_SIM_ETCD | 1U << ON_SIM_QUORATED;
    return platform == ON_BUILT_IN && is_independent_of_server(fails) ? simulated : 1U << platform;
}

static void read_platforms(struct parser *p, void *into, const struct tree *t)
{
    ((struct needs *)into)->platforms =
        read_set(p, t, "`platform`", platform_names, PLATFORM_KINDS);
}

static void read_inputs(struct parser *p, void *into, const struct tree *t)
{
    ((struct needs *)into)->inputs = read_set(p, t, "`options`", input_names, NEEDED_INPUTS);
}

static const struct key_rule needs_keys[] = {
    {"platform", read_platforms, "platform | [platform]",
     "Platforms of which a run has to use one; default: any"},
    {"options", read_inputs, "needed-option | [needed-option]",
     "Options that a run has to be given, where `command` is that after `--`; default: none"},
};

void needs_read(struct parser *p, void *into, const struct tree *t)
{
    (void)into;
    p->s->needs.at = t->at;
    p->s->needs.given = MAP_READ(p, t, "`needs`", needs_keys, &p->s->needs);
}

void needs_schema(struct json *j)
{
    schema_words(j, "platform", platform_names, PLATFORM_KINDS);
    schema_words(j, "needed-option", input_names, NEEDED_INPUTS);
    SCHEMA_TABLE(j, "needs", "", needs_keys);
}

static void write_set(unsigned set, const char *const *names, size_t count, const char *joint,
                      struct buf *out)
{
    const size_t start = out->len;
    for (size_t i = 0; i < count; i++) {
        if ((set >> i & 1) != 0) {
            buf_printf(out, "%s%s", out->len > start ? joint : "", names[i]);
        }
    }
}

void write_needs(const struct needs *needs, struct buf *out)
{
    if (!needs->given) {
        return;
    }
    const bool is_list = __builtin_popcount(needs->platforms) != 1;
    buf_add_str(out, is_list ? "needs: {platform: [" : "needs: {platform: ");
    write_set(needs->platforms, platform_names, PLATFORM_KINDS, ", ", out);
    buf_add_str(out, is_list ? "]" : "");
    if (needs->inputs != 0) {
        buf_add_str(out, ", options: [");
        write_set(needs->inputs, input_names, NEEDED_INPUTS, ", ", out);
        buf_add_str(out, "]");
    }
    buf_add_str(out, "}\n");
}

static struct needs needs_of_run(const struct target *target, const struct app_commands *apps)
{
    const bool has[NEEDED_INPUTS] = {[NEEDED_COMMAND] = app_commands_has_single(apps),
                                     [NEEDED_START_COMMAND] = members_are_pods(&apps->member),
                                     [NEEDED_TLS] = target != NULL && target->tls,
                                     [NEEDED_HOLDS] = apps->holds.count > 0,
                                     [NEEDED_CANARY] = apps->canaries.count > 0};
    struct needs needs = {.given = true, .platforms = 1U << target_platform(target)};
    for (enum needed_input input = 0; input < NEEDED_INPUTS; input++) {
        needs.inputs |= has[input] ? 1U << input : 0;
    }
    return needs;
}

struct needs needs_of_recording(const struct scenario *s, const struct target *target,
                                const struct app_commands *apps)
{
    struct needs needs = needs_of_run(target, apps);
    const bool is_restricted = (s->needs.platforms & needs.platforms) != 0;
    needs.platforms = platforms_of_recording(target_platform(target), s->from.fails);
    needs.platforms &= is_restricted ? s->needs.platforms : needs.platforms;
    if (scenario_keeps_demands(s)) {
        const bool is_elsewhere = s->needs.platforms != 0 && !is_restricted;
        needs.platforms = is_elsewhere ? s->needs.platforms : needs.platforms;
        needs.inputs |= s->needs.inputs;
    }
    return needs;
}

bool needs_are_met(const struct scenario *s, const struct target *target,
                   const struct app_commands *apps, struct buf *why)
{
    const struct needs *needs = &s->needs;
    const struct needs has = needs_of_run(target, apps);
    const unsigned missing = needs->inputs & ~has.inputs;
    const bool is_elsewhere = needs->platforms != 0 && (needs->platforms & has.platforms) == 0;
    if (missing == 0 && !is_elsewhere) {
        return true;
    }
    buf_add_str(why, "this scenario needs ");
    write_set(missing, input_options, NEEDED_INPUTS, " and ", why);
    if (is_elsewhere) {
        buf_add_str(why, missing != 0 ? " and --on " : "--on ");
        write_set(needs->platforms, platform_names, PLATFORM_KINDS, " or ", why);
        buf_printf(why, ", not %s", platform_names[target_platform(target)]);
    }
    return false;
}
