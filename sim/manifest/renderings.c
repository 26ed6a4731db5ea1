/* Renders a chart for one size, and reads the objects together with those of the files. */
#include "manifest/warnings.h"
#include "releases.h"
#include "render.h"

void chart_warn(struct chart *chart, const char *text)
{
    if (text == NULL) {
        return;
    }
    for (size_t i = 0; i < chart->warned.count; i++) {
        if (strcmp(chart->warned.items[i], text) == 0) {
            return;
        }
    }
    text_list_add(&chart->warned, text, chart->mem);
    if (chart->options.warn != NULL) {
        chart->options.warn(text, chart->options.listener);
    }
}

struct text_list chart_warnings(const struct chart *chart)
{
    return chart != NULL ? chart->warned : (struct text_list){0};
}

static struct reading *new_reading(struct chart *chart)
{
    struct reading *r = mem_alloc(chart->mem, sizeof(*r));
    *r = (struct reading){.mem = chart->mem,
                          .options = &chart->options,
                          .error = chart->exceeded,
                          .cluster_domain = chart->cluster_domain};
    return r;
}

static void render(struct chart *chart, struct reading *r, size_t replicas, const char *upgrade)
{
    if (r->error == NULL && !render_objects(r, replicas, upgrade)) {
        chart->exceeded = r->error;
    }
    r->error_source = r->error != NULL ? render_option(r) : NULL;
}

static void add_files(struct reading *r)
{
    ARRAY_EACH (file, r->options->files) {
        objects_add(r, file);
        if (r->error != NULL && r->error_source == NULL) {
            r->error_source = file->name;
        }
    }
}

struct reading *renderings_read(struct chart *chart, size_t replicas, const char *upgrade)
{
    struct reading *r = new_reading(chart);
    r->is_upgrade = *upgrade != '\0';
    if (is_rendered(chart)) {
        render(chart, r, replicas, upgrade);
    }
    add_files(r);
    (void)stateful_set_read(r);
    return r;
}

/* Gives the earlier release the ConfigMaps and Secrets of further files that it lacks. Beside a
 * fixed manifest, the other objects of the files belong to the upgrade. */
static void supply_earlier(struct reading *r, const struct reading *fixed)
{
    ARRAY_EACH (o, fixed->objects) {
        if (o->source != fixed->set->source && words_include("ConfigMap Secret", o->kind)) {
            struct object *copy = ARRAY_PUSH(r->mem, r->objects);
            *copy = *o;
            copy->is_used = false;
        }
    }
}

static struct reading *read_earlier(struct chart *chart, size_t replicas)
{
    struct reading *r = new_reading(chart);
    r->is_earlier = true;
    if (!is_rendered(chart)) {
        supply_earlier(r, chart->fixed);
    }
    render(chart, r, replicas, "");
    if (is_rendered(chart)) {
        add_files(r);
    }
    (void)stateful_set_read(r);
    return r;
}

struct pod_naming pod_naming_of(const struct manifest *m, struct mem *mem)
{
    const char *zone = *m->service_name != '\0'
                           ? text_printf(mem, "%s.%s.svc", m->service_name, m->namespace_name)
                           : text_printf(mem, "%s.pod", m->namespace_name);
    return (struct pod_naming){m->name, text_printf(mem, "%s.%s", zone, m->cluster_domain),
                               m->client_port, m->peer_port};
}

