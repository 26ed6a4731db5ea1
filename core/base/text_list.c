#include "base/text_list.h"

#include "base/mem.h"

void text_list_add(struct text_list *list, const char *text, struct mem *mem)
{
    list->items = mem_resize(mem, list->items, (list->count + 1) * sizeof(*list->items));
    list->items[list->count++] = text;
}

const char *text_list_join(struct text_list list, const char *separator, struct mem *mem)
{
    struct buf text = {.mem = mem};
    for (size_t i = 0; i < list.count; i++) {
        buf_printf(&text, "%s%s", i > 0 ? separator : "", list.items[i]);
    }
    return buf_cstr(&text);
}
