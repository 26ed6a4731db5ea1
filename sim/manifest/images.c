/* Decides in which image a container runs, and whether this machine's programs can stand in for an
 * image that is not given. */
#include "base/text.h"
#include "reading.h"

/* Asking etcd for a flag takes a start of it. All versions have these. */
#define COMMON_FLAGS \
    "--name|-dir|-peer-urls|-client-urls|--initial-cluster|cert-auth|trusted-ca-file"
#define TRIED_FLAGS_MAX 100
/* These match the path of a reference, between the marks ^/ and $. */
#define KUBERNETES_IMAGES                                                              \
    "k8s.io/etcd$|k8s.gcr.io/etcd$|/google_containers/etcd$|/google-containers/etcd$|" \
    "/etcd-amd64$|/etcd-arm64$"
#define RELEASE_IMAGES "/coreos/etcd$|/etcd-development/etcd$|coreos-etcd$"
#define SYSTEM_IMAGES  "/busybox$|/alpine$|/debian$|/ubuntu$|/minideb$"

/* Programs that scripts often call, and that these images are known to lack. */
#define NOT_IN_BASE    "curl jq python python3 dig host socat kubectl"
#define NOT_IN_BUSYBOX NOT_IN_BASE " perl openssl"
#define NOT_IN_DEBIAN  NOT_IN_BASE " wget nc nslookup"

enum image_kind {
    IMAGE_OTHER,
    IMAGE_RELEASE, /* of the etcd project: its CMD is etcd, and it has no ENTRYPOINT */
    IMAGE_ETCD,    /* another with only etcd's binaries and common tools */
    IMAGE_TOOLS    /* a shell and common tools */
};

struct image {
    const char *reference; /* without its digest */
    enum image_kind kind;
    enum image_shell shell;
    bool is_shell_assumed;         /* nothing is known of its tag, so it may have none */
    const char *lacks;             /* programs, separated by blanks */
    bool is_plain;                 /* it is known to have no ENTRYPOINT */
    bool loses_entry_point;        /* it is left out, and may have one */
    bool has_root;                 /* it is known to run as root */
    unsigned long version;         /* of etcd 3, by its tag; 0: unknown */
    const struct app_image *given; /* NULL: none */
};

static const char *last_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

static enum image_shell shell_of(const char *path, const char *tag, enum image_kind kind)
{
    if (text_has_any(path, KUBERNETES_IMAGES "|" RELEASE_IMAGES)) {
        return etcd_image_shell(tag, kind == IMAGE_RELEASE);
    }
    if (text_has_any(path, "/busybox$|/alpine$")) {
        return SHELL_BUSYBOX;
    }
    return text_has_any(path, "/bash$") ? SHELL_BUSYBOX_AND_BASH : SHELL_OF_MACHINE;
}

/* A release beyond the checked ones is not taken to have a shell, because those before it have
 * none. Any other unknown tag is taken to have the shell of the earlier images. */
static void assume_shell(struct image *image)
{
    if (image->shell == SHELL_UNKNOWN && (image->kind != IMAGE_RELEASE || image->version == 0)) {
        image->is_shell_assumed = true;
        image->shell = image->version != 0 ? SHELL_BASH_AS_SH : SHELL_OF_MACHINE;
    }
}

static const char *lacks_of(const char *path, const struct image *image)
{
    if (image->shell == SHELL_LEFT_OUT) {
        return "";
    }
    if (text_has_any(path, "/busybox$")) {
        return NOT_IN_BUSYBOX " getent etcdctl etcdutl";
    }
    if (text_has_any(path, "/alpine$|/bash$")) {
        return NOT_IN_BUSYBOX " etcdctl etcdutl";
    }
    if (text_has_any(path, SYSTEM_IMAGES)) {
        return NOT_IN_DEBIAN " etcdctl etcdutl";
    }
    if (!text_has_any(path, KUBERNETES_IMAGES "|" RELEASE_IMAGES)) {
        return "";
    }
    if (image->shell == SHELL_BUSYBOX) {
        return NOT_IN_BUSYBOX;
    }
    return image->version != 0 ? NOT_IN_DEBIAN : NOT_IN_BASE;
}

