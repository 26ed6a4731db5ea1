/* Notes the parts of a chart that a run depends on, and that are not simulated. */
#include "base/each.h"
#include "impl.h"

void pods_omit(struct pods *pods, const char *text)
{
    ARRAY_EACH (omission, pods->omissions) {
        if (strcmp(omission->text, text) == 0) {
            return;
        }
    }
    *PUSH(pods->t, pods->omissions) = (struct pod_omission){text, journal_now(pods->t->journal)};
}

void pods_meet(struct pods *pods, enum manifest_occasion occasion)
{
    ARRAY_EACH (omission, pods->manifest->omissions) {
        if ((omission->occasions & occasion) != 0) {
            pods_omit(pods, omission->text);
        }
    }
}
