/* Compares the objects of an upgrade with those of the installed release. The immutable fields are
 * those of the API server's Validate...Update functions. */
#include "base/hash.h"
#include "reading.h"

#define CLAIM "PersistentVolumeClaim"

/* Finds the first field in which two trees differ for the API server. */
struct comparison {
    struct reading *r;
    struct buf path;
    const struct tree *now; /* NULL: absent */
    const struct tree *before;
};

static bool is_absent(const struct tree *t)
{
    return t == NULL || (t->kind != TREE_SCALAR && t->count == 0);
}

static bool find_change(struct comparison *c, const struct tree *now, const struct tree *before);

static bool is_same_with_default(struct comparison *c, const struct tree *now,
                                 const struct tree *before, const char *key)
{
    static const struct {
        const char *key;
        const char *usual;
    } defaults[] = {{"volumeMode", "Filesystem"},
                    {"volumeName", ""},
                    {"podManagementPolicy", "OrderedReady"},
                    {"serviceName", ""},
                    {"apiGroup", "rbac.authorization.k8s.io"},
                    {"type", "Opaque"}};
    for (size_t i = 0; i < COUNT(defaults); i++) {
        if (strcmp(key, defaults[i].key) == 0) {
            return strcmp(field_text(c->r, now, key, defaults[i].usual),
                          field_text(c->r, before, key, defaults[i].usual)) == 0;
        }
    }
    const char *path = buf_cstr(&c->path);
    if (strcmp(key, "storage") == 0 && strstr(path, ".spec.resources.") != NULL) {
        return field_quantity(c->r, now, key) == field_quantity(c->r, before, key);
    }
    return strcmp(key, "creationTimestamp") == 0 ||
           (text_ends_with(path, "]") && slice_starts_with(slice_str(path), "spec.volumeClaim") &&
            words_include("apiVersion kind status", key));
}

static bool find_change_of_field(struct comparison *c, const struct tree *now,
                                 const struct tree *before, const char *key)
{
    const size_t len = c->path.len;
    if (is_same_with_default(c, now, before, key)) {
        return false;
    }
    buf_printf(&c->path, "%s%s", len > 0 ? "." : "", key);
    if (find_change(c, tree_get(now, key), tree_get(before, key))) {
        return true;
    }
    c->path.len = len;
    return false;
}

static bool find_change_in_map(struct comparison *c, const struct tree *now,
                               const struct tree *before)
{
    for (size_t i = 0; now != NULL && i < now->count; i++) {
        if (find_change_of_field(c, now, before, now->keys[i]->text)) {
            return true;
        }
    }
    for (size_t i = 0; before != NULL && i < before->count; i++) {
        const char *key = before->keys[i]->text;
        if (tree_get(now, key) == NULL && find_change_of_field(c, now, before, key)) {
            return true;
        }
    }
    return false;
}

static bool find_change(struct comparison *c, const struct tree *now, const struct tree *before)
{
    c->now = now = is_absent(now) ? NULL : now;
    c->before = before = is_absent(before) ? NULL : before;
    if ((now == NULL || now->kind == TREE_MAP) && (before == NULL || before->kind == TREE_MAP)) {
        return find_change_in_map(c, now, before);
    }
    if (now == NULL || before == NULL || now->kind != before->kind || now->count != before->count) {
        return true;
    }
    for (size_t i = 0; i < now->count; i++) {
        const size_t len = c->path.len;
        buf_printf(&c->path, "[%zu]", i);
        if (find_change(c, now->items[i], before->items[i])) {
            return true;
        }
        c->path.len = len;
    }
    return now->kind == TREE_SCALAR && strcmp(now->text, before->text) != 0;
}

static const char *words_of(const struct tree *t, struct mem *mem)
{
    if (t == NULL) {
        return "no value";
    }
    return t->kind == TREE_SCALAR
               ? text_printf(mem, "\"%s\"", t->text)
               : text_printf(mem, "%zu %s", t->count, t->count == 1 ? "item" : "items");
}

/* `change` completes "the upgrade changes it". */
static void refuse(struct reading *r, const struct tree *at, const char *field, const char *path,
                   const char *change)
{
    reading_flaw(r, text_printf(r->mem, "refused-%s", field));
    reading_fail(r, at,
                 "`%s` of the %s %s is immutable, but the upgrade changes it%s, which Kubernetes "
                 "refuses; keep the installed value",
                 path, r->current->kind, r->current->name, change);
}

