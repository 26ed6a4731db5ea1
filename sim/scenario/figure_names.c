/* The table of figures, and the names of groups of clients. */
#include "scenario/scenario.h"

const struct figure_type figure_types[FIGURE_KIND_COUNT] = {
#define X(NAME, name, unit, scopes, worse) {name, unit, scopes, worse},
    FIGURE_KINDS(X)
#undef X
};

static const char *const probe_names[] = {"probe-put", "probe-get", "probe-get-serializable"};
#define PROBES (sizeof(probe_names) / sizeof(probe_names[0]))

size_t scenario_group_count(const struct scenario *s)
{
    return s->load_count + PROBES + s->app_count;
}

const struct app_spec *scenario_group_app(const struct scenario *s, size_t group)
{
    size_t first = s->load_count + PROBES;
    return group >= first && group - first < s->app_count ? &s->apps[group - first] : NULL;
}

const char *scenario_group_name(const struct scenario *s, size_t group)
{
    if (group == GROUP_CLUSTER) {
        return "";
    }
    if (scenario_group_app(s, group) != NULL) {
        return scenario_group_app(s, group)->name;
    }
    return group < s->load_count ? s->loads[group].name : probe_names[group - s->load_count];
}
