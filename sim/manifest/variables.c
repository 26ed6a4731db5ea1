/* Reads the variables of a container, and the values of the downward API. */
#include "base/sort.h"
#include "base/text.h"
#include "reading.h"
#include "secrets/secrets.h"

#define VARIABLE_BYTES_MAX 131072 /* MAX_ARG_STRLEN of Linux */

static int compare_lines(const void *a, const void *b, void *context)
{
    (void)context;
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns the sorted lines KEY="VALUE". */
static const char *format_map(struct reading *r, const struct tree *map)
{
    struct text_list lines = {0};
    TREE_EACH (value, map) {
        struct buf line = {.mem = r->mem};
        buf_printf(&line, "%s=\"", map->keys[value_index]->text);
        for (const char *c = value->text; *c != '\0'; c++) {
            buf_add_str(&line, strchr("\"\\\n", *c) != NULL ? "\\" : "");
            buf_add_u8(&line, *c == '\n' ? 'n' : (uint8_t)*c);
        }
        buf_add_u8(&line, '"');
        text_list_add(&lines, buf_cstr(&line), r->mem);
    }
    sort_stable(lines.items, lines.count, sizeof(*lines.items), compare_lines, NULL, r->mem);
    return text_list_join(lines, "\n", r->mem);
}

/* Returns the value of metadata.MAP or metadata.MAP['KEY']; NULL: the path is neither. */
static const char *metadata_value(struct reading *r, const struct tree *at, const char *path,
                                  const char *name)
{
    const char *prefix = text_printf(r->mem, "metadata.%s", name);
    const struct tree *map = field_map(r, r->pod_metadata, name);
    if (strncmp(path, prefix, strlen(prefix)) != 0) {
        return NULL;
    }
    const char *rest = path + strlen(prefix);
    const size_t len = strlen(rest);
    if (len == 0) {
        reading_omit(r, at, MANIFEST_ON_FAILURE,
                     "%s has only those of the template, and none that Kubernetes adds", path);
        return format_map(r, map);
    }
    if (len < 4 || strncmp(rest, "['", 2) != 0 || strcmp(rest + len - 2, "']") != 0) {
        return NULL;
    }
    const char *key = mem_strdup(r->mem, rest + 2, len - 4);
    if (tree_get(map, key) == NULL) {
        reading_omit(r, at, MANIFEST_ON_FAILURE,
                     "%s is empty, because the template does not set it", path);
    }
    return field_text(r, map, key, "");
}

static struct manifest_variable read_field(struct reading *r, const struct tree *reference)
{
    static const char *const paths[] = {
        [POD_FIELD_NAME] = "metadata.name metadata.labels['statefulset.kubernetes.io/pod-name']",
        [POD_FIELD_ORDINAL] = "metadata.labels['apps.kubernetes.io/pod-index']",
        [POD_FIELD_UID] = "metadata.uid",
        [POD_FIELD_ADDRESS] = "status.podIP status.podIPs",
        [POD_FIELD_NODE_NAME] = "spec.nodeName",
        [POD_FIELD_NODE_ADDRESS] = "status.hostIP status.hostIPs"};
    const char *path = field_required(r, reference, "fieldPath");
    const char *value = NULL;
    for (enum pod_field field = POD_FIELD_NAME; field < COUNT(paths); field++) {
        if (words_include(paths[field], path)) {
            return (struct manifest_variable){.field = field};
        }
    }
    if (strcmp(path, "metadata.namespace") == 0) {
        value = r->manifest->namespace_name;
    } else if (strcmp(path, "spec.serviceAccountName") == 0) {
        value = field_text(r, r->pod_spec, "serviceAccountName",
                           field_text(r, r->pod_spec, "serviceAccount", "default"));
    } else {
        value = metadata_value(r, reference, path, "labels");
        value = value != NULL ? value : metadata_value(r, reference, path, "annotations");
    }
    if (value == NULL) {
        reading_fail(r, reference, "the downward API has no field \"%s\"", path);
    }
    return (struct manifest_variable){.value = value != NULL ? value : ""};
}

static const struct tree *container_named(struct reading *r, const char *name)
{
    for (size_t i = 0; i < COUNT(container_lists); i++) {
        TREE_EACH (t, field_maps(r, r->pod_spec, container_lists[i])) {
            if (strcmp(field_text(r, t, "name", ""), name) == 0) {
                return t;
            }
        }
    }
    return NULL;
}

/* A request defaults to the limit, and a limit to what the node has: here 4 CPUs and 16 GiB. */
static const char *read_resource(struct reading *r, const struct tree *reference,
                                 const struct tree *container)
{
    const char *path = field_required(r, reference, "resource");
    const char *name = field_text(r, reference, "containerName", NULL);
    const bool is_limit = slice_starts_with(slice_str(path), "limits.");
    container = name != NULL ? container_named(r, name) : container;
    if (container == NULL || (!is_limit && !slice_starts_with(slice_str(path), "requests."))) {
        reading_fail(
            r, reference,
            "`resourceFieldRef` needs a container of the pod, and a resource such as limits.cpu");
        return "";
    }
    const char *resource = strchr(path, '.') + 1;
    const struct tree *resources = field_map(r, container, "resources");
    const struct tree *requests = field_map(r, resources, "requests");
    const bool is_requested = !is_limit && tree_get(requests, resource) != NULL;
    uint64_t amount =
        field_quantity(r, is_requested ? requests : field_map(r, resources, "limits"), resource);
    uint64_t divisor = field_quantity(r, reference, "divisor");
    divisor = divisor > 0 ? divisor : 1000;
    if (amount == 0 && is_limit) {
        amount = strcmp(resource, "cpu") == 0 ? 4000 : UINT64_C(16000) << 30;
    }
    return text_printf(r->mem, "%llu", (unsigned long long)((amount + divisor - 1) / divisor));
}

struct manifest_variable variables_downward(struct reading *r, const struct tree *source,
                                            const struct tree *container)
{
    const struct tree *field = field_map(r, source, "fieldRef");
    const struct tree *resource = field_map(r, source, "resourceFieldRef");
    if (field != NULL) {
        return read_field(r, field);
    }
    return (struct manifest_variable){
        .value = resource != NULL ? read_resource(r, resource, container) : ""};
}

static void add(struct reading *r, const struct tree *at, struct manifest_variable v,
                struct manifest_container *c)
{
    const size_t bytes = strlen(v.name) + (v.value != NULL ? strlen(v.value) : 0);
    if (strchr(v.name, '=') != NULL) {
        reading_fail(r, at, "the name of a variable cannot contain `=`");
    } else if (bytes >= VARIABLE_BYTES_MAX) {
        reading_fail(r, at,
                     "Linux starts no program with a variable of more than 128 KiB, such as %s",
                     v.name);
    } else if (reading_has_room(r, at, bytes)) {
        *ARRAY_PUSH(r->mem, c->variables) = v;
        secrets_find_in_setting(slice_str(v.name), slice_str(v.value != NULL ? v.value : ""),
                                SECRETS_ALL);
    }
}

static void read_all_from(struct reading *r, const struct tree *source,
                          struct manifest_container *c)
{
    const struct tree *secret = field_map(r, source, "secretRef");
    const struct tree *reference = secret != NULL ? secret : field_map(r, source, "configMapRef");
    if (reference == NULL) {
        reading_fail(r, source, "an item of `envFrom` needs `configMapRef` or `secretRef`");
        return;
    }
    fields_allow(r, source, "prefix configMapRef secretRef", "");
    const struct object *object =
        object_referred(r, secret != NULL ? "Secret" : "ConfigMap", reference);
    const struct data_entries entries = object_entries(r, object, false);
    const char *prefix = field_text(r, source, "prefix", "");
    for (size_t i = 0; i < entries.count && r->error == NULL; i++) {
        const struct data_entry *entry = &entries.items[i];
        add(r, source,
            (struct manifest_variable){.name = text_printf(r->mem, "%s%s", prefix, entry->key),
                                       .value = (const char *)entry->bytes.ptr,
                                       .is_imported = true},
            c);
    }
}

static void read_variable(struct reading *r, const struct tree *t, const struct tree *container,
                          struct manifest_container *c)
{
    const struct tree *source = field_map(r, t, "valueFrom");
    const struct tree *secret = field_map(r, source, "secretKeyRef");
    const struct tree *reference =
        secret != NULL ? secret : field_map(r, source, "configMapKeyRef");
    struct manifest_variable v = {.value = field_text(r, t, "value", ""),
                                  .expands = source == NULL};
    fields_allow(r, t, "name value valueFrom", "");
    fields_allow(r, source, "fieldRef resourceFieldRef configMapKeyRef secretKeyRef", "");
    if (source != NULL && *v.value != '\0') {
        reading_fail(r, t, "a variable has either `value` or `valueFrom`");
    } else if (reference != NULL) {
        const struct object *object =
            object_referred(r, secret != NULL ? "Secret" : "ConfigMap", reference);
        const struct tree *value =
            object_value(r, object, reference, field_bool(r, reference, "optional", false));
        if (value == NULL) {
            return;
        }
        v.value = value->text;
    } else if (source != NULL) {
        v = variables_downward(r, source, container);
    }
    v.name = field_required(r, t, "name");
    add(r, t, v, c);
}

void variables_read(struct reading *r, const struct tree *t, struct manifest_container *c)
{
    TREE_EACH (source, field_maps(r, t, "envFrom")) {
        read_all_from(r, source, c);
    }
    TREE_EACH (variable, field_maps(r, t, "env")) {
        read_variable(r, variable, t, c);
    }
}
