/* Makes the chart of --manifest and --render. All rendering is done before the runs begin. */
#ifndef MANIFEST_CHART_H
#define MANIFEST_CHART_H

#include "manifest/manifest.h"
#include "scenario/target.h"

#define MANIFEST_BYTES_MAX (16 << 20)

struct manifest_source {
    const char *name;
    struct slice text;
};

struct chart_options {
    struct app_commands apps; /* with opened images */
    const struct target *target;
    ARRAY(struct manifest_source) files; /* of --manifest */
    struct slice generated;              /* the values of --generated, if a results file has them */
    bool (*has_flag)(const struct target *target, const char *name);
    void (*warn)(const char *text, void *listener); /* gets each text once; may be NULL */
    void *listener;
};

struct chart_error {
    const char *text;
    const char *option; /* that has caused it */
    size_t index;       /* of that option's value */
};

/* Returns NULL, and sets `error`, if the options give no valid manifest. */
struct chart *chart_open(const struct chart_options *options, struct mem *mem,
                         struct chart_error *error);
/* Returns the size that the chart has by itself, or by --replicas. Sets `refusal` to NULL, or to
 * the error with POD_REPLICAS_USUAL after which a single pod was tried. */
size_t chart_replicas(const struct chart *chart, const char **refusal);
/* Replaces each case with one whose pods have the chart's names and ports. `chart` may be NULL. */
void chart_name_pods(const struct chart *chart, struct scenario **cases);
bool chart_has_named(const struct chart *chart, const struct scenario *s);
/* Renders the manifests that runs of this case can ask for. `chart` may be NULL. */
void chart_prepare(struct chart *chart, const struct scenario *s);
/* True if no case that was prepared begins from --upgrade-from. `chart` may be NULL. */
bool chart_has_unused_upgrade_from(const struct chart *chart);

/* Returns why the step `upgrade` has nothing to apply, as a sentence; NULL: it has. `chart` may be
 * NULL. */
const char *chart_why_no_upgrade(const struct chart *chart);
/* True if a container runs in the --image with this name. */
bool chart_uses_image(const struct chart *chart, struct slice name);
/* Of all manifests so far, without their generated values. */
uint64_t chart_checksum(const struct chart *chart);
/* Appends a line CHECKSUM NAME for each manifest of the case. */
void chart_add_checksums(const struct chart *chart, const struct scenario *s, struct buf *out);
/* Returns the value for --generated; NULL: the chart generates nothing. */
const char *chart_generated_id(const struct chart *chart);
/* Returns what the ID stands for. */
struct slice chart_generated(const struct chart *chart);

/* Returns the manifest for a pod that still has an earlier template of the release, with the
 * ConfigMaps and Secrets of its upgrade to `replicas`. Returns NULL and sets `why` if they do not
 * fit together. */
const struct manifest *chart_outdated_pod(const struct chart *chart, struct release_key release,
                                          size_t replicas, uint64_t template_hash, struct mem *mem,
                                          const char **why);

#endif
