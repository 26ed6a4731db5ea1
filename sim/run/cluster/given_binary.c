/* Finds out which etcd a script has executed, so that the member runs that one. */
#define _GNU_SOURCE /* for strverscmp */
#include "base/text.h"
#include "platform/agent.h"
#include "rules/bug.h"
#include "scripted.h"
#include "target/installed_server.h"

#define OLDEST_POLLED "etcd 3.4"

const struct target *member_server(const struct member *m)
{
    if (m->scripted != NULL && m->scripted->installed != NULL) {
        return m->scripted->installed;
    }
    return m->server != NULL ? m->server : m->cluster->journal->options.target;
}

/* Returns NULL and ends the run if the binary cannot be a member. */
static const struct target *find_server(struct member *m, const struct member_launch *launch)
{
    struct cluster *cluster = m->cluster;
    for (size_t i = 0; i < cluster->member_count; i++) {
        const struct target *known = member_server(&cluster->members[i]);
        if (strcmp(known->path, launch->other_binary) == 0) {
            return known;
        }
    }
    struct buf why = {.mem = cluster->mem};
    const struct target *found =
        target_installed_server(cluster->journal->options.target, launch->other_binary, &why);
    if (found == NULL) {
        struct buf shown = {.mem = cluster->mem};
        struct slice lines = buf_slice(&why);
        text_printable(&shown, slice_cut(&lines, '\n'));
        machine_refuse(
            m->host,
            text_printf(cluster->journal->mem,
                        "%s cannot run %s as a member\n%s\ninstall the binary of an etcd release",
                        m->spec->name, launch->path, buf_cstr(&shown)));
    }
    return found;
}

/* With --on sim:etcd=PATH, the user tries the start script of an image with that etcd. */
static bool is_replaced_by_option(const struct member *m, const struct member_launch *launch)
{
    const struct run_options *options = &m->cluster->journal->options;
    const bool has_image =
        pods_have_chart(&options->apps.member)
            ? options->apps.image_count > 0
            : app_commands_image(&options->apps, slice_str(POD_IMAGE_NAME)) != NULL;
    return members_are_pods(&options->apps.member) && strchr(options->target->name, '=') != NULL &&
           has_image && machine_disk_inode(m->host, launch->path + 1) == 0;
}

bool given_binary_select(struct member *m, const struct member_launch *launch)
{
    struct journal *journal = m->cluster->journal;
    const char *before = member_server(m)->version;
    const struct target *server = NULL;
    if (launch->other_binary != NULL && is_replaced_by_option(m, launch)) {
        const char *text = text_printf(journal->mem, "%s of --on ran in place of %s",
                                       journal->options.target->version, launch->path);
        journal_not_done(journal, NOT_DONE_RENAMED, 0, text)->count = 1;
    } else if (launch->other_binary != NULL) {
        server = find_server(m, launch);
        if (server == NULL) {
            return false;
        }
    }
    m->scripted->installed = server;
    const char *version = member_server(m)->version;
    if (m->view->ever_started && etcd_minor(version) > etcd_minor(before) + 1) {
        journal_add_caveat(journal, CAVEAT_SKIPPED_VERSION,
                           text_printf(journal->mem,
                                       "a member went from %s to %s; etcd supports only upgrades "
                                       "to the next minor version",
                                       before, version),
                           1);
    }
    if (strcmp(version, before) != 0) {
        m->view->ever_booted = false; /* it may rightly refuse the data or the flags */
        journal_add_member_row(journal, ROW_PLAIN, ROW_SAYS_OTHER, m->index,
                               text_printf(journal->mem, "runs %s from %s", version, launch->path));
    }
    return true;
}

void given_binary_check_served(const struct member *m)
{
    const char *version = member_server(m)->version;
    if (strverscmp(version, OLDEST_POLLED) < 0) {
        machine_refuse(
            m->host,
            text_printf(
                m->cluster->journal->mem,
                "%s runs %s, which does not report its applied index\ninstall " OLDEST_POLLED
                " or later",
                m->spec->name, version));
    }
}