/* Returns why the manifest is not one for so many of the chart's pods, or NULL. */
static const char *find_mismatch(const struct chart *chart, const struct reading *r,
                                 size_t replicas)
{
    const struct manifest *m = r->manifest;
    const struct pod_naming own = pod_naming_of(m, chart->mem);
    const struct manifest *model = chart->first != NULL ? chart->first : m;
    const struct pod_naming first = pod_naming_of(model, chart->mem);
    if (m->replicas != replicas && r->is_earlier) {
        return text_printf(chart->mem,
                           "the upgrade has to keep the size of %zu, but --upgrade-from prints "
                           "`replicas: %zu`; let that command set them to $QUORATE_REPLICAS",
                           replicas, m->replicas);
    }
    if (m->replicas != replicas) {
        return text_printf(
            chart->mem, "this case needs `replicas: %zu`, but the StatefulSet %s has %zu; %s",
            replicas, m->name, m->replicas,
            is_rendered(chart)
                ? "the command of --render must set them to $QUORATE_REPLICAS; check the "
                  "name of the value, and put the command in single quotes"
                : "use --render for other sizes");
    }
    if (strcmp(own.name, first.name) != 0 || strcmp(own.domain, first.domain) != 0 ||
        own.client_port != first.client_port || own.peer_port != first.peer_port) {
        if (r->is_earlier || (r->is_upgrade && replicas == model->replicas)) {
            const struct pod_naming before = r->is_earlier ? own : first;
            const struct pod_naming after = r->is_earlier ? first : own;
            return text_printf(chart->mem,
                               "the upgrade moves the pods from %s-N.%s, ports %d and %d, to "
                               "%s-N.%s, ports %d and %d; other names and ports are not "
                               "simulated, so test that in a real cluster",
                               before.name, before.domain, before.client_port, before.peer_port,
                               after.name, after.domain, after.client_port, after.peer_port);
        }
        return text_printf(chart->mem,
                           "with %zu replicas the pods have other names or ports than with "
                           "%zu; test that output with --manifest",
                           replicas, model->replicas);
    }
    return NULL;
}

struct rendering rendering_of(struct chart *chart, struct reading *r, size_t replicas,
                              struct generated_values generated)
{
    const char *why = r->error != NULL ? r->error : find_mismatch(chart, r, replicas);
    if (why != NULL) {
        return (struct rendering){.why = why};
    }
    for (size_t i = 0; i < r->warnings.count; i++) {
        chart_warn(chart, r->warnings.items[i]);
    }
    return (struct rendering){
        .manifest = r->manifest, .reading = r, .checksum = generated_checksum(r, generated)};
}

void output_render(struct chart *chart, struct output *output, size_t replicas, const char *upgrade)
{
    if (output->reading == NULL) {
        output->reading = renderings_read(chart, replicas, upgrade);
        output->asked = replicas;
        output->second = render_second();
    }
}

void output_render_earlier(struct chart *chart, size_t replicas)
{
    struct output *output = &chart->earlier[replicas].output;
    if (output->reading == NULL) {
        output->reading = read_earlier(chart, replicas);
        output->asked = replicas;
        output->second = render_second();
    }
}

void output_repeat(struct chart *chart, struct output *output)
{
    struct reading *r = output->reading;
    const bool can_store = chart->first == NULL || chart->store.id != NULL;
    if ((!is_rendered(chart) && !r->is_earlier) || output->is_repeated || r->error != NULL) {
        return;
    }
    output->is_repeated = true;
    if (can_store) {
        render_await_end_of(output->second);
    }
    struct reading *again =
        r->is_earlier ? read_earlier(chart, output->asked)
                      : renderings_read(chart, output->asked, r->is_upgrade ? UPGRADE : "");
    r->error = again->error;
    output->generated = generated_find(r, again);
    if (output->generated.count > 0 && !can_store) {
        reading_fail(r, NULL,
                     "the chart generates values with %zu replicas but not with %zu, so runs could "
                     "not be repeated; give it fixed values",
                     output->asked, chart->first->replicas);
    }
    if (r->error == NULL && output->generated.count > 0) {
        chart_warn(chart,
                   generated_store_exchange(&chart->store, output->asked, r, output->generated));
        generated_restore(r, output->generated);
    }
}

void release_install(struct chart *chart, struct release *release, size_t replicas)
{
    output_repeat(chart, &release->output);
    release->installation =
        rendering_of(chart, release->output.reading, replicas, release->output.generated);
}
