/* The manifests of a release, by the size at which it was installed and its present size. */
#include "base/text.h"
#include "generated.h"
#include "manifest/warnings.h"
#include "render.h"
#include "scenario/pod_naming.h"
#include "scenario/upgrade.h"
#include "templates.h"

#define UPGRADE "--is-upgrade"
#define SIZES   (SCENARIO_MEMBERS_MAX + 1)

/* It is not made yet if it has neither a manifest nor a reason. */
struct rendering {
    const struct manifest *manifest;
    const struct reading *reading; /* that has made the manifest */
    const char *why;
    const char *flaw;
    uint64_t checksum;
};

/* What the command prints for one size. */
struct output {
    struct reading *reading; /* NULL: it has not run */
    size_t asked;            /* QUORATE_REPLICAS */
    int64_t second;          /* in which it ended */
    bool is_repeated;
    struct generated_values generated;
};

struct release {
    struct output output; /* of the installation */
    struct rendering installation;
    struct rendering upgrades[SIZES];
};

struct chart {
    struct mem *mem;
    struct chart_options options;
    const struct manifest *first; /* it gives the pods their names */
    const char *refusal_of_usual; /* why that one is not for POD_REPLICAS_USUAL */
    struct release releases[SIZES];
    struct release earlier[SIZES]; /* of --upgrade-from */
    struct output upgrades[SIZES]; /* without the values of an installation */
    const struct reading *fixed;   /* without --render, that of the files */
    bool has_checked_upgrades;
    const char *no_upgrades;     /* why the command cannot render them */
    struct templates *templates; /* read for the first upgrade */
    const char *cluster_domain;
    struct generated_store store;
    const char *exceeded; /* the error after which the command is not run again */
    struct text_list warned;
};

static void warn(struct chart *chart, const char *text)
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

static bool is_rendered(const struct chart *chart)
{
    return chart->options.apps.member.render != NULL;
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

static struct reading *read_all(struct chart *chart, size_t replicas, const char *upgrade)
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

static struct pod_naming naming_of(const struct manifest *m, struct mem *mem)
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
    const struct pod_naming own = naming_of(m, chart->mem);
    const struct manifest *model = chart->first != NULL ? chart->first : m;
    const struct pod_naming first = naming_of(model, chart->mem);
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

static struct rendering rendering_of(struct chart *chart, struct reading *r, size_t replicas,
                                     struct generated_values generated)
{
    const char *why = r->error != NULL ? r->error : find_mismatch(chart, r, replicas);
    if (why != NULL) {
        return (struct rendering){.why = why};
    }
    for (size_t i = 0; i < r->warnings.count; i++) {
        warn(chart, r->warnings.items[i]);
    }
    return (struct rendering){
        .manifest = r->manifest, .reading = r, .checksum = generated_checksum(r, generated)};
}

static void render_once(struct chart *chart, struct output *output, size_t replicas,
                        const char *upgrade)
{
    if (output->reading == NULL) {
        output->reading = read_all(chart, replicas, upgrade);
        output->asked = replicas;
        output->second = render_second();
    }
}

static void render_earlier_once(struct chart *chart, size_t replicas)
{
    struct output *output = &chart->earlier[replicas].output;
    if (output->reading == NULL) {
        output->reading = read_earlier(chart, replicas);
        output->asked = replicas;
        output->second = render_second();
    }
}

/* A second rendering shows what the chart generates. The ID of the values is in the options of
 * runs, so it cannot begin to exist after the chart is opened. */
static void repeat(struct chart *chart, struct output *output)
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
    struct reading *again = r->is_earlier
                                ? read_earlier(chart, output->asked)
                                : read_all(chart, output->asked, r->is_upgrade ? UPGRADE : "");
    r->error = again->error;
    output->generated = generated_find(r, again);
    if (output->generated.count > 0 && !can_store) {
        reading_fail(r, NULL,
                     "the chart generates values with %zu replicas but not with %zu, so runs could "
                     "not be repeated; give it fixed values",
                     output->asked, chart->first->replicas);
    }
    if (r->error == NULL && output->generated.count > 0) {
        warn(chart, generated_store_exchange(&chart->store, output->asked, r, output->generated));
        generated_restore(r, output->generated);
    }
}

static void install(struct chart *chart, struct release *release, size_t replicas)
{
    repeat(chart, &release->output);
    release->installation =
        rendering_of(chart, release->output.reading, replicas, release->output.generated);
}

/* A chart may print the same for an upgrade. Then an unknown flag shows whether the variable
 * reaches Helm. Returns why the command cannot render upgrades, or NULL. */
