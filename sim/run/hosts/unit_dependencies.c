/* How the job of one service affects others (systemd.unit(5)). */
#include "base/each.h"
#include "base/fmt.h"
#include "base/text.h"
#include "unit.h"

/* A Debian server has these, so a unit may require them although they have no file here. */
#define USUAL_UNITS                                                                   \
    "ssh.service sshd.service cron.service dbus.socket systemd-journald.socket "      \
    "systemd-timesyncd.service systemd-udevd.service systemd-udev-settle.service "    \
    "systemd-remount-fs.service systemd-sysctl.service systemd-modules-load.service " \
    "systemd-tmpfiles-setup.service systemd-logind.service systemd-user-sessions.service"

bool unit_refers_to(const struct unit *u, const char *keys, const struct unit *other)
{
    for (struct slice rest = slice_str(keys); rest.len > 0 && u != other;) {
        char key[16];
        const struct slice name = slice_cut(&rest, ' ');
        fmt(key, sizeof(key), "%.*s", (int)name.len, (const char *)name.ptr);
        if (word_is_in(other->name, unit_setting(&u->file, key, ""))) {
            return true;
        }
    }
    return false;
}

/* Adds the units that a key names, except for those that are always active. systemd ignores a name
 * without a type. */
static void add_named(struct unit *u, const char *key, struct words *names)
{
    const struct words all = unit_setting_words(u->host->mem, &u->file, key);
    ARRAY_EACH (name, all) {
        if (unit_name_with_type(u->host->journal, *name) == *name && !unit_is_of_system(*name)) {
            words_add(u->host->mem, names, *name);
        }
    }
}

static const char *load_problem(const struct unit *u)
{
    if (u->file.path == NULL) {
        return "not found";
    }
    if (u->is_masked) {
        return "is masked";
    }
    return u->file.is_bad ? "has a bad unit file setting" : NULL;
}

const char *unit_start_problem(struct unit *u)
{
    struct journal *journal = u->host->journal;
    struct words names = {0};
    words_add(journal->mem, &names, u->name);
    add_named(u, "Requires", &names);
    add_named(u, "BindsTo", &names);
    ARRAY_EACH (name, names) {
        const struct unit *other = unit_named(u->host, *name);
        if (other != u && other->file.path == NULL && word_is_in(*name, USUAL_UNITS)) {
            continue;
        }
        if (other != u && !other->is_other &&
            (other->file.path == NULL || !text_ends_with(*name, ".service"))) {
            host_refuse(
                u->host,
                text_printf(journal->mem,
                            "%s requires %s, which the machine lacks, so it would not start\nif "
                            "your machines have that unit, pass --other-units %s",
                            u->name, *name, *name));
        }
        if (load_problem(other) != NULL) {
            return text_printf(journal->mem, "Unit %s %s.", *name, load_problem(other));
        }
    }
    return NULL;
}

// NOLINTNEXTLINE(misc-no-recursion): each unit passes a job on only once
void unit_propagate_job(struct unit *u, enum unit_job job, bool is_commanded)
{
    struct host *host = u->host;
    struct words pulled = {0};
    units_find_all(host);
    u->is_propagating = true;
    for (size_t i = 0; i < host->units.count; i++) {
        struct unit *other = host->units.items[i];
        if (other->phase == UNIT_DEAD && other->job == JOB_NONE) {
            continue;
        }
        if (job != JOB_STOP &&
            (unit_refers_to(u, "Conflicts", other) || unit_refers_to(other, "Conflicts", u))) {
            unit_add_job(other, JOB_STOP, is_commanded, NULL);
        } else if (job != JOB_START && unit_refers_to(other, "Requires BindsTo PartOf", u)) {
            unit_add_job(other, job, is_commanded, NULL);
        }
    }
    if (job != JOB_STOP) {
        add_named(u, "Requires", &pulled);
        add_named(u, "BindsTo", &pulled);
        add_named(u, "Wants", &pulled);
    }
    ARRAY_EACH (name, pulled) {
        struct unit *other = unit_named(host, *name);
        if (load_problem(other) == NULL && other->job != JOB_RESTART) {
            unit_add_job(other, JOB_START, is_commanded, NULL);
        }
    }
    u->is_propagating = false;
}

/* Units stop in the reverse order of their starts, and a stop precedes a start. */
bool unit_must_wait(const struct unit *u, bool to_start)
{
    ARRAY_EACH (each, u->host->units) {
        const struct unit *other = *each;
        const bool is_later =
            unit_refers_to(u, "After", other) || unit_refers_to(other, "Before", u);
        const bool is_earlier =
            unit_refers_to(u, "Before", other) || unit_refers_to(other, "After", u);
        const bool other_stops = other->job == JOB_STOP || other->job == JOB_RESTART;
        if (is_later != is_earlier &&
            (is_later ? to_start && other->job != JOB_NONE : other_stops)) {
            return true;
        }
    }
    return false;
}
