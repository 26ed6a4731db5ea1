#include "hosts/reboot.h"

#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "unit.h"

struct host *reboot_host(const struct hosts *hosts, size_t member)
{
    ARRAY_EACH (host, hosts->members) {
        if ((*host)->member->index == member) {
            return *host;
        }
    }
    return NULL;
}

const char *reboot_unit(const struct host *host)
{
    return host->member_unit != NULL ? host->member_unit->name : NULL;
}

bool reboot_had_stale_start(const struct host *host)
{
    return host->member_unit->has_stale_start;
}

bool reboot_runs_hooks(const struct host *host)
{
    size_t commands = 0;
    for (size_t i = 0; i < UNIT_COMMAND_PHASES; i++) {
        commands += host->member_unit->file.content.commands[i].count;
    }
    return commands > 1;
}

bool reboot_is_idle(const struct host *host)
{
    ARRAY_EACH (u, host->units) {
        if (!(*u)->is_other && (*u)->phase != UNIT_DEAD) {
            return false;
        }
    }
    return host->init != NULL;
}

void reboot_stop_units(struct host *host)
{
    for (size_t i = 0; i < host->units.count; i++) {
        unit_add_job(host->units.items[i], JOB_STOP, false, NULL);
    }
}

static bool is_in_tmp(const char *path)
{
    return path != NULL && slice_starts_with(slice_str(path), "/tmp/");
}

/* True if the options have put etcd's files below /tmp, which then stands for a durable place. */
static bool is_installed_in_tmp(const struct hosts_spec *spec)
{
    const struct text_list lists[] = {spec->ca_files, spec->cert_files, spec->key_files};
    bool found = is_in_tmp(spec->data_dir) || is_in_tmp(spec->env_file) ||
                 is_in_tmp(spec->etcd_config) || is_in_tmp(spec->bin_dir);
    for (size_t i = 0; i < COUNT(lists); i++) {
        ARRAY_EACH (path, lists[i]) {
            found |= is_in_tmp(*path);
        }
    }
    return found;
}

void reboot_remove_volatile(struct host *host)
{
    const char *line = is_installed_in_tmp(&host->hosts->spec)
                           ? "rm -rf /run/systemd/system/*"
                           : "rm -rf /run/systemd/system/* /tmp/*";
    *ARRAY_PUSH(host->mem, host->spawners) = NULL;
    agent_spawn(host->init,
                &(struct agent_command){.args = (const char *[]){"/bin/sh", "-c", line, NULL},
                                        .vars = host->login_vars.items,
                                        .directory = "/"});
}

void reboot_cycle_power(struct host *host)
{
    machine_disk_flush(host->machine);
    machine_power(host->machine, false);
    machine_power(host->machine, true);
    hosts_look(host->hosts);
}

struct booted_units reboot_start_units(struct host *host)
{
    const struct unit *of_member = host->member_unit;
    struct booted_units booted = {0};
    units_find_all(host);
    for (size_t i = 0; i < host->units.count; i++) {
        struct unit *u = unit_named(host, host->units.items[i]->name);
        /* A real machine on which the package's unit has never run need not have it. */
        const bool is_unused = u->starts == 0 && strcmp(u->name, host->hosts->spec.unit) == 0;
        if (!u->is_enabled || u->is_masked || u->file.path == NULL || is_unused) {
            continue;
        }
        if (u->file.unsupported != NULL && u != of_member) {
            const struct text_list others = host->hosts->spec.other_units;
            const bool is_declared = text_is_among(u->name, others.items, others.count);
            booted.skipped = is_declared ? booted.skipped : u->name;
            continue;
        }
        unit_add_job(u, JOB_START, false, NULL);
        booted.has_member |= u == of_member;
        booted.rival = u != of_member && u->had_member ? u->name : booted.rival;
    }
    return booted;
}
