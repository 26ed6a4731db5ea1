#define _GNU_SOURCE /* for environ and strcasestr */
#include "host_inputs.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macros.h"

#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

/* Returns why applications cannot be shown this path; NULL: they can. */
static const char *objection_to(const char *path)
{
    static const char *const simulated[] = {"/dev/", "/proc/", "/sys/"};
    const struct slice inner = slice_of(path, strlen(path) - 1); /* without a slash at its end */
    struct stat status;
    if (*path != '/' || strstr(path, "//") != NULL || strstr(path, "/./") != NULL ||
        strstr(path, "/../") != NULL || strstr(path, ",/") != NULL) {
        return "write one absolute path, without . and ..";
    }
    if (slice_find(slice_from(inner, 1), '/') < 0) {
        return "name a file or directory within a top directory, such as /etc/ssl";
    }
    for (size_t i = 0; i < COUNT(simulated); i++) {
        if (slice_starts_with(inner, simulated[i])) {
            return "the simulator has its own /dev, /proc and /sys";
        }
    }
    if (stat(path, &status) != 0 || access(path, R_OK) != 0) {
        return strerror(errno);
    }
    return S_ISREG(status.st_mode) || S_ISDIR(status.st_mode)
               ? NULL
               : "only regular files and directories can be shown";
}

int host_inputs_check_file(const char *value, struct messages *messages)
{
    const char *objection = objection_to(value);
    if (objection != NULL) {
        messages_error(messages, "--host-file %s: %s", value, objection);
        return ERR_USAGE;
    }
    return 0;
}

/* A path does not count: PATH and PWD mention etcd in the directory of any client library. */
static bool mentions_etcd(const char *variable, size_t name_len)
{
    const char *value = variable + name_len + 1;
    const char *mention = strcasestr(variable, "etcd");
    return (mention != NULL && (mention < value || strchr("/.", *value) == NULL)) ||
           strstr(value, ":2379") != NULL;
}

const char *host_inputs_etcd_variables(struct mem *mem)
{
    struct buf names = {.mem = mem};
    for (char **variable = environ; *variable != NULL; variable++) {
        const size_t len = strspn(*variable, NAME_LETTERS);
        if (len > 1 && (*variable)[len] == '=' && mentions_etcd(*variable, len) &&
            !slice_eq_str(slice_of(*variable, len), "ETCDCTL_ENDPOINTS")) {
            buf_printf(&names, "%.*s ", (int)len, *variable);
        }
    }
    return names.len > 0 ? buf_cstr(&names) : NULL;
}
