/* Makes the manifest that an upgrade gives an installed release. */
#include "releases.h"

/* A chart may print the same for an upgrade. Then an unknown flag shows whether the variable
 * reaches Helm. Returns why the command cannot render upgrades, or NULL. */
static const char *check_upgrade_variable(struct chart *chart)
{
    const struct output *first = &chart->releases[chart->first->replicas].output;
    struct reading *upgraded = chart->upgrades[first->asked].reading;
    if (upgraded->error != NULL ||
        generated_differ_beyond(upgraded, first->reading, first->generated) ||
        generated_differ_beyond(first->reading, upgraded, first->generated) ||
        renderings_read(chart, first->asked, "--no-such-flag")->error != NULL) {
        return NULL;
    }
    /* A filter after Helm may have removed the comments that name the templates. */
    if (upgraded->set->template_name != NULL ||
        strstr(chart->options.apps.member.render, "helm template") != NULL) {
        return "this case upgrades the release, but --render does not tell Helm so; add "
               "$QUORATE_UPGRADE to `helm template`";
    }
    chart_warn(chart,
               "$QUORATE_UPGRADE has no effect on --render, so an upgrade gets the manifest of a "
               "first installation");
    return NULL;
}

/* Helm deletes the other objects that the release no longer has. */
static void keep_installed_objects(struct reading *r, const struct reading *installed)
{
    ARRAY_EACH (o, installed->objects) {
        if (o->is_used && object_is_kept(o) && o != installed->set) {
            struct object *own = object_find(r, o->kind, o->name);
            if (own == NULL || hook_is_only_installed(own)) {
                *(own != NULL ? own : ARRAY_PUSH(r->mem, r->objects)) = *o;
            }
        }
    }
}

/* Returns a reading whose objects can be changed, and read again. */
static struct reading *copy_reading(const struct reading *original, struct mem *mem)
{
    struct reading *r = mem_alloc(mem, sizeof(*r));
    *r = *original;
    r->mem = mem;
    r->warnings = (struct text_list){0};
    r->missing_secrets.items = NULL;
    r->missing_secrets.cap = 0;
    objects_copy(r);
    return r;
}

struct rendering upgrades_scale(struct chart *chart, struct rendering fixed, size_t replicas)
{
    if (fixed.manifest == NULL) {
        return fixed;
    }
    const struct manifest *installed = fixed.manifest;
    struct reading r = *fixed.reading;
    struct manifest *scaled = r.manifest = mem_alloc(chart->mem, sizeof(*scaled));
    *scaled = *installed;
    scaled->replicas = replicas;
    memset(&scaled->omissions, 0, sizeof(scaled->omissions));
    ARRAY_EACH (omission, installed->omissions) {
        *ARRAY_PUSH(chart->mem, scaled->omissions) = *omission;
    }
    r.current = r.set;
    scheduling_check(&r);
    return (struct rendering){.manifest = scaled, .reading = fixed.reading};
}

/* Returns the end of an upgrade that has an error. A part that is not simulated, such as a hook or
 * a `lookup`, may prevent the error, which is then not known to be the chart's fault. */
static struct rendering failure_of(const struct reading *r)
{
    for (size_t i = 0; r->flaw != NULL && i < r->manifest->omissions.count; i++) {
        const struct manifest_omission *omission = &r->manifest->omissions.items[i];
        if ((omission->occasions & MANIFEST_ON_UPGRADE) != 0 && omission->service == NULL) {
            return (struct rendering){
                .why = text_printf(r->mem, "%s\nwithout that, the chart cannot be upgraded: %s",
                                   omission->text, r->error)};
        }
    }
    return (struct rendering){.why = r->error, .flaw = r->flaw};
}

/* Returns the values that either output generates. */
static struct generated_values generated_by_both(const struct output *a, const struct output *b,
                                                 struct mem *mem)
{
    struct generated_values all = {0};
    ARRAY_EACH (value, a->generated) {
        *ARRAY_PUSH(mem, all) = *value;
    }
    ARRAY_EACH (value, b->generated) {
        *ARRAY_PUSH(mem, all) = *value;
    }
    return all;
}

struct rendering upgrades_make(struct chart *chart, const struct output *installed, size_t replicas)
{
    if (is_rendered(chart) && !chart->has_checked_upgrades) {
        chart->has_checked_upgrades = true;
        chart->no_upgrades = check_upgrade_variable(chart);
        chart->templates = templates_read(chart->options.apps.member.render, chart->mem);
    }
    struct output *output = &chart->upgrades[replicas];
    output_render(chart, output, replicas, UPGRADE);
    output_repeat(chart, output);
    if (output->reading->error != NULL) {
        /* A manifest that is invalid only at another size says nothing about an upgrade. */
        if (output->reading->flaw == NULL || replicas != installed->reading->manifest->replicas) {
            return (struct rendering){.why = output->reading->error};
        }
        if (is_rendered(chart)) {
            templates_check(output->reading, chart->templates, (struct text_list){0});
        }
        return failure_of(output->reading);
    }
    if (chart->no_upgrades != NULL) {
        return (struct rendering){.why = chart->no_upgrades};
    }
    struct reading *r = copy_reading(output->reading, chart->mem);
    const struct generated_values all = generated_by_both(installed, output, chart->mem);
    keep_installed_objects(r, installed->reading);
    generated_keep(r, installed->reading,
                   is_rendered(chart) ? installed->generated : (struct generated_values){0},
                   output->generated);
    if (r->error == NULL && is_rendered(chart)) {
        templates_check(r, chart->templates, generated_templates(r, all));
    }
    if (r->error == NULL) {
        changes_check(r, installed->reading);
    }
    return r->error != NULL ? failure_of(r) : rendering_of(chart, r, replicas, all);
}

static const struct reading *reading_of_template(const struct release *release, uint64_t hash)
{
    const struct rendering *found = &release->installation;
    for (size_t size = 0; size < SIZES && found->manifest->template_hash != hash; size++) {
        found = release->upgrades[size].manifest != NULL ? &release->upgrades[size] : found;
    }
    return found->reading;
}

const struct manifest *chart_outdated_pod(const struct chart *chart, struct release_key key,
                                          size_t replicas, uint64_t template_hash, struct mem *mem,
                                          const char **why)
{
    const struct release *release = find_release(chart, key);
    const struct reading *present = release->upgrades[replicas].reading;
    struct reading *r = copy_reading(present, mem);
    const struct reading *former = reading_of_template(release, template_hash);
    r->objects.items[present->set - present->objects.items].tree = former->set->tree;
    r->is_earlier = former->is_earlier;
    const bool is_read = stateful_set_read(r);
    *why = r->error;
    return is_read ? r->manifest : NULL;
}
