/* When Helm creates and deletes the objects that are its hooks. */
#include "reading.h"

static const char *annotation(const struct object *o, const char *key)
{
    const struct tree *t = tree_get(tree_get(tree_get(o->tree, "metadata"), "annotations"), key);
    return t != NULL && t->len > 0 ? t->text : NULL;
}

const char *hook_events(const struct object *o)
{
    return annotation(o, "helm.sh/hook");
}

bool hook_runs_at(const struct object *o, const char *events)
{
    return hook_events(o) != NULL && text_has_any(hook_events(o), events);
}

bool hook_leaves_object(const struct object *o, bool is_upgrade)
{
    const char *policy = annotation(o, "helm.sh/hook-delete-policy");
    const bool has_run = hook_runs_at(o, "pre-install|post-install") ||
                         (is_upgrade && hook_runs_at(o, "pre-upgrade|post-upgrade"));
    return hook_events(o) == NULL ||
           (has_run && (policy == NULL || !text_has_name(policy, "hook-succeeded")));
}

bool hook_is_only_installed(const struct object *o)
{
    return hook_events(o) != NULL && !hook_runs_at(o, "pre-upgrade|post-upgrade");
}

bool object_is_kept(const struct object *o)
{
    const char *policy = annotation(o, "helm.sh/resource-policy");
    return hook_events(o) != NULL || (policy != NULL && strcmp(policy, "keep") == 0);
}
