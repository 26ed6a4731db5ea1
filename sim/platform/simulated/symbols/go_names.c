/* Names of Go functions. The paths of etcd's packages differ between versions and builds, so a name
 * has only the last part of its path. */
#include "base/bisect.h"
#include "base/fmt.h"
#include "impl.h"

#define NEAREST 4

static bool contains_one(const char *name, const char *const *parts)
{
    while (*parts != NULL && strstr(name, *parts) == NULL) {
        parts++;
    }
    return *parts != NULL;
}

bool go_name_is_of_runtime(const char *name)
{
    static const char *const prefixes[] = {"runtime.", "runtime/", "internal/", "sync.",
                                           "sync/",    "syscall.", "reflect.",  "time.",
                                           "type:",    "type.",    "go:"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

bool go_name_is_own(const char *name)
{
    /* Generated code, clients, proxies, the API v2, settings, logging and data structures. */
    static const char *const others[] = {
        "pb.",       "pb/",       "/client/v", "/clientv3",   "/client.",  "/proxy/",
        "/v2",       "/etcdmain", "/flags.",   "/config.",    "Config).",  "featuregate",
        "/version.", "Logger",    "/logutil.", "/traceutil.", "/tlsutil.", "/transport.",
        "/netutil.", "/types.",   "/adt.",     "/quorum.",    "/tracker.", ".String",
        ".init.",    ".glob.",    NULL};
    static const char *const of_database[] = {".(*DB).", ".(*Tx).", NULL};
    if (strncmp(name, "go.etcd.io/", 11) != 0 || strcmp(strrchr(name, '.'), ".init") == 0) {
        return false;
    }
    return !contains_one(name, others) &&
           (strncmp(name, "go.etcd.io/bbolt", 16) != 0 || contains_one(name, of_database));
}

/* True if the path of the name's package begins as those of Go's standard library do. */
static bool is_standard(const char *name)
{
    static const char roots[] =
        " archive bufio bytes cmp compress container context crypto database debug embed encoding"
        " errors expvar flag fmt go hash html image index io iter log maps math mime net os path"
        " plugin regexp slices sort strconv strings structs testing text unicode unique uuid "
        "vendor weak ";
    char root[GO_NAME_MAX];
    size_t len = strcspn(name, "/([");
    fmt(root, sizeof(root), " %.*s ", (int)(name[len] == '/' ? len : strcspn(name, ".")), name);
    return strstr(roots, root) != NULL;
}

bool go_name_is_of_user(const char *name, struct slice module)
{
    /* Generated code, encodings, logging and metrics. */
    static const char *const others[] = {
        "golang.org/", "pb.",        "pb/",     "protobuf", "codec.", "Logger", "/zap",
        "metrics.",    "prometheus", ".String", ".init",    ".glob.", NULL};
    if (module.len > 0 && strncmp(name, (const char *)module.ptr, module.len) == 0 &&
        (name[module.len] == '/' || name[module.len] == '.')) {
        return !contains_one(name + module.len, others);
    }
    return strchr(name, '.') != NULL && !is_standard(name) && !contains_one(name, others);
}

static const char *last_folder(const char *name, const char *end)
{
    while (end > name && end[-1] != '/') {
        end--;
    }
    return end;
}

void go_name_shorten(const char *name, char out[GO_NAME_MAX])
{
    const char *package = last_folder(name, name + strcspn(name, "(["));
    const char *end = package + strcspn(package, ".");
    const char *rest = end;
    if (package > name && *package == 'v' &&
        package + 1 + strspn(package + 1, "0123456789") == end) {
        end = package - 1; /* "raft/v3" is the package raft */
        package = last_folder(name, end);
    }
    /* The types of a generic function are left out. */
    const char *after = strrchr(rest, ']');
    fmt(out, GO_NAME_MAX, "%.*s%.*s%s", (int)(end - package), package, (int)strcspn(rest, "["),
        rest, after != NULL ? after + 1 : "");
}

static const char *skip_marks(const char *name)
{
    while (*name == '(' || *name == '*' || *name == ')') {
        name++;
    }
    return name;
}

int go_name_compare(const char *a, const char *b)
{
    for (;; a++, b++) {
        if (*a != *b) {
            a = skip_marks(a);
            b = skip_marks(b);
        }
        if (*a != *b || *a == '\0') {
            return (uint8_t)*a - (uint8_t)*b;
        }
    }
}

const struct go_function *go_code_find(const struct go_code *code, const char *name)
{
    char wanted[GO_NAME_MAX];
    size_t at;
    go_name_shorten(name, wanted);
    BISECT(at, code->count, go_name_compare(code->functions[at].name, wanted) < 0);
    bool found = at < code->count && go_name_compare(code->functions[at].name, wanted) == 0;
    return found ? &code->functions[at] : NULL;
}

static const char *last_part(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

/* Counts the groups of three letters that the names share. This also finds a function whose package
 * or type was left out or is wrong. */
static size_t likeness(const char *wanted, const struct go_function *f)
{
    size_t shared = strcasecmp(last_part(wanted), last_part(f->name)) == 0 ? strlen(wanted) / 2 : 0;
    for (const char *at = wanted; strlen(at) >= 3; at++) {
        shared += strcasestr(f->name, (const char[]){at[0], at[1], at[2], '\0'}) != NULL;
    }
    return shared * (f->is_own ? 1200 : 1000) / (3 * strlen(wanted) + strlen(f->name) + 1);
}

void go_code_nearest(const struct go_code *code, const char *name, struct buf *out)
{
    struct {
        size_t likeness;
        const char *name;
    } best[NEAREST + 1] = {{0}};
    char wanted[GO_NAME_MAX];
    go_name_shorten(name, wanted);
    for (size_t i = 0; i < code->count; i++) {
        const struct go_function *f = &code->functions[i];
        size_t own = i > 0 && strcmp(f[-1].name, f->name) == 0 ? 0 : likeness(wanted, f);
        size_t at = NEAREST;
        for (; at > 0 && best[at - 1].likeness < own; at--) {
            best[at] = best[at - 1];
        }
        best[at].likeness = own;
        best[at].name = f->name;
    }
    for (size_t i = 0; i < NEAREST && best[i].likeness > 0; i++) {
        buf_printf(out, "\n  %s", best[i].name);
    }
}
