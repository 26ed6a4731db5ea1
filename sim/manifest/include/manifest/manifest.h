/* What a rendered Kubernetes manifest says about the pods that run etcd.
 *
 * Kubernetes' defaults are filled in, and references to ConfigMaps, Secrets and named ports are
 * resolved. This module knows neither runs nor machines. */
#ifndef MANIFEST_MANIFEST_H
#define MANIFEST_MANIFEST_H

#include "base/array.h"
#include "base/slice.h"
#include "base/text_list.h"

#define MANIFEST_NO_ID UINT32_MAX /* a user or group that is not given */

/* A value of the downward API that differs between pods. */
enum pod_field {
    POD_FIELD_NONE,
    POD_FIELD_NAME,
    POD_FIELD_ORDINAL,
    POD_FIELD_UID,
    POD_FIELD_ADDRESS,
    POD_FIELD_NODE_NAME,
    POD_FIELD_NODE_ADDRESS,
    /* The files of --tls, which stand in for a missing Secret. */
    POD_FIELD_TLS_CA,
    POD_FIELD_TLS_CERTIFICATE,
    POD_FIELD_TLS_KEY
};

struct manifest_variable {
    const char *name;
    const char *value; /* NULL with a field */
    enum pod_field field;
    bool expands;     /* $(NAME) in the value stands for an earlier variable */
    bool is_imported; /* by envFrom */
};

struct manifest_file {
    const char *path; /* within its volume */
    struct slice bytes;
    enum pod_field field; /* in place of the bytes */
    uint32_t mode;
};

enum manifest_volume_kind {
    MANIFEST_CLAIM,     /* outlasts the pod */
    MANIFEST_EMPTY_DIR, /* goes with the pod */
    MANIFEST_MEMORY,    /* likewise, and with a power failure */
    MANIFEST_FILES      /* of ConfigMaps, Secrets or the downward API */
};

struct manifest_volume {
    const char *name;
    enum manifest_volume_kind kind;
    bool is_file_system; /* it is provisioned for a claim, and begins with lost+found */
    ARRAY(struct manifest_file) files;
    bool lacks_source; /* a ConfigMap or Secret that is not optional */
};

struct manifest_mount {
    size_t volume; /* index in manifest.volumes */
    const char *path;
    const char *sub_path; /* NULL: the whole volume */
    bool expands;         /* sub_path is a subPathExpr */
    bool is_read_only;
};

enum handler_kind {
    HANDLER_NONE,
    HANDLER_EXEC,
    HANDLER_HTTP,
    HANDLER_TCP,
    HANDLER_GRPC,
    HANDLER_SLEEP
};

/* What a probe or a lifecycle hook does. */
struct manifest_handler {
    enum handler_kind kind;
    struct text_list command;
    const char *host; /* NULL: the pod's address */
    uint16_t port;
    const char *path; /* of HTTP, with its first slash; or the service of gRPC */
    bool uses_tls;
    struct text_list headers; /* "NAME: VALUE" */
    int64_t sleep_ns;
};

enum pod_probe_kind {
    POD_PROBE_STARTUP,
    POD_PROBE_LIVENESS,
    POD_PROBE_READINESS,
    POD_PROBE_KINDS
};

struct manifest_probe {
    struct manifest_handler handler;
    int64_t initial_delay_ns;
    int64_t period_ns;
    int64_t timeout_ns;
    int64_t grace_ns; /* its own, or else that of the pod */
    uint32_t success_threshold;
    uint32_t failure_threshold;
};

struct manifest_container {
    const char *name;
    const char *image_name; /* NAME of the --image NAME=DIR that it runs in; NULL: none */
    /* The whole command, with the image's entry point. $(NAME) is not expanded yet. */
    struct text_list args;
    const char *directory;                     /* NULL: that of the image */
    ARRAY(struct manifest_variable) variables; /* of envFrom and then env; a later one wins */
    ARRAY(struct manifest_mount) mounts;
    struct text_list
        absent_programs; /* the names of this machine's programs that it must not see */
    uint32_t user;
    uint32_t group;
    bool has_read_only_root;
    uint32_t dropped_capabilities; /* a bit for each, by its number in Linux */
    struct manifest_handler post_start;
    struct manifest_handler pre_stop;
    struct manifest_probe probes[POD_PROBE_KINDS];
};

struct manifest_port {
    const char *name; /* NULL: none */
    uint16_t port;
    uint16_t target; /* of the pod */
};

struct manifest_service {
    const char *name;
    bool is_headless;
    bool publishes_not_ready;
    uint64_t ordinals;           /* a bit for each pod that its selector matches */
    uint64_t installed_ordinals; /* in an upgrade, likewise with the labels of the installed pods */
    ARRAY(struct manifest_port) ports;
};

/* The events of a run on which a part of a manifest can have an effect. */
enum manifest_occasion {
    MANIFEST_ON_INSTALL = 1,
    MANIFEST_ON_UPGRADE = 2, /* also a change of the replicas */
    MANIFEST_ON_DELETION = 4,
    MANIFEST_ON_FAILURE = 8,    /* it can only explain why a run fails */
    MANIFEST_ON_EARLY_EXIT = 16 /* a run fails in which etcd has exited before any pod served */
};

/* A part of the manifest that is not simulated, and could change a result. */
struct manifest_omission {
    const char *text; /* what it is and where it stands, and what the user can do */
    unsigned occasions;
    const char *service; /* it counts only after a connection to this one; NULL: always */
};

struct manifest {
    const char *name; /* of the StatefulSet; its pods are NAME-ORDINAL */
    const char *namespace_name;
    const char *service_name;   /* of the Service that gives the pods their names */
    const char *cluster_domain; /* such as cluster.local */
    uint16_t client_port;       /* of etcd */
    uint16_t peer_port;
    size_t replicas;
    bool is_ordered; /* podManagementPolicy: OrderedReady */
    bool updates_on_delete;
    size_t partition; /* pods below this ordinal are not updated */
    int64_t min_ready_ns;
    bool deletes_scaled_claims;
    uint64_t template_hash; /* a change of it begins a rolling update */
    uint64_t objects_hash;  /* of all objects that the pods use, without their metadata */
    const char *image;      /* the reference of etcd's container */
    bool has_livez;         /* the etcd of that image is known to serve /livez and /readyz */
    int64_t grace_ns;
    uint32_t fs_group;
    bool has_service_links;
    ARRAY(struct manifest_container) init_containers;
    struct manifest_container container; /* that runs etcd */
    ARRAY(struct manifest_volume) volumes;
    ARRAY(struct manifest_service) services;
    ARRAY(struct manifest_omission) omissions;
    /* What a pass would only assume. Each text ends with the option that waives it. */
    ARRAY(const char *) gaps;
    bool has_open_claims;      /* --leave-out says that every user may write to a new claim */
    bool leaves_out_readiness; /* and that no probe has to notice a slow start */
};

/* The manifests of --manifest or --render. */
struct chart;

struct scenario;

/* Selects the installation of a case. */
struct release_key {
    size_t replicas;
    bool is_upgraded; /* the case has the step `upgrade`, so it begins from --upgrade-from */
};

struct rendered {
    const struct manifest *manifest; /* NULL: there is none */
    const char *why;                 /* a sentence, if there is none */
    /* If that is the chart's fault, a word for the fingerprint, such as "refused-selector". */
    const char *flaw;
};

struct release_key release_of_case(const struct scenario *s);
struct rendered chart_install(const struct chart *chart, struct release_key release);
struct rendered chart_upgrade(const struct chart *chart, struct release_key release,
                              size_t replicas);

#endif
