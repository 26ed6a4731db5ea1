/* Finds the container that runs etcd among those of all StatefulSets. */
#include "base/text.h"
#include "render.h"

#define LISTED_MAX 8

/* Counts the signs of an etcd server: its name, and a setting that no client has. */
static int count_signs(struct reading *r, const struct tree *container)
{
    int signs = 0;
    if (strstr(field_text(r, container, "image", ""), "etcd") != NULL ||
        strcmp(field_required(r, container, "name"), "etcd") == 0) {
        signs++;
    }
    if (words_include(tree_words(tree_get(container, "ports"), r->mem), "2380") ||
        text_has_any(tree_words(container, r->mem), "-peer-urls|_PEER_URLS")) {
        signs++;
    }
    return signs;
}

static void report_none(struct reading *r)
{
    ARRAY_EACH (o, r->objects) {
        if (strstr(o->kind, "Etcd") != NULL ||
            strstr(tree_words(object_pod_spec(o), r->mem), "etcd") != NULL) {
            r->current = o;
            reading_fail(r, NULL,
                         "the manifest has no StatefulSet, and the %s %s cannot be simulated; pass "
                         "the command of its etcd with --start-command",
                         o->kind, o->name);
            return;
        }
    }
    const struct pod_commands *given = &r->options->apps.member;
    const bool is_printed = r->is_earlier || given->render != NULL;
    reading_fail(
        r, NULL,
        "%s: there is no StatefulSet among %zu objects; check that the chart's values enable etcd",
        is_printed ? render_option(r) : given->manifests.items[0], r->objects.count);
}

static void select_container(struct reading *r, const char *wanted)
{
    struct text_list best = {0};
    int most = 0;
    for (size_t i = 0; i < r->objects.count; i++) {
        struct object *o = &r->objects.items[i];
        if (strcmp(o->kind, "StatefulSet") != 0) {
            continue;
        }
        r->current = o;
        const struct tree *containers = field_maps(r, object_pod_spec(o), "containers");
        if (containers == NULL) {
            reading_fail(r, NULL, "the StatefulSet %s has no spec.template.spec.containers",
                         o->name);
        }
        TREE_EACH (container, containers) {
            const char *name = field_required(r, container, "name");
            const char *full = text_printf(r->mem, "%s/%s", o->name, name);
            int signs = wanted == NULL ? count_signs(r, container) : 0;
            if (wanted != NULL && (strcmp(wanted, name) == 0 || strcmp(wanted, full) == 0)) {
                signs = 1;
            }
            if (signs > most) {
                best = (struct text_list){0};
                most = signs;
            }
            if (signs == most && best.count < LISTED_MAX) {
                text_list_add(&best, full, r->mem);
                r->set = o;
                r->container = container;
            }
        }
    }
    r->current = r->set;
    if (best.count == 0) {
        report_none(r);
    } else if (wanted != NULL && most == 0 && r->is_earlier) {
        select_container(r, NULL); /* --container has the name of the new release */
    } else if (wanted != NULL && most == 0) {
        r->lacks_container = r->error == NULL;
        reading_fail(r, NULL, "--container %s matches none of %s", wanted,
                     text_list_join(best, ", ", r->mem));
    } else if (best.count > 1 || most == 0) {
        reading_fail(r, r->container,
                     "it is not clear which container runs etcd; pass --container %s",
                     text_list_join(best, " or ", r->mem));
    }
}

void selection_make(struct reading *r)
{
    select_container(r, r->options->apps.member.container);
}
