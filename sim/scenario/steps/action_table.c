/* One row for each kind of action. sim/run/timeline/steps/action.c has the matching rows that say
 * how an action is played. */
#include "parser.h"

static bool disk_lasts(const struct action *a)
{
    return disk_action_lasts(&a->disk);
}

static bool clock_lasts(const struct action *a)
{
    return clock_action_lasts(&a->clock);
}

static bool tls_lasts(const struct action *a)
{
    return a->tls.change == TLS_EXPIRE;
}

static bool runbook_lasts(const struct action *a)
{
    return a->runbook.fault == RUNBOOK_INTERRUPT;
}

static bool call_lasts(const struct action *a)
{
    return call_fault_is_delay(a->call.fault);
}

static unsigned start_effects(const struct action *a)
{
    return a->dir != DIR_OWN ? DAMAGES_DATA : 0;
}

static unsigned disk_effects(const struct action *a)
{
    const struct disk_fault_spec *faults = disk_action_faults(&a->disk);
    bool damages = a->disk.wipe || a->disk.clone;
    for (int kind = 0; kind < DISK_FAULT_COUNT; kind++) {
        damages = damages || (faults[kind].present && disk_fault_is_silent(kind));
    }
    bool fills = faults[DISK_FAULT_FULL].present || faults[DISK_FAULT_FAIL].present;
    return (damages ? DAMAGES_DATA : 0) | (fills ? TAKES_DISK_SPACE : 0);
}

/* A firewall rule makes its links count as faulty while it lasts, even if no packet matches. */
static unsigned link_effects(const struct action *a)
{
    const struct net_fault *f = &a->link.fault;
    bool resets = a->link.reset_now || f->reset_ppm != 0 || f->reset_after != 0 ||
                  (f->reject_resets && f->loss_ppm != 0);
    /* Unlike a lost packet, such a message is not sent again, and a snapshot's connection breaks.
     */
    bool drops = f->messages != 0 && f->loss_ppm != 0;
    return (resets || drops ? BREAKS_CONNECTIONS : 0) | (f->hang || drops ? CUTS_LINKS : 0) |
           (f->loss_ppm != 0 && !drops ? LOSES_PACKETS : 0);
}

static int64_t link_lag_ns(const struct action *a)
{
    const struct net_fault *f = &a->link.fault;
    return f->bytes_per_second != 0 ? ACTION_ENDLESS_LAG_NS : f->delay_max_ns + f->reorder_ns;
}

static int64_t cpu_lag_ns(const struct action *a)
{
    return a->cpu_slow_ns;
}

