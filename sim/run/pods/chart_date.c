#include "pods/chart_date.h"

#include "base/duration.h"
#include "base/each.h"
#include "base/macros.h"
#include "base/text.h"
#include "certificates/verification.h"
#include "manifest/manifest.h"

#define LAST_SECONDS INT64_C(4102444800) /* the year 2100 */

static void raise_to_validity(int64_t *seconds, struct slice text, struct mem *mem)
{
    if (text.len > 0 && text_find(text, "BEGIN CERTIFICATE") >= 0) {
        struct certificate_file *file = certificate_file_new(text, mem);
        *seconds = MAX(*seconds, certificate_valid_since(file));
        certificate_file_free(file);
    }
}

static void raise_to_manifest(int64_t *seconds, const struct manifest *manifest, struct mem *mem)
{
    if (manifest == NULL) {
        return;
    }
    ARRAY_EACH (volume, manifest->volumes) {
        ARRAY_EACH (file, volume->files) {
            raise_to_validity(seconds, file->bytes, mem);
        }
    }
}

int64_t chart_earliest_ns(const struct journal *journal)
{
    const struct chart *chart = journal->options.apps.member.chart;
    const struct release_key release = release_of_case(journal->s);
    int64_t seconds = 0;
    if (chart == NULL) {
        return 0;
    }
    raise_to_manifest(&seconds, chart_install(chart, release).manifest, journal->mem);
    if (release.is_upgraded) {
        raise_to_manifest(&seconds, chart_upgrade(chart, release, release.replicas).manifest,
                          journal->mem);
    }
    return seconds > 0 && seconds < LAST_SECONDS ? seconds * SEC_NS + MIN_NS : 0;
}
