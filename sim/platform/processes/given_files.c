/* The files that a run gives to programs. Those of given_file_write lie beside the directories of
 * the machines, so no fault of a disk affects them. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "impl.h"

static int write_bytes(const char *path, struct slice bytes)
{
    FILE *file = fopen(path, "we");
    if (file == NULL) {
        return -errno;
    }
    int err = bytes.len > 0 && fwrite(bytes.ptr, 1, bytes.len, file) != bytes.len ? -errno : 0;
    return fclose(file) != 0 ? -errno : err;
}

const char *given_file_write(struct platform *platform, struct machine *machine, const char *name,
                             struct slice bytes, bool is_update)
{
    struct processes *p = (struct processes *)platform;
    struct buf path = {.mem = platform->mem};
    struct buf draft = {.mem = platform->mem};
    (void)is_update;
    buf_printf(&path, "%s/given-%u", p->workdir.path,
               machine != NULL ? machine_number(machine) : 0);
    int err = mkdir(buf_cstr(&path), 0777) != 0 && errno != EEXIST ? -errno : 0;
    buf_printf(&path, "/%s", name);
    buf_printf(&draft, "%s.new", buf_cstr(&path));
    if (platform->trouble == NULL) {
        err = err != 0 ? err : write_bytes(buf_cstr(&draft), bytes);
        err = err == 0 && rename(buf_cstr(&draft), buf_cstr(&path)) != 0 ? -errno : err;
        loop_check(p, err, "write a file in TMPDIR");
    }
    buf_fini(&draft);
    return buf_cstr(&path);
}

void given_file_put(struct machine *machine, const char *name, struct slice bytes)
{
    struct buf path = {.mem = machine->platform->mem};
    buf_printf(&path, "%s/%s", ((struct real_machine *)machine)->dir, name);
    loop_check(processes_of(machine), write_bytes(buf_cstr(&path), bytes),
               "write a file in TMPDIR");
    buf_fini(&path);
}
