/* The files that a run gives to programs. Those of given_file_write lie beside the directories of
 * the machines, so no fault of a disk affects them. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/text.h"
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
    (void)is_update;
    buf_printf(&path, "%s/given-%u", p->workdir.path,
               machine != NULL ? machine_number(machine) : 0);
    int err = mkdir(buf_cstr(&path), 0777) != 0 && errno != EEXIST ? -errno : 0;
    buf_printf(&path, "/%s", name);
    char *draft = text_printf(platform->mem, "%s.new", buf_cstr(&path));
    if (platform->trouble == NULL) {
        err = err != 0 ? err : write_bytes(draft, bytes);
        err = err == 0 && rename(draft, buf_cstr(&path)) != 0 ? -errno : err;
        loop_check(p, err, "write a file in TMPDIR");
    }
    mem_free(platform->mem, draft);
    return buf_cstr(&path);
}

void given_file_put(struct machine *machine, const char *name, struct slice bytes)
{
    char *path =
        text_printf(machine->platform->mem, "%s/%s", ((struct real_machine *)machine)->dir, name);
    loop_check(processes_of(machine), write_bytes(path, bytes), "write a file in TMPDIR");
    mem_free(machine->platform->mem, path);
}
