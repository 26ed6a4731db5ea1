#include "hosts/reboot.h"

#include "base/each.h"
#include "base/macros.h"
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

/* True if the options have put etcd's files below /tmp, which then stands for a durable place. */
static bool is_installed_in_tmp(const struct hosts_spec *spec)
{
    const char *const paths[] = {spec->data_dir, spec->env_file, spec->etcd_config, spec->bin_dir};
    for (size_t i = 0; i < COUNT(paths); i++) {
        if (paths[i] != NULL && slice_starts_with(slice_str(paths[i]), "/tmp/")) {
            return true;
        }
    }
    return false;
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

bool reboot_start_units(struct host *host)
{
    const struct unit *of_member = host->member_unit;
    bool has_member = false;
    units_find_all(host);
    for (size_t i = 0; i < host->units.count; i++) {
        struct unit *u = unit_named(host, host->units.items[i]->name);
        /* A real machine on which the package's unit has never run need not have it. */
        const bool is_unused = u->starts == 0 && strcmp(u->name, host->hosts->spec.unit) == 0;
        if (u->is_enabled && !u->is_masked && u->file.path != NULL && !is_unused) {
            unit_add_job(u, JOB_START, false, NULL);
            has_member |= u == of_member;
        }
    }
    return has_member;
}