static const char *check_upgrade_variable(struct chart *chart)
{
    const struct output *first = &chart->releases[chart->first->replicas].output;
    struct reading *upgraded = chart->upgrades[first->asked].reading;
    if (upgraded->error != NULL ||
        generated_differ_beyond(upgraded, first->reading, first->generated) ||
        generated_differ_beyond(first->reading, upgraded, first->generated) ||
        read_all(chart, first->asked, "--no-such-flag")->error != NULL) {
        return NULL;
    }
    if (upgraded->set->template_name != NULL) {
        return "this case upgrades the release, but --render does not tell Helm so; add "
               "$QUORATE_UPGRADE to `helm template`";
    }
    warn(chart, "$QUORATE_UPGRADE has no effect on --render, so an upgrade gets the manifest of a "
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

/* Changes the size of a fixed manifest. */
static struct rendering scale(struct chart *chart, struct rendering fixed, size_t replicas)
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

static struct rendering upgrade(struct chart *chart, const struct output *installed,
                                size_t replicas)
{
    if (is_rendered(chart) && !chart->has_checked_upgrades) {
        chart->has_checked_upgrades = true;
        chart->no_upgrades = check_upgrade_variable(chart);
        chart->templates = templates_read(chart->options.apps.member.render, chart->mem);
    }
    struct output *output = &chart->upgrades[replicas];
    render_once(chart, output, replicas, UPGRADE);
    repeat(chart, output);
    if (output->reading->error != NULL) {
        /* A manifest that is invalid only at another size says nothing about an upgrade. */
        return replicas == installed->reading->manifest->replicas
                   ? failure_of(output->reading)
                   : (struct rendering){.why = output->reading->error};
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

/* Splits NAME[.svc.DOMAIN]. Returns false if it has another form. */
static bool take_namespace(struct chart *chart, const char *text)
{
    const char *rest = strstr(text, ".svc.");
    const char *name = rest != NULL ? mem_strdup(chart->mem, text, (size_t)(rest - text)) : text;
    chart->options.apps.member.namespace_name = name;
    chart->cluster_domain = rest != NULL ? rest + strlen(".svc.") : NULL;
    return text_is_label(name) && text[strspn(text, LABEL_BYTES ".")] == '\0' &&
           strstr(text, "..") == NULL && text[strlen(text) - 1] != '.';
}

/* These options can also come from a results file. The result has no text if they are valid. */
static struct chart_error take_options(struct chart *chart)
{
    const struct pod_commands *given = &chart->options.apps.member;
    if (given->namespace_name != NULL && !take_namespace(chart, given->namespace_name)) {
        return (struct chart_error){
            "--namespace takes a DNS label of lower-case letters, digits and `-`, or "
            "NAME.svc.DOMAIN",
            "--namespace", 0};
    }
    for (size_t i = 0; i < given->left_out.count; i++) {
        if (strchr(given->left_out.items[i], '/') == NULL || i == 64) {
            return (struct chart_error){
                "--leave-out takes KIND/NAME, as in Job/setup, and at most 64 of them",
                "--leave-out", i};
        }
    }
    if (given->generated != NULL) {
        return (struct chart_error){
            generated_store_open(&chart->store, given->generated, chart->options.generated),
            "--generated", 0};
    }
    return (struct chart_error){0};
}

/* An error without a source is about all objects, which are complete with the last source. */
static struct chart_error error_of(const struct reading *r)
{
    const struct chart_options *options = r->options;
    if (r->lacks_container) {
        return (struct chart_error){r->error, "--container", 0};
    }
    for (size_t i = 0; i < options->files.count; i++) {
        if (r->error_source != NULL ? r->error_source == options->files.items[i].name
                                    : i + 1 == options->files.count) {
            return (struct chart_error){r->error, "--manifest", i};
        }
    }
    return (struct chart_error){r->error, "--render", 0};
}

struct chart *chart_open(const struct chart_options *options, struct mem *mem,
                         struct chart_error *error)
{
    const struct pod_commands *given = &options->apps.member;
    struct chart *chart = mem_zalloc(mem, 1, sizeof(*chart));
    chart->mem = chart->store.lines.mem = mem;
    chart->options = *options;
    *error = take_options(chart);
    if (error->text != NULL) {
        return NULL;
    }
    size_t asked = given->replicas != 0 ? given->replicas : POD_REPLICAS_USUAL;
    struct reading *r = read_all(chart, asked, "");
    chart->releases[asked].installation.why = r->error;
    *error = error_of(r);
    if (r->error != NULL && is_rendered(chart) && given->replicas == 0) {
        chart->refusal_of_usual = r->error;
        asked = 1; /* some charts are only for a single member */
        r = read_all(chart, asked, "");
    }
    if (r->error != NULL) {
        return NULL;
    }
    chart->releases[r->manifest->replicas].output =
        (struct output){.reading = r, .asked = asked, .second = render_second()};
    chart->fixed = r;
    if (given->upgrade_from != NULL) {
        render_earlier_once(chart, r->manifest->replicas);
    }
    if (is_rendered(chart)) {
        render_once(chart, &chart->upgrades[asked], asked, UPGRADE);
        repeat(chart, &chart->upgrades[asked]);
    }
    install(chart, &chart->releases[r->manifest->replicas], r->manifest->replicas);
    *error = error_of(r);
    if (r->error == NULL && given->upgrade_from != NULL) {
        struct output *earlier = &chart->earlier[r->manifest->replicas].output;
        repeat(chart, earlier);
        if (earlier->reading->error != NULL) {
            *error = (struct chart_error){earlier->reading->error, EARLIER_SOURCE, 0};
            return NULL;
        }
    }
    chart->first = r->manifest;
    ARRAY_EACH (omission, chart->first->omissions) {
        if ((omission->occasions & MANIFEST_ON_INSTALL) == 0 && omission->service == NULL) {
            /* The runs name the others. */
            warn(chart, omission->text);
        }
    }
    for (size_t i = 0; i < given->left_out.count; i++) {
        const bool is_for_upgrades =
            text_has_any(given->left_out.items[i], "Renewal/|Lookup/|Template/");
        if ((r->left_out >> i & 1) == 0 && !is_for_upgrades) {
            warn(chart,
                 text_printf(mem, "--leave-out %s matches nothing in the manifest for %zu replicas",
                             given->left_out.items[i], r->manifest->replicas));
        }
    }
    return r->error == NULL ? chart : NULL;
}

size_t chart_replicas(struct chart *chart, const char **refusal)
{
    const struct pod_commands *given = &chart->options.apps.member;
    const size_t own = chart->first->replicas;
    *refusal = chart->refusal_of_usual;
    if (is_rendered(chart) && strstr(given->render, "QUORATE_REPLICAS") != NULL &&
        given->replicas == 0 && own != POD_REPLICAS_USUAL && *refusal == NULL) {
        warn(chart, text_printf(chart->mem,
                                "the StatefulSet %s has `replicas: %zu` although $QUORATE_REPLICAS "
                                "is %d; check the name of the value in --render",
                                chart->first->name, own, POD_REPLICAS_USUAL));
    }
    return own;
}

void chart_name_pods(const struct chart *chart, struct scenario **cases)
{
    if (chart != NULL) {
        const struct pod_naming naming = naming_of(chart->first, chart->mem);
        scenario_name_pods(cases, &naming);
    }
}

bool chart_has_named(const struct chart *chart, const struct scenario *s)
{
    return scenario_has_ordinals(s) &&
           slice_eq_str(slice_of(s->members[0].name, strlen(s->members[0].name) - strlen("-0")),
                        chart->first->name);
}

static bool is_made(const struct rendering *rendering)
{
    return rendering->manifest != NULL || rendering->why != NULL;
}

/* The start of a spare adds a replica, and a `stop` without an end can remove one. */
static bool may_upgrade_to(const struct scenario *s, size_t replicas)
{
    bool may_shrink = false;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step *step = &s->steps[i];
        may_shrink |= step->action.kind == ACTION_STOP &&
                      step->action.restart.kind == RESTART_NONE && step->duration.high == 0;
    }
    return (replicas > (may_shrink ? 0 : s->listed_count) && replicas <= s->member_count) ||
           (replicas == s->listed_count && scenario_has_upgrade(s));
}

struct release_key release_of_case(const struct scenario *s)
{
    return (struct release_key){s->listed_count, scenario_has_upgrade(s)};
}

static bool begins_earlier(const struct chart *chart, struct release_key key)
{
    return key.is_upgraded && chart->options.apps.member.upgrade_from != NULL;
}

static const struct release *find_release(const struct chart *chart, struct release_key key)
{
    return begins_earlier(chart, key) ? &chart->earlier[key.replicas]
                                      : &chart->releases[key.replicas];
}

const char *chart_why_no_upgrade(const struct chart *chart)
{
    if (chart == NULL) {
        return "an upgrade needs a chart; pass --render COMMAND";
    }
    if (is_rendered(chart) || chart->options.apps.member.upgrade_from != NULL) {
        return NULL;
    }
    return "a fixed manifest has nothing to upgrade from; pass --upgrade-from COMMAND, or --render "
           "COMMAND in its place";
}

/* The pods have the names of the new release. If the earlier one has others, its run cannot begin,
 * and tells at once what becomes of the upgrade. */
static void install_earlier(struct chart *chart, size_t replicas)
{
    struct release *release = &chart->earlier[replicas];
    render_earlier_once(chart, replicas);
    install(chart, release, replicas);
    const struct reading *r = release->output.reading;
    if (r->error == NULL && r->manifest->replicas == replicas) {
        release->upgrades[replicas] = upgrade(chart, &release->output, replicas);
        if (release->installation.manifest == NULL && release->upgrades[replicas].why != NULL) {
            release->installation = release->upgrades[replicas];
        }
    }
}

void chart_prepare(struct chart *chart, const struct scenario *s)
{
    if (chart == NULL) {
        return;
    }
    const size_t installed = s->listed_count;
    const bool is_earlier = begins_earlier(chart, release_of_case(s));
    struct release *release = is_earlier ? &chart->earlier[installed] : &chart->releases[installed];
    if (!is_made(&release->installation) && is_earlier) {
        install_earlier(chart, installed);
    } else if (!is_made(&release->installation)) {
        render_once(chart, &release->output, installed, "");
        install(chart, release, installed);
    }
    /* All first renderings come before the second ones, which may have to wait. */
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_upgrade_to(s, size) && is_rendered(chart)) {
            render_once(chart, &chart->upgrades[size], size, UPGRADE);
        }
    }
    const struct rendering fixed =
        is_earlier ? release->upgrades[installed] : release->installation;
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_upgrade_to(s, size) && !is_made(&release->upgrades[size])) {
            release->upgrades[size] = is_rendered(chart) ? upgrade(chart, &release->output, size)
                                                         : scale(chart, fixed, size);
        }
    }
}

