/* Opens a chart, and finds the manifests of a case. */
#include "base/text.h"
#include "releases.h"
#include "render.h"
#include "scenario/upgrade.h"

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
    struct reading *r = renderings_read(chart, asked, "");
    chart->releases[asked].installation.why = r->error;
    *error = error_of(r);
    if (r->error != NULL && is_rendered(chart) && given->replicas == 0) {
        chart->refusal_of_usual = r->error;
        asked = 1; /* some charts are only for a single member */
        r = renderings_read(chart, asked, "");
    }
    if (r->error != NULL) {
        return NULL;
    }
    chart->releases[r->manifest->replicas].output =
        (struct output){.reading = r, .asked = asked, .second = render_second()};
    chart->fixed = r;
    if (given->upgrade_from != NULL) {
        output_render_earlier(chart, r->manifest->replicas);
    }
    if (is_rendered(chart)) {
        output_render(chart, &chart->upgrades[asked], asked, UPGRADE);
        output_repeat(chart, &chart->upgrades[asked]);
    }
    release_install(chart, &chart->releases[r->manifest->replicas], r->manifest->replicas);
    *error = error_of(r);
    uint64_t left_out = r->left_out;
    if (r->error == NULL && given->upgrade_from != NULL) {
        struct output *earlier = &chart->earlier[r->manifest->replicas].output;
        output_repeat(chart, earlier);
        if (earlier->reading->error != NULL) {
            *error = (struct chart_error){earlier->reading->error, EARLIER_SOURCE, 0};
            return NULL;
        }
        left_out |= earlier->reading->left_out;
    }
    chart->first = r->manifest;
    ARRAY_EACH (omission, chart->first->omissions) {
        if ((omission->occasions & (MANIFEST_ON_INSTALL | MANIFEST_ON_EARLY_EXIT)) == 0 &&
            omission->service == NULL) {
            /* The runs name the others. */
            chart_warn(chart, omission->text);
        }
    }
    for (size_t i = 0; i < given->left_out.count; i++) {
        const bool is_for_upgrades = text_has_any(
            given->left_out.items[i],
            "Renewal/|Lookup/|Template/|Field/image|Field/clusterIP|Field/revisionHistoryLimit");
        if ((left_out >> i & 1) == 0 && !is_for_upgrades) {
            chart_warn(
                chart,
                text_printf(mem, "--leave-out %s matches nothing in the manifest for %zu replicas",
                            given->left_out.items[i], r->manifest->replicas));
        }
    }
    return r->error == NULL ? chart : NULL;
}

size_t chart_replicas(const struct chart *chart, const char **refusal)
{
    *refusal = chart->refusal_of_usual;
    return chart->first->replicas;
}

void chart_name_pods(const struct chart *chart, struct scenario **cases)
{
    if (chart != NULL) {
        const struct pod_naming naming = pod_naming_of(chart->first, chart->mem);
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
    output_render_earlier(chart, replicas);
    release_install(chart, release, replicas);
    const struct reading *r = release->output.reading;
    if (r->error == NULL && r->manifest->replicas == replicas) {
        release->upgrades[replicas] = upgrades_make(chart, &release->output, replicas);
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
        output_render(chart, &release->output, installed, "");
        release_install(chart, release, installed);
    }
    /* All first renderings come before the second ones, which may have to wait. */
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_upgrade_to(s, size) && is_rendered(chart)) {
            output_render(chart, &chart->upgrades[size], size, UPGRADE);
        }
    }
    const struct rendering fixed =
        is_earlier ? release->upgrades[installed] : release->installation;
    for (size_t size = 0; size < SIZES && release->installation.manifest != NULL; size++) {
        if (may_upgrade_to(s, size) && !is_made(&release->upgrades[size])) {
            release->upgrades[size] = is_rendered(chart)
                                          ? upgrades_make(chart, &release->output, size)
                                          : upgrades_scale(chart, fixed, size);
        }
    }
}

bool chart_has_unused_upgrade_from(const struct chart *chart)
{
    bool is_used = chart == NULL || chart->options.apps.member.upgrade_from == NULL;
    for (size_t size = 0; size < SIZES && !is_used; size++) {
        is_used = is_made(&chart->earlier[size].installation);
    }
    return !is_used;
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
    return rendered_of(&find_release(chart, release)->installation);
}

struct rendered chart_upgrade(const struct chart *chart, struct release_key release,
                              size_t replicas)
{
    return rendered_of(&find_release(chart, release)->upgrades[replicas]);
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
