/* Reads a manifest that is put together from parts in YAML's flow style. */
#ifndef TESTS_MANIFEST_READ_H
#define TESTS_MANIFEST_READ_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/each.h"
#include "base/macros.h"
#include "manifest/chart.h"
#include "manifest/warnings.h"

#define ALWAYS (MANIFEST_ON_INSTALL | MANIFEST_ON_UPGRADE)
#define OBJECT(kind, name, fields) \
    "--- {apiVersion: v1, kind: " kind ", metadata: {name: " name "}, " fields "}\n"
#define PODS(container) "spec: {template: {spec: {containers: [{" container "}]}}}"
#define MOUNT           "volumeMounts: [{name: v, mountPath: /v}]"
#define FRONT(fields)   OBJECT("Service", "front", "spec: {selector: {app: db}, " fields "}")
#define CLAIM(size, fields)                                                              \
    "volumeClaimTemplates: [{metadata: {name: v}, spec: {accessModes: [ReadWriteOnce], " \
    "resources: {requests: {storage: " size "}}, " fields "}}]"

/* Fields are added to the usual ones, and replace those with their keys. */
struct parts {
    const char *container;
    const char *pod;
    const char *set;
    const char *objects;
    const char *left_out;
    const char *chosen;
    const char *namespace_name;
    bool has_tls;
    const struct app_image *image;
    const char **warnings; /* gets them, one on each line; may be NULL */
};

static inline int make_pool(void **state)
{
    *state = mem_pool_new(UINT64_C(1) << 30, -1);
    return 0;
}

static inline int free_pool(void **state)
{
    mem_pool_free(*state);
    return 0;
}

static inline bool has_flag(const struct target *target, const char *name)
{
    (void)target;
    return strcmp(name, "feature-gates") != 0;
}

static inline const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static inline const struct manifest *try_parts(void **state, struct parts parts, const char **why)
{
    const struct target target = {
        .tls = parts.has_tls, .name = "sim:etcd", .version = "etcd 3.4.23"};
    struct buf text = {.mem = mem_pool_mem(*state)};
    struct chart_options options = {.target = &target, .has_flag = has_flag};
    buf_printf(&text,
               "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {"
               "selector: {matchLabels: {app: db}}, replicas: 3, serviceName: peers,\n"
               " template: {metadata: {labels: {app: db}}, spec: {containers: [\n"
               " &c {name: etcd, image: etcd, %s}],\n %s}},\n %s}}\n%s%s",
               or_empty(parts.container), or_empty(parts.pod), or_empty(parts.set),
               OBJECT("Service", "peers", "spec: {clusterIP: None, selector: {app: db}}"),
               or_empty(parts.objects));
    *ARRAY_PUSH(text.mem, options.files) = (struct manifest_source){"m", buf_slice(&text)};
    text_list_add(&options.apps.member.manifests, "m", text.mem);
    options.apps.member.container = parts.chosen;
    options.apps.member.namespace_name = parts.namespace_name;
    if (parts.left_out != NULL) {
        text_list_add(&options.apps.member.left_out, parts.left_out, text.mem);
    }
    if (parts.image != NULL) {
        options.apps.images[options.apps.image_count++] = *parts.image;
    }
    struct chart_error error = {.text = *why};
    const struct chart *chart = chart_open(&options, text.mem, &error);
    *why = error.text;
    if (parts.warnings != NULL) {
        *parts.warnings = text_list_join(chart_warnings(chart), "\n", text.mem);
    }
    if (chart == NULL) {
        return NULL;
    }
    const struct rendered installed = chart_install(chart, (struct release_key){.replicas = 3});
    *why = installed.why;
    return installed.manifest;
}

static inline const struct manifest *read_parts(void **state, struct parts parts)
{
    const char *why = NULL;
    const struct manifest *manifest = try_parts(state, parts, &why);
    assert_string_equal(or_empty(why), "");
    return manifest;
}

#endif