static struct rendered rendered_of(const struct rendering *rendering)
{
    if (!is_made(rendering)) {
        return (struct rendered){.why = "the chart was not rendered for this number of replicas"};
    }
    return (struct rendered){rendering->manifest, rendering->why, rendering->flaw};
}

struct rendered chart_install(const struct chart *chart, struct release_key release)
{
    if (release.is_upgraded && chart_why_no_upgrade(chart) != NULL) {
        return (struct rendered){.why = chart_why_no_upgrade(chart)};
    }
    return rendered_of(&find_release(chart, release)->installation);
}

struct rendered chart_upgrade(const struct chart *chart, struct release_key release,
                              size_t replicas)
{
    return rendered_of(&find_release(chart, release)->upgrades[replicas]);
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
    r->objects.items[present->set - present->objects.items].tree =
        reading_of_template(release, template_hash)->set->tree;
    const bool is_read = stateful_set_read(r);
    *why = r->error;
    return is_read ? r->manifest : NULL;
}

static bool runs_in(const struct manifest_container *c, struct slice name)
{
    return c->image_name != NULL && slice_eq_str(name, c->image_name);
}

bool chart_uses_image(const struct chart *chart, struct slice name)
{
    ARRAY_EACH (c, chart->first->init_containers) {
        if (runs_in(c, name)) {
            return true;
        }
    }
    return runs_in(&chart->first->container, name);
}

