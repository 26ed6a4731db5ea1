#define _DEFAULT_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd.h"
#include "command.h"
#include "scenario/printed_command.h"

static const char *directory;

int cmd_change_directory(const char *path)
{
    char full[PATH_MAX];
    struct buf joined = {.mem = option_memory()};
    if (strcmp(path, ".") == 0) {
        return 0;
    }
    if (chdir(path) != 0 || getcwd(full, sizeof(full)) == NULL || setenv("PWD", full, 1) != 0) {
        cmd_say(stderr, "quorate: %s: %s\n", path, strerror(errno));
        return ERR_IO;
    }
    if (directory != NULL && *path != '/') {
        buf_printf(&joined, "%s/", directory);
    }
    buf_add_str(&joined, path);
    directory = buf_cstr(&joined);
    printed_command_set_directory(directory);
    return 0;
}

const char *cmd_directory(void)
{
    return directory;
}