static struct image image_of(struct reading *r, const struct tree *t)
{
    const struct app_commands *apps = &r->options->apps;
    const char *full = field_required(r, t, "image");
    struct image image = {.reference = mem_strdup(r->mem, full, strcspn(full, "@"))};
    const char *container = field_required(r, t, "name");
    const char *name = last_name(image.reference);
    const char *end = name + strcspn(name, ":");
    const char *no_tag = strchr(full, '@') != NULL ? "" : "latest";
    const char *tag = *end == ':' ? end + 1 : no_tag;
    /* The marks at its ends let a mirror's prefix match. */
    const char *path =
        text_printf(r->mem, "^/%.*s$", (int)(end - image.reference), image.reference);
    if (reading_leaves_out(r, "Image", container) || strcmp(path, "^/etcd$") == 0) {
        image.kind = IMAGE_ETCD;
        image.loses_entry_point =
            !text_has_any(path, "^/etcd$|" KUBERNETES_IMAGES "|" RELEASE_IMAGES "|" SYSTEM_IMAGES);
    } else if (text_has_any(path, KUBERNETES_IMAGES "|" RELEASE_IMAGES)) {
        const bool is_release = text_has_any(path, RELEASE_IMAGES) || etcd_image_is_copy(tag);
        image.kind = is_release ? IMAGE_RELEASE : IMAGE_ETCD;
        image.is_plain = strcmp(tag, "v3.0.2") != 0; /* the only release with an ENTRYPOINT */
        image.has_root = true;
    } else if (text_has_any(path, SYSTEM_IMAGES "|/bash$|/os-shell$|/bitnami-shell$")) {
        image.kind = IMAGE_TOOLS;
        image.is_plain = !text_has_any(path, "/bash$");
        image.has_root = text_has_any(path, SYSTEM_IMAGES "|/bash$");
    }
    image.version = strstr(name, "etcd") != NULL ? etcd_version_of(tag) : 0;
    image.shell = reading_leaves_out(r, "Image", container) ? SHELL_LEFT_OUT
                                                            : shell_of(path, tag, image.kind);
    assume_shell(&image);
    image.lacks = lacks_of(path, &image);
    image.given = app_commands_image(apps, slice_str(container));
    if (image.given == NULL && strcmp(full, field_required(r, r->container, "image")) == 0) {
        image.given = t == r->container ? app_commands_image(apps, slice_str(POD_IMAGE_NAME))
                                        : image_of(r, r->container).given;
    }
    return image;
}

/* A bundle has ENTRYPOINT and CMD in one list, but `args` replace only CMD. */
static void add_command_of_bundle(struct reading *r, const struct tree *t, const char *const *words,
                                  struct text_list args, struct manifest_container *c)
{
    const bool is_entry_point = words[1] == NULL && args.count > 0 && *args.items[0] == '-';
    if (args.count > 0 && !is_entry_point && strstr(last_name(words[0]), "entrypoint") == NULL) {
        reading_omit(r, tree_get(t, "args"), ALWAYS,
                     "`args` follow the image's ENTRYPOINT, which a bundle does not tell from its "
                     "CMD; set `command` of the container %s",
                     c->name);
    }
    for (size_t i = 0; words[i] != NULL && (i == 0 || args.count == 0); i++) {
        text_list_add(&c->args, words[i], r->mem);
    }
}

/* Adds what precedes `args` in a container without `command`. */
static void add_entry_point(struct reading *r, const struct tree *t, const struct image *image,
                            struct text_list args, struct manifest_container *c)
{
    if (image->kind != IMAGE_OTHER && args.count > 0 && *args.items[0] != '-') {
        return;
    }
    const bool has_bundle = image->given != NULL && image->given->args != NULL;
    if (image->is_plain && args.count > 0) {
        reading_omit(r, tree_get(t, "args"), ALWAYS,
                     "%s has no ENTRYPOINT, so Kubernetes would take the first of `args` for the "
                     "program; set `command`",
                     image->reference);
    } else if (image->is_plain && image->kind == IMAGE_ETCD && !has_bundle) {
        reading_omit(r, tree_get(t, "image"), ALWAYS,
                     "%s does not start etcd by itself; set `command`", image->reference);
    }
    if (has_bundle) {
        add_command_of_bundle(r, t, image->given->args, args, c);
        return;
    }
    text_list_add(&c->args, image->kind == IMAGE_TOOLS ? "sh" : "etcd", r->mem);
    if (image->kind == IMAGE_OTHER) {
        const bool is_main = t == r->container;
        reading_omit(r, tree_get(t, "image"), ALWAYS,
                     "the container %s runs the entry point of %s; unpack that image into an OCI "
                     "bundle, and pass --image %s=DIR, or --leave-out %s/%s to %s",
                     c->name, image->reference, c->name, is_main ? "Image" : "Container", c->name,
                     is_main ? "run plain etcd in its place" : "test without it");
    }
}

static bool is_tool(struct text_list command)
{
    return command.count > 0 && !words_include(ETCD_PROGRAMS, last_name(command.items[0]));
}

static bool runs_tools(const struct manifest_container *c)
{
    bool found = is_tool(c->args) || is_tool(c->post_start.command) || is_tool(c->pre_stop.command);
    for (size_t i = 0; i < POD_PROBE_KINDS; i++) {
        found |= is_tool(c->probes[i].handler.command);
    }
    return found;
}

