/* The pods of a run, and the manifest that they are made from. */
#include "pods/network.h"

static bool has_flags(const struct scenario *s)
{
    size_t count = s->flags.count;
    for (size_t i = 0; i < s->member_count; i++) {
        count += s->members[i].flags.count;
    }
    for (size_t i = 0; i < s->step_count; i++) {
        count += s->steps[i].action.flags.count;
    }
    return count > 0;
}

static struct text_list arguments_of(const char *line, struct mem *mem)
{
    struct text_list list = {0};
    for (const char *const *word = app_line_arguments(line, mem); *word != NULL; word++) {
        text_list_add(&list, *word, mem);
    }
    return list;
}

/* Returns the manifest that --start-command and its options stand for. */
static const struct manifest *manifest_of_options(struct timeline *t)
{
    const struct pod_commands *options = &t->journal->options.apps.member;
    struct manifest *manifest = mem_alloc(t->mem, sizeof(*manifest));
    *manifest =
        (struct manifest){.grace_ns = options->grace_ns != 0 ? options->grace_ns : POD_GRACE_NS,
                          .fs_group = MANIFEST_NO_ID,
                          .container = {.name = "etcd",
                                        .image_name = POD_IMAGE_NAME,
                                        .args = arguments_of(options->start, t->mem),
                                        .user = MANIFEST_NO_ID,
                                        .group = MANIFEST_NO_ID}};
    if (options->pre_stop != NULL) {
        manifest->container.pre_stop = (struct manifest_handler){
            .kind = HANDLER_EXEC, .command = arguments_of(options->pre_stop, t->mem)};
    }
    return manifest;
}

void pods_make(struct timeline *t)
{
    if (t->journal->options.apps.member.start == NULL) {
        return;
    }
    t->pods = mem_zalloc(t->mem, 1, sizeof(*t->pods));
    t->pod_delegate = &pod_steps;
    t->pods->revision = 1;
    t->pods->manifest = manifest_of_options(t);
    t->cluster.follows_others = true;
    t->pods->volumes = t->journal->options.apps.member.volumes;
    if (has_flags(t->s)) {
        journal_not_done(
            t->journal, NOT_DONE_DROPPED, 0,
            "members run without the scenario's `flags`; only --start-command configures them");
    }
    for (size_t i = 0; i < t->member_count; i++) {
        struct member *m = &t->members[i];
        t->pods->replicas |= m->spec->listed ? bit(i) : 0;
        if (m->host != NULL) {
            pod_init(&t->pods->all[i], t, m);
        }
    }
    pods_publish(t);
}