const struct action_row action_rows[] = {
    [ACTION_WAIT] = {.key = "wait", .failure = "when"},
    [ACTION_CTL] = {.key = "ctl", .draws = true},
    [ACTION_START] = {.key = "start",
                      .end = ENDS_AFTER_FOR,
                      .effects = STARTS_MEMBER,
                      .further_effects = start_effects},
    [ACTION_STOP] = {.key = "stop", .end = ENDS_AFTER_FOR, .effects = ENDS_PROCESS},
    [ACTION_CRASH] = {.key = "crash", .end = ENDS_AFTER_FOR, .effects = ENDS_PROCESS},
    [ACTION_POWER_OFF] = {.key = "power-off",
                          .failure = "power",
                          .end = ENDS_AFTER_FOR,
                          .effects = ENDS_PROCESS | SILENCES_HOST},
    [ACTION_PAUSE] = {.key = "pause", .end = ENDS_AFTER_FOR, .effects = PAUSES_MEMBER},
    [ACTION_PARTITION] = {.key = "partition",
                          .end = ENDS_BY_HEAL,
                          .draws = true,
                          .effects = CUTS_LINKS},
    [ACTION_HEAL] = {.key = "heal"},
    [ACTION_LINK] = {.key = "link",
                     .end = ENDS_BY_HEAL,
                     .draws = true,
                     .effects = DELAYS_MESSAGES,
                     .further_effects = link_effects,
                     .lag_ns = link_lag_ns},
    [ACTION_EXIT] = {.key = "exit"},
    [ACTION_SAVE_DIR] = {.key = "save-dir"},
    [ACTION_DISK] = {.key = "disk",
                     .end = ENDS_BY_HEAL,
                     .lasts = disk_lasts,
                     .draws = true,
                     .effects = STRAINS_DISK,
                     .further_effects = disk_effects},
    [ACTION_DNS] = {.key = "dns"},
    [ACTION_DISCOVERY] = {.key = "crash",
                          .failure = "discovery",
                          .end = ENDS_AFTER_FOR,
                          .effects = ENDS_PROCESS},
    [ACTION_CLOCK] = {.key = "clock",
                      .end = ENDS_BY_HEAL,
                      .lasts = clock_lasts,
                      .effects = SHIFTS_CLOCK},
    [ACTION_CPU] = {.key = "cpu",
                    .end = ENDS_BY_HEAL,
                    .effects = SLOWS_MEMBER,
                    .lag_ns = cpu_lag_ns},
    [ACTION_TRAP] = {.key = "crash", .end = ENDS_BY_HEAL, .effects = ENDS_PROCESS},
    [ACTION_TLS] = {.key = "certificate", .end = ENDS_BY_HEAL, .lasts = tls_lasts},
    /* Whatever needs the held thread or its locks is late. */
    [ACTION_HOLD] = {.key = "pause", .end = ENDS_BY_HEAL, .effects = HOLDS_THREAD | SLOWS_MEMBER},
    [ACTION_CRASH_AT] = {.key = "crash", .end = ENDS_AFTER_FOR, .effects = ENDS_PROCESS},
    [ACTION_POWER_OFF_AT] = {.key = "power-off",
                             .failure = "power",
                             .end = ENDS_AFTER_FOR,
                             .effects = ENDS_PROCESS | SILENCES_HOST},
    [ACTION_BACKUP] = {.key = "backup"},
    [ACTION_RUNBOOK] = {.key = "runbook", .end = ENDS_AFTER_FOR, .lasts = runbook_lasts},
    /* It hits one connection of an application, so the cluster owes all other clients the same. */
    [ACTION_CALL] = {.key = "link", .failure = "call", .end = ENDS_BY_HEAL, .lasts = call_lasts},
    [ACTION_UPGRADE] = {.key = "upgrade"},
    [ACTION_CTL_VIA] = {.key = "ctl-via", .end = ENDS_AFTER_FOR},
};
static_assert(sizeof(action_rows) / sizeof(action_rows[0]) == ACTION_KINDS,
              "each kind of action needs a row");

enum action_end action_end_of(const struct action *a)
{
    const struct action_row *row = &action_rows[a->kind];
    return row->lasts == NULL || row->lasts(a) ? row->end : ENDS_AT_ONCE;
}

bool action_only_resets(const struct action *a)
{
    const struct net_fault *f = &a->link.fault;
    return a->kind == ACTION_LINK && a->link.reset_now && !f->hang && f->loss_ppm == 0 &&
           f->delay_max_ns == 0 && f->duplicate_ppm == 0 && f->reorder_ppm == 0 &&
           f->bytes_per_second == 0;
}

unsigned action_effects(const struct action *a)
{
    const struct action_row *row = &action_rows[a->kind];
    if (action_spares_members(a)) {
        return 0;
    }
    return row->effects | (row->further_effects != NULL ? row->further_effects(a) : 0);
}

int64_t action_lag_ns(const struct action *a)
{
    const struct action_row *row = &action_rows[a->kind];
    return row->lag_ns != NULL && !action_spares_members(a) ? row->lag_ns(a) : 0;
}

const char *action_failure_name(const struct action *a)
{
    const struct action_row *row = &action_rows[a->kind];
    return row->failure != NULL ? row->failure : row->key;
}