/* Returns what may keep Kubernetes from refusing this change of a Job; NULL: nothing. */
static const char *doubt_about_job(const struct comparison *c, const struct object *installed,
                                   const char *path)
{
    if (!is_absent(tree_get(tree_get(installed->tree, "spec"), "ttlSecondsAfterFinished"))) {
        return "its ttlSecondsAfterFinished have passed";
    }
    if (strchr(installed->name, '1') != NULL) {
        return "the 1 in its name is `.Release.Revision`";
    }
    const bool may_be_equal =
        c->now == NULL || c->before == NULL || strstr(path, ".resources.") != NULL;
    return may_be_equal ? "that is only a default or another spelling" : NULL;
}

static void keep_field(struct reading *r, const struct object *installed, const char *parent,
                       const char *key)
{
    const struct object *o = r->current;
    const struct tree *now = *parent != '\0' ? tree_get(o->tree, parent) : o->tree;
    const struct tree *before =
        *parent != '\0' ? tree_get(installed->tree, parent) : installed->tree;
    struct comparison c = {.r = r, .path.mem = r->mem};
    buf_add_str(&c.path, parent);
    if (!find_change_of_field(&c, now, before, key)) {
        return;
    }
    const char *path = buf_cstr(&c.path);
    const char *doubt = strcmp(o->kind, "Job") == 0 ? doubt_about_job(&c, installed, path) : NULL;
    const struct tree *at = c.now != NULL ? c.now : now;
    if (doubt == NULL) {
        refuse(r, at, key, path,
               text_printf(r->mem, " from %s to %s", words_of(c.before, r->mem),
                           words_of(c.now, r->mem)));
    } else {
        reading_omit(r, at, MANIFEST_ON_UPGRADE,
                     "Kubernetes refuses the change of `%s` of the Job %s, unless %s; if so, pass "
                     "--leave-out Job/%s",
                     path, o->name, doubt, o->name);
    }
}

static uint64_t hash_data(struct reading *r, const struct object *o)
{
    const struct data_entries entries = object_entries(r, o, true);
    uint64_t sum = 0;
    ARRAY_EACH (entry, entries) {
        sum +=
            hash64(entry->bytes.ptr, entry->bytes.len, hash64(entry->key, strlen(entry->key), 0));
    }
    return sum;
}

/* Generated values are known only in the objects that the pods use. */
static void keep_data(struct reading *r, const struct object *installed)
{
    const struct object *o = r->current;
    if (!field_bool(r, installed->tree, "immutable", false)) {
        return;
    }
    if (!field_bool(r, o->tree, "immutable", false)) {
        refuse(r, tree_get(o->tree, "immutable"), "immutable", "immutable", " from true to false");
    }
    if (hash_data(r, o) == hash_data(r, installed)) {
        return;
    }
    if (o->is_used) {
        refuse(r, tree_get(o->tree, "immutable"), "data", "data", "");
    } else {
        reading_omit(r, NULL, MANIFEST_ON_UPGRADE,
                     "Kubernetes refuses the other `data` of the immutable %s %s, unless `lookup` "
                     "keeps them; if it does, pass --leave-out %s/%s",
                     o->kind, o->name, o->kind, o->name);
    }
}

static struct manifest_service *find_service(const struct manifest *m, const char *name)
{
    for (size_t i = 0; i < m->services.count; i++) {
        if (strcmp(m->services.items[i].name, name) == 0) {
            return &m->services.items[i];
        }
    }
    return NULL;
}

/* An upgrade that names no cluster IP leaves the Service as it is, also if that is headless. */
static void keep_cluster_ip(struct reading *r, const struct object *installed)
{
    const struct tree *now = tree_get(r->current->tree, "spec");
    const struct tree *before = tree_get(installed->tree, "spec");
    const char *type = field_text(r, now, "type", "ClusterIP");
    const char *address = field_text(r, now, "clusterIP", NULL);
    const bool is_headless = service_is_headless(r, now);
    const bool was_headless = service_is_headless(r, before);
    struct manifest_service *service = find_service(r->manifest, r->current->name);
    if (strcmp(type, "ExternalName") == 0 ||
        strcmp(field_text(r, before, "type", ""), "ExternalName") == 0 ||
        (is_headless && was_headless)) {
        return;
    }
    if (is_headless || (was_headless && (address != NULL || strcmp(type, "ClusterIP") != 0))) {
        refuse(r, now, "clusterIP", "spec.clusterIP",
               is_headless ? " from an address to \"None\"" : " from \"None\" to an address");
    } else if (was_headless && service != NULL) {
        service->is_headless = true;
        reading_warn(r, "the Service %s stays headless in the upgrade, unlike in an installation",
                     service->name);
    } else if (address != NULL && field_text(r, before, "clusterIP", NULL) != NULL) {
        keep_field(r, installed, "spec", "clusterIP");
    } else if (address != NULL && !reading_leaves_out(r, "Field", "clusterIP")) {
        reading_omit(r, now, MANIFEST_ON_UPGRADE,
                     "Kubernetes refuses the immutable `spec.clusterIP` unless the Service %s has "
                     "got %s; if it has, pass --leave-out Field/clusterIP",
                     r->current->name, address);
    }
}

