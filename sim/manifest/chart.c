/* The manifests of a release, by the size at which it was installed and its present size. */
#include "base/text.h"
#include "generated.h"
#include "manifest/warnings.h"
#include "render.h"
#include "scenario/pod_naming.h"
#include "templates.h"

#define USUAL_REPLICAS 3
#define UPGRADE        "--is-upgrade"
#define SIZES          (SCENARIO_MEMBERS_MAX + 1)

/* It is not made yet if it has neither a manifest nor a reason. */
struct rendering {
    const struct manifest *manifest;
    const struct reading *reading; /* that has made the manifest */
    const char *why;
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
    struct release releases[SIZES];
    struct output upgrades[SIZES]; /* without the values of an installation */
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

static struct reading *read_all(struct chart *chart, size_t replicas, const char *upgrade)
{
    struct reading *r = mem_alloc(chart->mem, sizeof(*r));
    *r = (struct reading){.mem = chart->mem,
                          .options = &chart->options,
                          .error = chart->exceeded,
                          .cluster_domain = chart->cluster_domain,
                          .is_upgrade = *upgrade != '\0'};
    if (is_rendered(chart) && r->error == NULL && !render_objects(r, replicas, upgrade)) {
        chart->exceeded = r->error;
    }
    r->error_source = r->error != NULL ? RENDER_SOURCE : NULL;
    ARRAY_EACH (file, chart->options.files) {
        objects_add(r, file);
        if (r->error != NULL && r->error_source == NULL) {
            r->error_source = file->name;
        }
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
static const char *find_mismatch(const struct chart *chart, const struct manifest *m,
                                 size_t replicas)
{
    const struct pod_naming own = naming_of(m, chart->mem);
    const struct manifest *model = chart->first != NULL ? chart->first : m;
    const struct pod_naming first = naming_of(model, chart->mem);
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
    const char *why = r->error != NULL ? r->error : find_mismatch(chart, r->manifest, replicas);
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

/* A second rendering shows what the chart generates. The ID of the values is in the options of
 * runs, so it cannot begin to exist after the chart is opened. */
static void repeat(struct chart *chart, struct output *output)
{
    struct reading *r = output->reading;
    const bool can_store = chart->first == NULL || chart->store.id != NULL;
    if (!is_rendered(chart) || output->is_repeated || r->error != NULL) {
        return;
    }
    output->is_repeated = true;
    if (can_store) {
        render_await_end_of(output->second);
    }
    struct reading *again = read_all(chart, output->asked, r->is_upgrade ? UPGRADE : "");
    r->error = again->error;
    output->generated = generated_find(r, again);
    if (output->generated.count > 0 && !can_store) {
        reading_fail(r, NULL,
                     "the chart generates values with %zu replicas but not with %zu, so runs could "
                     "not be repeated; give it fixed values",
                     output->asked, chart->first->replicas);
    }
    if (r->error == NULL && output->generated.count > 0) {
        warn(chart, generated_store_exchange(&chart->store, output->asked, r->is_upgrade,
                                             output->generated));
        generated_restore(r, output->generated);
    }
}

static void install(struct chart *chart, size_t replicas)
{
    struct release *release = &chart->releases[replicas];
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

static void keep_installed_hooks(struct reading *r, const struct reading *installed)
{
    ARRAY_EACH (o, installed->objects) {
        if (o->is_used && hook_events(o) != NULL) {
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
static struct rendering scale(struct chart *chart, const struct release *release, size_t replicas)
{
    const struct manifest *installed = release->installation.manifest;
    struct reading r = *release->installation.reading;
    struct manifest *scaled = r.manifest = mem_alloc(chart->mem, sizeof(*scaled));
    *scaled = *installed;
    scaled->replicas = replicas;
    memset(&scaled->omissions, 0, sizeof(scaled->omissions));
    ARRAY_EACH (omission, installed->omissions) {
        *ARRAY_PUSH(chart->mem, scaled->omissions) = *omission;
    }
    r.current = r.set;
    scheduling_check(&r);
    return (struct rendering){.manifest = scaled};
}

static struct rendering upgrade(struct chart *chart, const struct release *release, size_t replicas)
{
    if (!is_rendered(chart)) {
        return scale(chart, release, replicas);
    }
    if (!chart->has_checked_upgrades) {
        chart->has_checked_upgrades = true;
        chart->no_upgrades = check_upgrade_variable(chart);
        chart->templates = templates_read(chart->options.apps.member.render, chart->mem);
    }
    struct output *output = &chart->upgrades[replicas];
    const struct output *installed = &release->output;
    repeat(chart, output);
    if (output->reading->error != NULL || chart->no_upgrades != NULL) {
        const char *error = output->reading->error;
        return (struct rendering){.why = error != NULL ? error : chart->no_upgrades};
    }
    struct reading *r = copy_reading(output->reading, chart->mem);
    keep_installed_hooks(r, installed->reading);
    generated_keep(r, installed->reading, installed->generated, output->generated);
    validation_check_upgrade(r, installed->reading);
    struct generated_values all = {0};
    ARRAY_EACH (value, installed->generated) {
        *ARRAY_PUSH(chart->mem, all) = *value;
    }
    ARRAY_EACH (value, output->generated) {
        *ARRAY_PUSH(chart->mem, all) = *value;
    }
    if (r->error == NULL) {
        templates_check(r, chart->templates, generated_templates(r, all));
    }
    return rendering_of(chart, r, replicas, all);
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
    if (is_rendered(chart) && given->generated != NULL) {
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
    size_t asked = USUAL_REPLICAS;
    struct reading *r = read_all(chart, asked, "");
    chart->releases[asked].installation.why = r->error;
    *error = error_of(r);
    if (r->error != NULL && is_rendered(chart)) {
        asked = 1; /* some charts are only for a single member */
        r = read_all(chart, asked, "");
    }
    if (r->error != NULL) {
        return NULL;
    }
    chart->releases[r->manifest->replicas].output =
        (struct output){.reading = r, .asked = asked, .second = render_second()};
    if (is_rendered(chart)) {
        render_once(chart, &chart->upgrades[asked], asked, UPGRADE);
        repeat(chart, &chart->upgrades[asked]);
    }
    install(chart, r->manifest->replicas);
    *error = error_of(r);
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
static bool may_scale_to(const struct scenario *s, size_t replicas)
{
    bool may_shrink = false;
    for (size_t i = 0; i < s->step_count; i++) {
        const struct step *step = &s->steps[i];
        may_shrink |= step->action.kind == ACTION_STOP &&
                      step->action.restart.kind == RESTART_NONE && step->duration.high == 0;
    }
    return replicas > (may_shrink ? 0 : s->listed_count) && replicas <= s->member_count;
}

void chart_prepare(struct chart *chart, const struct scenario *s)
{
    if (chart == NULL) {
        return;
    }
    struct release *release = &chart->releases[s->listed_count];
    if (!is_made(&release->installation)) {
        render_once(chart, &release->output, s->listed_count, "");
        install(chart, s->listed_count);
    }
    /* All first renderings come before the second ones, which may have to wait. */
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_scale_to(s, size) && is_rendered(chart)) {
            render_once(chart, &chart->upgrades[size], size, UPGRADE);
        }
    }
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_scale_to(s, size) && !is_made(&release->upgrades[size])) {
            release->upgrades[size] = upgrade(chart, release, size);
        }
    }
}

static const struct manifest *manifest_of(const struct rendering *rendering, const char **why)
{
    *why = is_made(rendering) ? rendering->why
                              : "the chart was not rendered for this number of replicas";
    return rendering->manifest;
}

const struct manifest *chart_install(const struct chart *chart, size_t replicas, const char **why)
{
    return manifest_of(&chart->releases[replicas].installation, why);
}

const struct manifest *chart_upgrade(const struct chart *chart, size_t installed, size_t replicas,
                                     const char **why)
{
    return manifest_of(&chart->releases[installed].upgrades[replicas], why);
}

static const struct reading *reading_of_template(const struct release *release, uint64_t hash)
{
    const struct rendering *found = &release->installation;
    for (size_t size = 0; size < SIZES && found->manifest->template_hash != hash; size++) {
        found = release->upgrades[size].manifest != NULL ? &release->upgrades[size] : found;
    }
    return found->reading;
}

const struct manifest *chart_outdated_pod(const struct chart *chart, size_t installed,
                                          size_t replicas, uint64_t template_hash, struct mem *mem,
                                          const char **why)
{
    const struct release *release = &chart->releases[installed];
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

uint64_t chart_checksum(const struct chart *chart)
{
    uint64_t sum = 0;
    for (const struct release *release = chart->releases; release < chart->releases + SIZES;
         release++) {
        sum += release->installation.checksum;
        for (size_t size = 0; size < SIZES; size++) {
            sum += release->upgrades[size].checksum;
        }
    }
    return sum;
}

void chart_add_checksums(const struct chart *chart, const struct scenario *s, struct buf *out)
{
    const struct release *release = &chart->releases[s->listed_count];
    buf_printf(out, "%016llx the manifest\n", (unsigned long long)release->installation.checksum);
    for (size_t size = 0; size < SIZES && is_rendered(chart); size++) {
        if (may_scale_to(s, size)) {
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
