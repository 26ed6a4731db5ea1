/* The machines of pods and of applications with an image. They have the users and tools of a
 * runbook's machines, but neither ssh nor systemd. An image brings its own accounts and tools. */
#include "cluster/scripts.h"
#include "impl.h"
#include "timeline/instances.h"

static void on_agent(struct agent *agent, void *data)
{
    program_begin(data, agent);
}

/* A start script may try kubectl and do without, so such tools do not end the run here. */
static struct host *container_new(struct hosts *hosts, struct machine *machine,
                                  const struct app_image *image)
{
    struct timeline *t = hosts->timeline;
    struct host *host = mem_alloc(t->mem, sizeof(*host));
    *host = (struct host){.hosts = hosts, .mem = t->mem, .journal = t->journal, .machine = machine};
    host->files.is_container = true;
    host->files.refuses = programs_is_refused;
    files_install_base(host);
    if (image != NULL) {
        host->files.first_user = image->user;
        host->files.first_group = image->group;
    } else {
        const size_t first = host->files.list.count;
        users_install(host);
        files_add_binaries(host);
        for (struct slice rest = slice_str("sudo su runuser logger ping"); rest.len > 0;) {
            files_add_program(host, journal_shared(t->journal, slice_cut(&rest, ' ')),
                              INSTALLED_AGENT, NULL);
        }
        for (size_t i = first; i < host->files.list.count; i++) {
            host->files.list.items[i].yields_to_image = true;
        }
    }
    host->files.data_user = host->files.member_user = host->files.first_user;
    machine_install(machine, &host->files, on_agent, host);
    return host;
}

void containers_install(struct timeline *t)
{
    const struct app_commands *apps = &t->journal->options.apps;
    if (!journal_can(t->journal, HAS_VIRTUAL_TIME)) {
        return;
    }
    struct hosts *hosts = mem_alloc(t->mem, sizeof(*hosts));
    *hosts = (struct hosts){.timeline = t, .spec.user = "etcd"};
    /* Each container of a chart may have another image, or none. */
    const struct app_image *image =
        pods_have_chart(&apps->member) ? NULL : app_commands_image(apps, slice_str(POD_IMAGE_NAME));
    for (struct member *m = t->members; m < t->members + t->member_count && t->pods != NULL; m++) {
        if (m->host != NULL) {
            struct host *host = container_new(hosts, m->host, image);
            files_add(host, "/dev/termination-log", INSTALLED_LINK, "/dev/null");
            certificates_install_usual(host, m);
            member_use_installed_files(m, &host->files);
        }
    }
    for (size_t i = 0; i < t->s->instance_count; i++) {
        const struct instance *instance = &t->instances[i];
        image = app_commands_image(apps, slice_str(instance->app->name));
        if (image != NULL && instance->app->tool == APP_NO_TOOL) {
            (void)container_new(hosts, instance->machine, image);
        }
    }
    image = app_commands_image(apps, slice_str(""));
    if (image != NULL && !t->s->runbook) {
        (void)container_new(hosts, t->command_host != NULL ? t->command_host : t->client_host,
                            image);
    }
}
