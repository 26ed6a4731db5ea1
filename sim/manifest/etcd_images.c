/* What the tags of etcd's own images are known to have.
 *
 * The rows of releases follow the Dockerfile at each tag of etcd's repository. Kubernetes built its
 * own images from cluster/images/etcd: on BusyBox, since its pull request 77748 on Debian, and
 * since 91171 with a static bash as `sh`. Since 2025 its registry has copies of the releases
 * instead, under tags of both forms. A tag without a row is unknown. */
#include <stdlib.h>

#include "base/macros.h"
#include "base/text.h"
#include "reading.h"

#define ANY_PATCH 999

struct tags {
    unsigned long from;
    unsigned long to;
    enum image_shell shell;
};

static const struct tags releases[] = {
    {VERSION(0, 1), VERSION(3, 26), SHELL_BUSYBOX},
    {VERSION(3, 27), VERSION(4, 23), SHELL_OF_MACHINE},
    {VERSION(4, 24), VERSION(4, 45), SHELL_NONE},
    {VERSION(5, 0), VERSION(5, 6), SHELL_OF_MACHINE},
    {VERSION(5, 7), VERSION(5, 33), SHELL_NONE},
    {VERSION(6, 0), VERSION(6, 14), SHELL_NONE},
    {VERSION(7, 0), VERSION(7, 1), SHELL_NONE},
};

static const struct tags builds_of_kubernetes[] = {
    {VERSION(0, 1), VERSION(3, 10), SHELL_BUSYBOX},
    {VERSION(3, 11), VERSION(4, 8), SHELL_OF_MACHINE},
    {VERSION(4, 9), VERSION(4, 36), SHELL_BASH_AS_SH},
    {VERSION(5, 0), VERSION(5, 21), SHELL_BASH_AS_SH},
    {VERSION(6, 0), VERSION(6, 4), SHELL_BASH_AS_SH},
};

unsigned long etcd_version_of(const char *text)
{
    text += strcspn(text, "0123456789");
    if (strncmp(text, "3.", 2) != 0) {
        return 0;
    }
    char *end = NULL;
    const unsigned long minor = strtoul(text + 2, &end, 10);
    return VERSION(minor, *end == '.' ? strtoul(end + 1, NULL, 10) : ANY_PATCH);
}

static enum image_shell look_up(const struct tags *rows, size_t count, unsigned long version)
{
    for (size_t i = 0; i < count; i++) {
        if (version >= rows[i].from && version <= rows[i].to) {
            return rows[i].shell;
        }
    }
    return SHELL_UNKNOWN;
}

bool etcd_image_is_copy(const char *tag)
{
    const unsigned long version = etcd_version_of(tag);
    return (*tag == 'v' && version != 0) || version >= VERSION(6, 5) ||
           (MINOR(version) == 5 && version >= VERSION(5, 24)) ||
           (MINOR(version) == 4 && version >= VERSION(4, 38));
}

enum image_shell etcd_image_shell(const char *tag, bool is_release)
{
    const unsigned long version = etcd_version_of(tag);
    if (!is_release) {
        return strcmp(tag, "3.3.10-1") == 0
                   ? SHELL_OF_MACHINE
                   : look_up(builds_of_kubernetes, COUNT(builds_of_kubernetes), version);
    }
    const enum image_shell shell = look_up(releases, COUNT(releases), version);
    return shell == SHELL_NONE && text_has_any(tag, "alpha|beta|rc") ? SHELL_UNKNOWN : shell;
}
