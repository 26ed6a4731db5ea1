#include "output_files.h"

#include "cmd.h"

int cmd_tell_error(int err, struct buf *why)
{
    if (err != 0) {
        cmd_say(stderr, "quorate: %s\n", buf_cstr(why));
    }
    buf_clear(why);
    return err;
}

int cmd_check_output(const char *path, enum outfile_format format, struct mem *mem)
{
    struct buf why = {.mem = mem};
    return path != NULL ? cmd_tell_error(outfile_check(path, format, &why), &why) : 0;
}

int cmd_write_output(const char *path, enum outfile_format format, const struct buf *content)
{
    struct buf why = {.mem = content->mem};
    return cmd_tell_error(outfile_write(path, format, buf_slice(content), &why), &why);
}

int cmd_make_directory(const char *path, struct mem *mem)
{
    struct buf why = {.mem = mem};
    return cmd_tell_error(outfile_make_directory(path, &why), &why);
}
