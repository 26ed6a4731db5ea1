/* The manifests of a release, by its size. */
#include "manifest/manifest.h"
#include "scenario/scenario.h"

struct rendering {
    const struct manifest *manifest;
    const char *why; /* there is none */
};

struct chart {
    struct rendering renderings[SCENARIO_MEMBERS_MAX + 1][2];
};

const struct manifest *chart_manifest(const struct chart *chart, size_t replicas, bool is_upgrade,
                                      const char **why)
{
    const struct rendering *rendering = &chart->renderings[replicas][is_upgrade];
    *why = rendering->why;
    return rendering->manifest;
}