/* Returns the occasions on which it matters that the command runs without its image. */
static unsigned occasions_of_command(const struct image *image, const struct manifest_container *c,
                                     struct text_list command, unsigned when_run)
{
    if (!is_tool(command)) {
        return 0;
    }
    const char *program = command.items[0];
    if (image->shell == SHELL_NONE || image->shell == SHELL_UNKNOWN) {
        return when_run;
    }
    if (image->kind != IMAGE_OTHER) {
        return image->is_shell_assumed ? MANIFEST_ON_FAILURE : 0;
    }
    const bool is_common =
        words_include("sh bash ash dash env sleep true test cat cp mkdir chown chmod rm curl",
                      last_name(program));
    return is_common || mounts_find(c, program) != NULL ? MANIFEST_ON_FAILURE
                                                        : when_run | MANIFEST_ON_FAILURE;
}

static void check_stand_in(struct reading *r, const struct tree *t, const struct image *image,
                           const struct manifest_container *c)
{
    unsigned occasions = occasions_of_command(image, c, c->args, ALWAYS) |
                         occasions_of_command(image, c, c->post_start.command, ALWAYS) |
                         occasions_of_command(image, c, c->pre_stop.command, MANIFEST_ON_DELETION);
    for (size_t i = 0; i < POD_PROBE_KINDS; i++) {
        occasions |= occasions_of_command(image, c, c->probes[i].handler.command, ALWAYS);
    }
    if (t != r->container && image->kind == IMAGE_OTHER && (occasions & ALWAYS) != 0) {
        reading_omit(r, tree_get(t, "image"), occasions,
                     "the init container %s runs %s of %s; pass --image %s=DIR, or --leave-out "
                     "Container/%s to test without it",
                     c->name, c->args.items[0], image->reference, c->name, c->name);
    } else if (occasions != 0 && image->shell == SHELL_NONE) {
        reading_omit(r, tree_get(t, "image"), occasions,
                     "the container %s runs other programs than etcd's, and %s has no shell, so "
                     "they fail in Kubernetes; run only etcd and etcdctl, or use an image with a "
                     "shell. If yours has one, pass --image %s=DIR, or --leave-out Image/%s",
                     c->name, image->reference, c->name, c->name);
    } else if (occasions != 0) {
        reading_omit(r, tree_get(t, "image"), occasions,
                     "the container %s runs other programs than etcd's, and %s %s; pass --image "
                     "%s=DIR, or --leave-out Image/%s to use those of this machine",
                     c->name, image->reference,
                     image->shell == SHELL_UNKNOWN ? "is not known to have a shell"
                                                   : "is not given",
                     c->name, c->name);
    }
}

static void check_user(struct reading *r, const struct tree *t, const struct image *image,
                       const struct manifest_container *c)
{
    const bool of_pod =
        field_bool(r, field_map(r, r->pod_spec, "securityContext"), "runAsNonRoot", false);
    if (!field_bool(r, field_map(r, t, "securityContext"), "runAsNonRoot", of_pod)) {
        return;
    }
    const bool has_root = image->given != NULL ? image->given->user == 0 : image->has_root;
    if (c->user == 0 || (c->user == MANIFEST_NO_ID && has_root)) {
        reading_omit(r, t, ALWAYS,
                     "the container %s runs as root, so with `runAsNonRoot` Kubernetes would not "
                     "start it; set `runAsUser`",
                     c->name);
    } else if (c->user == MANIFEST_NO_ID && image->given == NULL &&
               !reading_leaves_out(r, "Image", c->name)) {
        reading_omit(r, t, ALWAYS,
                     "with `runAsNonRoot`, the container %s depends on the user of %s; set "
                     "`runAsUser`, or pass --image %s=DIR, or --leave-out Image/%s to run as root",
                     c->name, image->reference, c->name, c->name);
    }
}

void images_resolve(struct reading *r, const struct tree *t, struct manifest_container *c)
{
    const struct image image = image_of(r, t);
    const struct text_list args = field_texts(r, t, "args");
    const size_t omissions = r->manifest->omissions.count;
    c->args = field_texts(r, t, "command");
    if (c->args.count == 0) {
        add_entry_point(r, t, &image, args, c);
    }
    for (size_t i = 0; i < args.count; i++) {
        text_list_add(&c->args, args.items[i], r->mem);
    }
    if (image.given != NULL) {
        c->image_name = text_copy_slice(r->mem, image.given->name);
    } else if (r->manifest->omissions.count == omissions) {
        check_stand_in(r, t, &image, c);
    }
    if (image.given == NULL) {
        for (struct slice rest = slice_str(image.lacks); rest.len > 0;) {
            const struct slice name = text_word(&rest);
            text_list_add(&c->absent_programs, text_copy_slice(r->mem, name), r->mem);
        }
        if (runs_tools(c)) {
            reading_warn(r, "without --image, the container %s runs this machine's tools", c->name);
        }
        if (runs_tools(c) && image.is_shell_assumed) {
            reading_gap(r,
                        "a pass assumes that the image of the container %s has a shell, which "
                        "newer images of etcd lack; its tag does not tell, so pass --image %s=DIR, "
                        "or --leave-out Image/%s if it has one",
                        c->name, c->name, c->name);
        }
        shells_provide(r, t, image.shell, c);
    }
    check_user(r, t, &image, c);
    if (image.loses_entry_point && image.given == NULL && t == r->container &&
        field_texts(r, t, "command").count == 0) {
        reading_omit(r, tree_get(t, "image"), MANIFEST_ON_EARLY_EXIT,
                     "etcd has exited before any pod served, and ran without the entry point of "
                     "%s, which may supply settings; pass --image %s=DIR, or set them in the "
                     "chart's values",
                     image.reference, c->name);
    }
}

