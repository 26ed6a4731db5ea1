/* The command lines of systemctl and service. */
#include "systemctl.h"

#define WITH_VALUE \
    "-p -P --property -s --signal -n --lines -t --type --state --kill-who --kill-whom"

static void add_to_list(struct buf *list, const char *with_commas)
{
    buf_printf(list, "%s ", scenario_replace(list->mem, with_commas, ",", " "));
}

static void take_option(struct systemctl *c)
{
    struct program *p = c->p;
    c->is_quiet |= option_is(p, "-q --quiet");
    c->is_now |= option_is(p, "--now");
    c->is_blocking &= !option_is(p, "--no-block");
    c->only_values |= option_is(p, "--value -P");
    c->shows_all |= option_is(p, "-a --all");
    c->is_forced |= option_is(p, "-f --force");
    c->is_plain |= option_is(p, "--plain");
    c->has_no_legend |= option_is(p, "--no-legend");
    c->skips_reload |= option_is(p, "--no-reload");
    if (option_is(p, "-p -P --property")) {
        add_to_list(&c->properties, p->value);
    } else if (option_is(p, "-t --type")) {
        add_to_list(&c->types, p->value);
    } else if (option_is(p, "--state --failed")) {
        add_to_list(&c->states, p->value != NULL ? p->value : "failed");
    } else if (option_is(p, "-s --signal")) {
        c->signal = p->value;
    } else if (option_is(p, "--kill-who --kill-whom") && word_is_in(p->value, "main all")) {
        c->victims = p->value;
    } else if (option_is(p, "-n --lines")) {
        c->lines = slice_to_u64(slice_str(p->value), &c->lines) == 0 ? c->lines : 0;
    } else if (option_is(p, "--preset-mode --root") && p->value != NULL &&
               word_is_in(p->value, "enable-only /")) {
        c->skips_reload |= option_is(p, "--root");
    } else if (option_is(p, "--version")) {
        buf_add_str(&c->out, "systemd 252 (252)\n");
        program_finish(p, 0, &c->out);
        p->has_ended = true;
    } else if (!option_is(
                   p, "-q --quiet --now --no-block --value -a --all -l --full --no-pager "
                      "--no-legend --plain --no-ask-password --system -f --force --no-reload")) {
        program_refuse_option(p);
    }
}

struct systemctl systemctl_read(struct program *p)
{
    struct mem *mem = p->host->mem;
    struct systemctl c = {.p = p,
                          .out.mem = mem,
                          .properties.mem = mem,
                          .states.mem = mem,
                          .types.mem = mem,
                          .victims = "all",
                          .signal = "SIGTERM",
                          .lines = 10,
                          .is_blocking = true};
    while (program_next_permuted(p, WITH_VALUE, &c.operands)) {
        take_option(&c);
    }
    if (words_have(&c.operands, "")) {
        program_fail(p, 1, "Failed to mangle name: Invalid argument");
    }
    return c;
}

void run_service(struct program *p)
{
    if (p->args[0] == NULL || p->args[1] == NULL || p->args[0][0] == '-') {
        program_refuse(p, "service without a name and an action");
        return;
    }
    if (!word_is_in(p->args[1], "start stop restart try-restart reload force-reload status")) {
        program_refuse(p, "the action %s of a service", p->args[1]);
    }
    const bool is_forced = strcmp(p->args[1], "force-reload") == 0;
    const char *const args[] = {is_forced ? "reload-or-restart" : p->args[1], p->args[0], NULL};
    p->args = args;
    run_systemctl(p);
}
