#include "output/left_out.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"

#define WIDTH 96 /* `quorate test` indents it */

void left_out_print(struct text_list parts, const char *label, struct buf *out)
{
    if (parts.count == 0) {
        return;
    }
    struct buf text = {.mem = out->mem};
    for (size_t i = 0; i < parts.count; i++) {
        buf_add_str(&text, i == 0 ? "the verdict does not cover " : ", ");
        text_printable(&text, slice_str(parts.items[i]));
    }
    buf_add_str(&text, " (--leave-out)");
    buf_add_str(out, label);
    text_wrap(out, buf_cstr(&text), strlen(label), WIDTH - strlen(label));
    buf_fini(&text);
}

void left_out_json(struct text_list parts, struct json *j)
{
    if (parts.count == 0) {
        return;
    }
    json_key_array(j, "left_out");
    for (size_t i = 0; i < parts.count; i++) {
        json_cstr(j, parts.items[i]);
    }
    json_array_end(j);
}