static bool has_livez(unsigned long version)
{
    return version >= VERSION(5, 11) || (MINOR(version) == 4 && version >= VERSION(4, 29));
}

/* Returns a flag on a command line of etcd that the version under test lacks, or NULL. */
static const char *find_unknown_flag(struct reading *r)
{
    struct slice rest = slice_str(r->pod_text);
    bool is_etcd = false;
    size_t tried = 0;
    while (rest.len > 0) {
        bool continues = false;
        for (struct slice line = text_trim(text_line(&rest)); line.len > 0;) {
            const struct slice word = text_word(&line);
            const struct slice end = slice_from(word, word.len - MIN(word.len, strlen("bin/etcd")));
            is_etcd |= slice_eq_str(word, "etcd") || slice_eq_str(end, "bin/etcd");
            continues = slice_eq_str(slice_from(word, word.len - 1), "\\");
            if (is_etcd && word.len > 2 && slice_starts_with(word, "--")) {
                const char *flag = mem_strdup(r->mem, (const char *)word.ptr,
                                              strspn((const char *)word.ptr, LABEL_BYTES));
                if (!text_has_any(flag, COMMON_FLAGS) && tried++ < TRIED_FLAGS_MAX &&
                    !r->options->has_flag(r->options->target, flag + 2)) {
                    return flag;
                }
            }
        }
        is_etcd = is_etcd && continues;
    }
    return NULL;
}

void images_compare_versions(struct reading *r)
{
    const struct image image = image_of(r, r->container);
    const struct target *target = r->options->target;
    const unsigned long tested = etcd_version_of(target->version);
    const bool runs_own = image.given != NULL && strchr(target->name, '=') == NULL;
    r->manifest->has_livez = has_livez(runs_own ? tested : image.version);
    if (runs_own || image.version == tested) {
        return;
    }
    reading_warn(
        r, "%s runs in place of the etcd in the image `%s`; --on sim:etcd=PATH selects another",
        target->version, image.reference);
    const char *difference = MINOR(image.version) != MINOR(tested) ? find_unknown_flag(r) : NULL;
    unsigned occasions = MANIFEST_ON_FAILURE;
    if (text_has_any(tree_words(r->container, r->mem), "/livez|/readyz") &&
        has_livez(tested) != (image.version == 0 || has_livez(image.version))) {
        difference = "/livez and /readyz";
        occasions = ALWAYS;
    } else if (image.version != 0 && MINOR(image.version) < 4 &&
               strstr(r->pod_text, "etcdctl") != NULL &&
               strstr(r->pod_text, "ETCDCTL_API=3") == NULL) {
        difference = "the default API of etcdctl";
        occasions = ALWAYS;
    }
    if (difference != NULL) {
        reading_omit(r, tree_get(r->container, "image"), occasions,
                     "the pod depends on %s, in which %s may differ from %s; pass that version "
                     "with --on sim:etcd=PATH",
                     difference, target->version, image.reference);
    }
}

/* etcd starts only in a cluster of its own minor version, or of the one before. */
void images_check_upgrade(struct reading *r, const struct reading *installed)
{
    struct reading former = *installed;
    const struct image before = image_of(&former, installed->container);
    const struct image now = image_of(r, r->container);
    const bool is_supported = MINOR(now.version) == MINOR(before.version) ||
                              MINOR(now.version) == MINOR(before.version) + 1;
    if (now.version != 0 && before.version != 0 && !is_supported &&
        !reading_leaves_out(r, "Field", "image")) {
        reading_omit(r, tree_get(r->container, "image"), MANIFEST_ON_UPGRADE,
                     "the upgrade from %s to %s skips a minor version of etcd or goes back, which "
                     "etcd refuses without further steps, and only one binary runs here; to test "
                     "the rest, pass --leave-out Field/image",
                     before.reference, now.reference);
    }
}
