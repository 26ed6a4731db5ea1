/* The pods of a run, and the manifest that they are made from. */
#include "base/each.h"
#include "base/text.h"
#include "impl.h"
#include "manifest/chart.h"
#include "pods/container.h"
#include "pods/network.h"

static void drop_flags(struct journal *journal, const struct flag_list *flags)
{
    for (size_t i = 0; i < flags->count; i++) {
        (void)journal_drop_flag(
            journal, &flags->items[i],
            text_printf(journal->mem,
                        "members run without --%s, because only their pods configure them",
                        flags->items[i].name));
    }
}

static void drop_all_flags(struct journal *journal, const struct scenario *s)
{
    drop_flags(journal, &s->flags);
    for (size_t i = 0; i < s->member_count; i++) {
        drop_flags(journal, &s->members[i].flags);
    }
    for (size_t i = 0; i < s->step_count; i++) {
        drop_flags(journal, &s->steps[i].action.flags);
    }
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

/* Returns false, and makes the run undecided or lets it fail, if the chart cannot run with these
 * replicas. */
static bool take_manifest(struct pods *pods, uint64_t replicas, bool is_upgrade)
{
    const struct release_key release = release_of_case(pods->t->s);
    struct rendered rendered = {.why = "the pods of a StatefulSet have the ordinals from 0 on, so "
                                       "start the spares in their order"};
    if ((replicas & (replicas + 1)) == 0 && chart_has_named(pods->chart, pods->t->s)) {
        rendered = is_upgrade
                       ? chart_upgrade(pods->chart, release, (size_t)__builtin_popcountll(replicas))
                       : chart_install(pods->chart, release);
    }
    if (rendered.flaw != NULL) {
        pods->failed_upgrade = rendered;
        pods->failed_upgrade_ns = journal_now(pods->t->journal);
        return false;
    }
    if (rendered.manifest == NULL) {
        const bool keeps_size = release.is_upgraded && replicas == pods->replicas;
        pods_omit(pods, keeps_size ? "upgrade" : "size", rendered.why);
        return false;
    }
    pods->manifest = rendered.manifest;
    pods->t->journal->pods->leaves_out_readiness = pods->manifest->leaves_out_readiness;
    ARRAY_EACH (gap, pods->manifest->gaps) {
        journal_add_caveat_at(pods->t->journal, CAVEAT_CHART_UNTESTED, 0, *gap);
    }
    pods_meet(pods, is_upgrade ? MANIFEST_ON_UPGRADE : MANIFEST_ON_INSTALL);
    if (pods_delay_ns(pods) >= DELAY_MAX_NS) {
        pods_omit(pods, "delay",
                  "the probes and minReadySeconds can delay a pod by an hour or more; render "
                  "the chart with shorter times");
        return false;
    }
    return true;
}

const struct manifest *pod_present_manifest(const struct pod *pod, const char **why)
{
    const struct pods *pods = pod->t->pods;
    const uint64_t template_hash = pod->manifest->template_hash;
    if (template_hash == pods->manifest->template_hash) {
        return pods->manifest;
    }
    return chart_outdated_pod(pods->chart, release_of_case(pod->t->s), pods->manifest->replicas,
                              template_hash, pod->t->mem, why);
}

void pod_refresh_manifest(struct pod *pod)
{
    struct pods *pods = pod->t->pods;
    const char *why = NULL;
    const struct manifest *present = pod_present_manifest(pod, &why);
    if (present == NULL) {
        pods_omit(pods, "upgrade", why);
        return;
    }
    pod->manifest = present;
    if (present != pods->manifest) {
        pods_meet_in(pods, present, MANIFEST_ON_UPGRADE);
    }
}

static void announce_replicas(struct pods *pods)
{
    journal_add_pod_event(pods->t->journal, (struct pod_event){.kind = POD_EVENT_REPLICAS,
                                                               .replicas = pods->replicas});
    pods_publish(pods->t);
}

static void begin_revision(struct pods *pods, uint64_t replicas)
{
    pods->revision++;
    pods->replicas = replicas;
    announce_replicas(pods);
}

bool pods_upgrade(struct pods *pods, uint64_t replicas)
{
    if (pods->lacks_manifest || !take_manifest(pods, replicas, true)) {
        pods->lacks_manifest = true;
        pods->t->journal->stopping = pods->t->journal->halted = true;
        return false;
    }
    begin_revision(pods, replicas);
    for (size_t i = 0; i < pods->t->member_count; i++) {
        if (pods->all[i].state != POD_ABSENT) {
            pod_update_volumes(&pods->all[i]);
        }
    }
    controller_wake(pods);
    return true;
}

void pods_set_replicas(struct pods *pods, uint64_t replicas)
{
    if (replicas != pods->replicas && pods->chart != NULL) {
        (void)pods_upgrade(pods, replicas);
    } else if (replicas != pods->replicas) {
        begin_revision(pods, replicas);
    }
}

static void install(struct pods *pods)
{
    static const struct manifest none = {
        .name = "", .namespace_name = "", .service_name = "", .cluster_domain = ""};
    pods->manifest = pods->chart != NULL ? &none : manifest_of_options(pods->t);
    if (pods->chart == NULL ||
        (take_manifest(pods, pods->replicas, false) && pods->omissions.count == 0)) {
        pods->installed = pods->manifest;
    } else {
        pods->lacks_manifest = true;
        pods->replicas = 0;
        pods->t->journal->stopping = pods->t->journal->halted = true;
    }
}

void pods_make(struct timeline *t)
{
    if (!members_are_pods(&t->journal->options.apps.member)) {
        return;
    }
    t->pods = mem_zalloc(t->mem, 1, sizeof(*t->pods));
    t->pod_delegate = &pod_steps;
    t->pods->revision = 1;
    t->pods->t = t;
    t->pods->chart = t->journal->options.apps.member.chart;
    t->cluster.follows_others = true;
    drop_all_flags(t->journal, t->s);
    for (size_t i = 0; i < t->member_count; i++) {
        struct member *m = &t->members[i];
        t->pods->replicas |= m->spec->listed ? bit(i) : 0;
        if (m->host != NULL) {
            pod_init(&t->pods->all[i], t, m);
        }
    }
    install(t->pods);
    announce_replicas(t->pods);
}
