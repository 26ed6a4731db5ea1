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

int64_t chart_earliest_ns(const struct journal *journal)
{
    const struct chart *chart = journal->options.apps.member.chart;
    int64_t seconds = 0;
    const struct manifest *manifest =
        chart != NULL ? chart_install(chart, release_of_case(journal->s)).manifest : NULL;
    if (manifest == NULL) {
        return 0;
    }
    ARRAY_EACH (volume, manifest->volumes) {
        ARRAY_EACH (file, volume->files) {
            raise_to_validity(&seconds, file->bytes, journal->mem);
        }
    }
    return seconds > 0 && seconds < LAST_SECONDS ? seconds * SEC_NS + MIN_NS : 0;
}
