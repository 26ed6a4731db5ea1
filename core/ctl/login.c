/* Reads the flags --user and --password, with etcdctl's rules. */
#include "base/text.h"
#include "private.h"

static void typed(struct ctl *ctl, const char *line)
{
    ctl->password = text_copy(ctl->mem, line);
    ctl_discover(ctl);
}

void ctl_login(struct ctl *ctl)
{
    const char *user = flag_text(&ctl->flags, F_USER);
    const char *password = flag_text(&ctl->flags, F_PASSWORD);
    struct slice name = slice_str(user);
    if (*user != '\0' && *password == '\0') {
        ptrdiff_t colon = slice_find(name, ':');
        if (colon < 0) {
            ctl->user = mem_strdup(ctl->mem, user, name.len);
            ctl_read_line(ctl, "Password: ", typed);
            return;
        }
        name.len = (size_t)colon;
        password = user + colon + 1;
    }
    ctl->user = mem_strdup(ctl->mem, user, name.len);
    ctl->password = text_copy(ctl->mem, password);
    ctl_discover(ctl);
}
