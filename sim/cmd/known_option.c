#include "known_option.h"

#include <errno.h>
#include <unistd.h>

#include "base/text.h"
#include "campaign/campaign.h"
#include "cmd.h"
#include "command.h"

#define LIST_BYTES (1 << 20)

int list_option_read(const char *path, struct buf *into, struct messages *messages)
{
    buf_add_str(into, "\n");
    return user_file_read_text(path, LIST_BYTES, into, messages) == 0 ? 0 : ERR_USAGE;
}

int known_option_take(void *into, const char *value, struct messages *messages)
{
    struct known_option *option = into;
    struct buf *known = &option->list;
    struct slice rest = slice_str(value);
    text_list_add(&option->values, value, known->mem);
    if (access(value, F_OK) == 0 || errno != ENOENT) {
        return list_option_read(value, known, messages);
    }
    do {
        struct slice word = slice_cut(&rest, ',');
        if (!campaign_is_entry(word)) {
            messages_error(
                messages,
                "--known: \"%.*s\" is not a file, a known etcd bug or a rule\n"
                "`quorate bugs --markdown` lists the bugs, and `quorate explain` the rules",
                (int)word.len, (const char *)word.ptr);
            return ERR_USAGE;
        }
        buf_printf(known, "\n%.*s", (int)word.len, (const char *)word.ptr);
    } while (rest.len > 0);
    return 0;
}