static void keep_history_limit(struct reading *r, const struct object *installed)
{
    static const char key[] = "revisionHistoryLimit";
    const struct tree *now = tree_get(r->current->tree, "spec");
    if (field_integer(r, now, key, INT32_MAX, 10) !=
            field_integer(r, tree_get(installed->tree, "spec"), key, INT32_MAX, 10) &&
        !reading_leaves_out(r, "Field", key)) {
        reading_omit(r, tree_get(now, key), MANIFEST_ON_UPGRADE,
                     "only recent versions of Kubernetes let an upgrade change `spec.%s`; if yours "
                     "does, pass --leave-out Field/%s",
                     key, key);
    }
}

/* Kubernetes fills in these fields of a claim, so a first value may be the one that it has. */
static void keep_claim_field(struct reading *r, const struct object *installed, const char *key)
{
    const struct object *o = r->current;
    const struct tree *now = tree_get(tree_get(o->tree, "spec"), key);
    const struct tree *before = tree_get(tree_get(installed->tree, "spec"), key);
    const bool was_unset =
        is_absent(before) || (strcmp(key, "volumeName") == 0 && before->len == 0);
    if (!was_unset || is_absent(now) || (before != NULL && tree_hash(now) == tree_hash(before))) {
        keep_field(r, installed, "spec", key);
    } else if (!reading_leaves_out(r, "Field", key)) {
        reading_omit(r, now, MANIFEST_ON_UPGRADE,
                     "Kubernetes refuses the immutable `spec.%s` unless the claim %s has got that "
                     "value by itself; if it has, pass --leave-out Field/%s",
                     key, o->name, key);
    }
}

static const struct tree *requests_of(const struct object *claim)
{
    return tree_get(tree_get(tree_get(claim->tree, "spec"), "resources"), "requests");
}

static void keep_claim(struct reading *r, const struct object *installed)
{
    static const char *const filled_in[] = {"storageClassName", "volumeName", "dataSource",
                                            "dataSourceRef"};
    for (size_t i = 0; i < COUNT(filled_in); i++) {
        keep_claim_field(r, installed, filled_in[i]);
    }
    const struct tree *now = requests_of(r->current);
    const struct tree *before = requests_of(installed);
    const uint64_t size = field_quantity(r, now, "storage");
    const uint64_t former = field_quantity(r, before, "storage");
    if (size < former) {
        reading_flaw(r, "refused-storage");
        reading_fail(r, now,
                     "the upgrade lowers `spec.resources.requests.storage` of the claim %s from "
                     "%s to %s, which Kubernetes refuses; keep the installed value",
                     installed->name, words_of(tree_get(before, "storage"), r->mem),
                     words_of(tree_get(now, "storage"), r->mem));
    } else if (size > former) {
        reading_warn(r,
                     "the upgrade enlarges the claim %s, which Kubernetes refuses unless its "
                     "storage class has allowVolumeExpansion",
                     installed->name);
    }
}

static void check_update(struct reading *r, const struct object *installed)
{
    static const struct {
        const char *kinds;
        const char *parent;
        const char *key;
    } immutable[] = {{"StatefulSet Deployment DaemonSet " CLAIM, "spec", "selector"},
                     {CLAIM, "spec", "accessModes"},
                     {CLAIM, "spec", "volumeMode"},
                     {"StatefulSet", "spec", "serviceName"},
                     {"StatefulSet", "spec", "volumeClaimTemplates"},
                     {"StatefulSet", "spec", "podManagementPolicy"},
                     {"Job", "spec", "template"},
                     {"RoleBinding ClusterRoleBinding", "", "roleRef"},
                     {"Secret", "", "type"}};
    const char *kind = r->current->kind;
    for (size_t i = 0; i < COUNT(immutable); i++) {
        if (words_include(immutable[i].kinds, kind)) {
            keep_field(r, installed, immutable[i].parent, immutable[i].key);
        }
    }
    if (words_include("ConfigMap Secret", kind)) {
        keep_data(r, installed);
    } else if (strcmp(kind, "Service") == 0) {
        keep_cluster_ip(r, installed);
    } else if (strcmp(kind, "StatefulSet") == 0) {
        keep_history_limit(r, installed);
    } else if (strcmp(kind, CLAIM) == 0) {
        keep_claim(r, installed);
    }
}