static uint64_t checksum_of(const struct release *release)
{
    uint64_t sum = release->installation.checksum;
    for (size_t size = 0; size < SIZES; size++) {
        sum += release->upgrades[size].checksum;
    }
    return sum;
}

uint64_t chart_checksum(const struct chart *chart)
{
    uint64_t sum = 0;
    for (size_t size = 0; size < SIZES; size++) {
        /* The factor tells an upgrade from the one in the other direction. */
        sum += checksum_of(&chart->releases[size]) + checksum_of(&chart->earlier[size]) +
               2 * chart->earlier[size].installation.checksum;
    }
    return sum;
}

void chart_add_checksums(const struct chart *chart, const struct scenario *s, struct buf *out)
{
    const struct release_key key = release_of_case(s);
    const struct release *release = find_release(chart, key);
    buf_printf(out, "%016llx the manifest\n", (unsigned long long)release->installation.checksum);
    for (size_t size = 0; size < SIZES && (is_rendered(chart) || begins_earlier(chart, key));
         size++) {
        if (may_upgrade_to(s, size)) {
            buf_printf(out, "%016llx the manifest of the upgrade to %zu\n",
                       (unsigned long long)release->upgrades[size].checksum, size);
        }
    }
}

const char *chart_generated_id(const struct chart *chart)
{
    return chart->store.id;
}

struct slice chart_generated(const struct chart *chart)
{
    return buf_slice(&chart->store.lines);
}
