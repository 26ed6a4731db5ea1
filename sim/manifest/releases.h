/* The manifests of a chart, by the size at which it was installed and its present size. */
#ifndef MANIFEST_RELEASES_H
#define MANIFEST_RELEASES_H

#include "generated.h"
#include "scenario/pod_naming.h"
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

static inline bool is_rendered(const struct chart *chart)
{
    return chart->options.apps.member.render != NULL;
}

static inline bool begins_earlier(const struct chart *chart, struct release_key key)
{
    return key.is_upgraded && chart->options.apps.member.upgrade_from != NULL;
}

static inline const struct release *find_release(const struct chart *chart, struct release_key key)
{
    return begins_earlier(chart, key) ? &chart->earlier[key.replicas]
                                      : &chart->releases[key.replicas];
}

/* renderings.c */
/* Passes each text on once. It may be NULL. */
void chart_warn(struct chart *chart, const char *text);
struct reading *renderings_read(struct chart *chart, size_t replicas, const char *upgrade);
struct pod_naming pod_naming_of(const struct manifest *m, struct mem *mem);
/* Passes the reading's warnings on, if it has a manifest for so many of the chart's pods. */
struct rendering rendering_of(struct chart *chart, struct reading *r, size_t replicas,
                              struct generated_values generated);
/* These two do nothing if the output has been rendered. */
void output_render(struct chart *chart, struct output *output, size_t replicas,
                   const char *upgrade);
void output_render_earlier(struct chart *chart, size_t replicas);
/* A second rendering shows what the chart generates. The ID of the values is in the options of
 * runs, so it cannot begin to exist after the chart is opened. */
void output_repeat(struct chart *chart, struct output *output);
void release_install(struct chart *chart, struct release *release, size_t replicas);

/* upgrades.c */
/* Changes the size of a fixed manifest. */
struct rendering upgrades_scale(struct chart *chart, struct rendering fixed, size_t replicas);
struct rendering upgrades_make(struct chart *chart, const struct output *installed,
                               size_t replicas);

#endif
