/* The checksums of a program, its libraries and its tools, which are inputs of a simulated run. */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "impl.h"

#define PROGRAM "program" /* its file's name is no input: the program does not see it */

static bool checksum_of(const char *path, uint64_t *checksum)
{
    struct stat status;
    void *bytes = MAP_FAILED;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
        bytes = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    }
    if (bytes != MAP_FAILED) {
        *checksum = hash64(bytes, (size_t)status.st_size, 0);
        munmap(bytes, (size_t)status.st_size);
    }
    if (fd >= 0) {
        close(fd);
    }
    return bytes != MAP_FAILED;
}

const char *checksums_of(struct slice paths, struct mem *mem)
{
    struct buf text = {.mem = mem};
    while (paths.len > 0) {
        struct slice line = slice_cut(&paths, '\n');
        const char *path = mem_strdup(mem, (const char *)line.ptr, line.len);
        const char *slash = strrchr(path, '/');
        uint64_t checksum = 0;
        if (checksum_of(path, &checksum)) {
            const char *name = slash != NULL ? slash + 1 : path;
            buf_printf(&text, "%s%s=%016llx", text.len > 0 ? "," : "",
                       text.len > 0 ? name : PROGRAM, (unsigned long long)checksum);
        }
    }
    return buf_cstr(&text);
}

static struct slice checksum_in(const char *checksums, struct slice name)
{
    for (struct slice rest = slice_str(checksums); rest.len > 0;) {
        struct slice checksum = slice_cut(&rest, ',');
        if (slice_eq(slice_cut(&checksum, '='), name)) {
            return checksum;
        }
    }
    return slice_str("not used");
}

static bool uses_tools(const struct scenario *s, struct mem *mem)
{
    for (size_t i = 0; i < s->step_count; i++) {
        if (scenario_tool_command(&s->steps[i].action.ctl, mem) != TOOL_NONE) {
            return true;
        }
    }
    return false;
}

void target_changed_files(const struct target *target, const struct scenario *s,
                          const char *version, const char *checksums, struct buf *out)
{
    for (struct slice rest = slice_str(checksums); rest.len > 0;) {
        struct slice then = slice_cut(&rest, ',');
        struct slice name = slice_cut(&then, '=');
        struct slice now = checksum_in(target->checksums, name);
        if (slice_eq(then, now) || (tools_have_name(name) && !uses_tools(s, out->mem))) {
            continue;
        }
        buf_add_str(out, out->len > 0 ? "\n  " : "  ");
        if (slice_eq_str(name, PROGRAM)) {
            buf_printf(out, "%s: %s, checksum %.*s then; %s, %.*s now", target->path, version,
                       (int)then.len, (const char *)then.ptr, target->version, (int)now.len,
                       (const char *)now.ptr);
        } else {
            buf_printf(out, "%.*s: checksum %.*s then, %.*s now", (int)name.len,
                       (const char *)name.ptr, (int)then.len, (const char *)then.ptr, (int)now.len,
                       (const char *)now.ptr);
        }
    }
}
