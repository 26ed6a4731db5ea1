/* Whether the pods of another workload have the means to act on etcd. What their programs do with
 * them is unknown. */
#include <ctype.h>

#include "base/text.h"
#include "reading.h"

/* What the text of a container, a ConfigMap or a Secret has, or what a role allows. */
enum trait {
    EXAMINED = 1,
    HAS_OWN_ADDRESS = 2, /* the name of the StatefulSet or of one of its Services */
    HAS_OTHER_ADDRESS = 4,
    HAS_UNKNOWN_DATA = 8,
    HAS_RIGHTS = 16
};

/* The kubelet passes the address in variables such as NAME_SERVICE_HOST and NAME_PORT. */
static bool has_address(struct reading *r, const char *text, const char *service)
{
    struct buf links = {.mem = r->mem};
    buf_printf(&links, "%s_SERVICE_|%s_PORT", service, service);
    for (size_t i = 0; i < links.len; i++) {
        links.ptr[i] = links.ptr[i] == '-' ? '_' : (uint8_t)toupper(links.ptr[i]);
    }
    const bool is_found = text_has_name(text, service) || text_has_any(text, buf_cstr(&links));
    buf_fini(&links);
    return is_found;
}

static unsigned traits_of_fields(struct reading *r, const struct tree *map, const char *skipped)
{
    struct buf words = {.mem = r->mem};
    TREE_EACH (value, map) {
        if (!words_include(skipped, map->keys[value_index]->text)) {
            buf_add_str(&words, tree_words(value, r->mem));
        }
    }
    const char *text = buf_cstr(&words);
    unsigned traits = EXAMINED;
    if (text_has_name(text, r->manifest->name) || text_has_name(text, r->manifest->service_name)) {
        traits |= HAS_OWN_ADDRESS;
    }
    ARRAY_EACH (o, r->objects) {
        if (strcmp(o->kind, "Service") == 0 && has_address(r, text, o->name)) {
            traits |= o->is_used ? HAS_OWN_ADDRESS : HAS_OTHER_ADDRESS;
        }
    }
    buf_fini(&words);
    return traits;
}

static unsigned traits_of_data(struct reading *r, struct object *o)
{
    if (o == NULL) {
        return HAS_UNKNOWN_DATA;
    }
    if (o->traits == 0) {
        o->traits = traits_of_fields(r, o->tree, "metadata");
    }
    return o->traits;
}

/* Returns the traits of the ConfigMaps and Secrets that a part of a pod's spec refers to. */
static unsigned referred_traits(struct reading *r, const struct tree *t)
{
    unsigned traits = 0;
    TREE_EACH (item, t) {
        const char *key = t->kind == TREE_MAP ? t->keys[item_index]->text : "";
        const bool is_secret = words_include("secret secretRef secretKeyRef", key);
        const struct tree *name =
            tree_get(item, tree_get(item, "name") != NULL ? "name" : "secretName");
        if (name != NULL &&
            (is_secret || words_include("configMap configMapRef configMapKeyRef", key))) {
            traits |=
                traits_of_data(r, object_find(r, is_secret ? "Secret" : "ConfigMap", name->text));
        }
        traits |= referred_traits(r, item);
    }
    return traits;
}

static bool gives_rights(struct reading *r, const struct tree *reference)
{
    struct object *role =
        object_find(r, field_text(r, reference, "kind", ""), field_text(r, reference, "name", ""));
    if (role != NULL && role->traits == 0) {
        role->traits = tree_get(role->tree, "aggregationRule") != NULL ? HAS_RIGHTS : EXAMINED;
        TREE_EACH (rule, tree_get(role->tree, "rules")) {
            if (text_has_any(
                    tree_words(tree_get(rule, "resources"), r->mem),
                    "*|pods "
                    "|pods/"
                    "|statefulsets|services|endpoint|secrets|configmaps|persistentvolume|jobs")) {
                role->traits |= HAS_RIGHTS;
            }
        }
    }
    return role == NULL || (role->traits & HAS_RIGHTS) != 0;
}

/* An account or a role that is not in the manifest may have any rights. */
static bool has_rights(struct reading *r, const struct tree *pod)
{
    const char *account =
        field_text(r, pod, "serviceAccountName", field_text(r, pod, "serviceAccount", "default"));
    ARRAY_EACH (o, r->objects) {
        TREE_EACH (subject, tree_get(o->tree, "subjects")) {
            const char *name = field_text(r, subject, "name", "");
            if ((strcmp(name, account) == 0 || strstr(name, "system:serviceaccount") == name) &&
                gives_rights(r, tree_get(o->tree, "roleRef"))) {
                return true;
            }
        }
    }
    return strcmp(account, "default") != 0 && object_find(r, "ServiceAccount", account) == NULL;
}

/* The claims of a StatefulSet are named TEMPLATE-SET-ORDINAL. */
bool workload_mounts_claim(struct reading *r, const struct object *o)
{
    const char *infix = text_printf(r->mem, "-%s-", r->manifest->name);
    TREE_EACH (volume, field_maps(r, object_pod_spec(o), "volumes")) {
        const char *claim =
            field_text(r, tree_get(volume, "persistentVolumeClaim"), "claimName", "");
        if (strstr(claim, infix) != NULL) {
            return true;
        }
        TREE_EACH (own, tree_get(r->pod_spec, "volumes")) {
            const struct tree *name = tree_get(tree_get(own, "persistentVolumeClaim"), "claimName");
            if ((name != NULL && strcmp(name->text, claim) == 0) ||
                (tree_get(own, "hostPath") != NULL && tree_get(volume, "hostPath") != NULL)) {
                return true;
            }
        }
    }
    return false;
}

/* Kubernetes accepts a schedule such as that for the 31st of February. */
static bool has_no_date(const char *schedule)
{
    static const uint64_t days[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    struct slice rest = text_trim(slice_str(schedule));
    uint64_t day = 0;
    uint64_t month = 0;
    (void)text_word(&rest);
    (void)text_word(&rest);
    return slice_to_u64(text_word(&rest), &day) == 0 &&
           slice_to_u64(text_word(&rest), &month) == 0 && slice_eq_str(text_word(&rest), "*") &&
           month >= 1 && month <= COUNT(days) && day > days[month - 1];
}

static bool has_no_pods(struct reading *r, const struct tree *spec)
{
    return field_bool(r, spec, "suspend", false) ||
           strcmp(field_text(r, spec, "replicas", ""), "0") == 0 ||
           has_no_date(field_text(r, spec, "schedule", ""));
}

const char *workload_reach(struct reading *r, const struct object *o)
{
    const struct tree *pod = object_pod_spec(o);
    if (has_no_pods(r, field_map(r, o->tree, "spec"))) {
        return NULL;
    }
    unsigned traits = referred_traits(r, pod);
    for (size_t i = 0; i < COUNT(container_lists); i++) {
        TREE_EACH (t, field_maps(r, pod, container_lists[i])) {
            traits |= traits_of_fields(r, t, "name image ports volumeMounts envFrom");
        }
    }
    if ((traits & HAS_OWN_ADDRESS) != 0) {
        return "has etcd's address";
    }
    if (workload_mounts_claim(r, o)) {
        return "mounts a volume of etcd";
    }
    if (has_rights(r, pod)) {
        return "may use the Kubernetes API";
    }
    if ((traits & HAS_UNKNOWN_DATA) != 0) {
        return "has settings that are not in the manifest";
    }
    if (words_include("Job CronJob Pod", o->kind) && (traits & HAS_OTHER_ADDRESS) == 0) {
        return "names no Service, so its image may have etcd's address";
    }
    return NULL;
}