/* Helm deletes the objects that a release no longer has, and claims are named after their pods. */
static void keep_stateful_set(struct reading *r, const struct reading *installed)
{
    const struct manifest *now = r->manifest;
    const struct manifest *before = installed->manifest;
    r->current = r->set;
    if (strcmp(now->name, before->name) == 0 || object_is_kept(installed->set) ||
        object_find(r, "StatefulSet", before->name) != NULL) {
        return; /* two StatefulSets are not simulated, which the names of the pods then show */
    }
    reading_flaw(r, "renamed");
    reading_fail(r, tree_get(tree_get(r->set->tree, "metadata"), "name"),
                 "the upgrade deletes the StatefulSet %s with all its pods at once, and the pods "
                 "of %s get neither their claims nor their members; keep `metadata.name`",
                 before->name, now->name);
}

/* Returns what a volume that is no claim template keeps its files in; NULL: it keeps none. */
static const char *store_of(struct reading *r, const struct tree *volume)
{
    return field_text(r, field_map(r, volume, "persistentVolumeClaim"), "claimName",
                      field_text(r, field_map(r, volume, "hostPath"), "path", NULL));
}

/* The simulator knows such a volume by its name in the pod. */
static void keep_stores(struct reading *r, const struct reading *installed)
{
    TREE_EACH (now, tree_get(r->pod_spec, "volumes")) {
        const char *store = store_of(r, now);
        TREE_EACH (before, tree_get(installed->pod_spec, "volumes")) {
            const char *former = store_of(r, before);
            const char *name = field_text(r, now, "name", "");
            const bool has_same_name = strcmp(name, field_text(r, before, "name", "")) == 0;
            if (former != NULL && has_same_name != (store != NULL && strcmp(store, former) == 0)) {
                reading_omit(r, now, MANIFEST_ON_UPGRADE,
                             "the upgrade gives the volume %s another name, claim or path, which "
                             "is not simulated; test it with volumeClaimTemplates",
                             name);
            }
        }
    }
}

/* Helm deletes a claim that only the installed release has. Kubernetes then removes it as soon as
 * no pod uses it. */
static void keep_used_claim(struct reading *r, const struct reading *installed, const char *name,
                            const struct tree *use)
{
    const struct object *before = object_find(installed, CLAIM, name);
    const struct object *now = object_find(r, CLAIM, name);
    if (before != NULL && !object_is_kept(before) && (now == NULL || hook_events(now) != NULL)) {
        reading_flaw(r, "deleted-claim");
        reading_fail(r, use,
                     "Helm deletes the claim %s, because the new release no longer has it, so its "
                     "data goes with the pod that uses it; keep it in the chart, or first release "
                     "it with the annotation `helm.sh/resource-policy: keep`",
                     name);
    }
}

static void keep_used_claims(struct reading *r, const struct reading *installed)
{
    TREE_EACH (volume, tree_get(r->pod_spec, "volumes")) {
        const struct tree *claim = field_map(r, volume, "persistentVolumeClaim");
        keep_used_claim(r, installed, field_text(r, claim, "claimName", ""), volume);
    }
    TREE_EACH (claim, tree_get(tree_get(r->set->tree, "spec"), "volumeClaimTemplates")) {
        const char *name = field_text(r, tree_get(claim, "metadata"), "name", "");
        for (size_t i = 0; i < MIN(r->manifest->replicas, installed->manifest->replicas); i++) {
            keep_used_claim(r, installed, text_printf(r->mem, "%s-%s-%zu", name, r->set->name, i),
                            claim);
        }
    }
}

/* A Service selects a pod by the labels that it was created with. */
static void select_installed_pods(struct reading *r, const struct reading *installed)
{
    struct reading former = *installed;
    former.warnings = (struct text_list){0};
    for (size_t i = 0; i < r->manifest->services.count; i++) {
        struct manifest_service *service = &r->manifest->services.items[i];
        const struct tree *spec = tree_get(object_find(r, "Service", service->name)->tree, "spec");
        service->installed_ordinals = labels_match(&former, tree_get(spec, "selector"));
    }
}

void changes_check(struct reading *r, const struct reading *installed)
{
    keep_stateful_set(r, installed);
    keep_stores(r, installed);
    keep_used_claims(r, installed);
    images_check_upgrade(r, installed);
    select_installed_pods(r, installed);
    /* Helm replaces a hook, and does not update it. */
    ARRAY_EACH (o, r->objects) {
        const struct object *before = object_find(installed, o->kind, o->name);
        if (before != NULL && hook_events(o) == NULL && object_is_in_namespace(installed, o)) {
            r->current = o;
            check_update(r, before);
        }
    }
}
