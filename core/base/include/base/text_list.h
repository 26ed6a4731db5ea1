/* Lists of strings. A list does not own its strings. */
#ifndef BASE_TEXT_LIST_H
#define BASE_TEXT_LIST_H

#include "base/slice.h"

struct text_list {
    const char **items;
    size_t count;
};

/* `mem` must be the same for all items. Earlier copies of the list become invalid. */
void text_list_add(struct text_list *list, const char *text, struct mem *mem);
const char *text_list_join(struct text_list list, const char *separator, struct mem *mem);

#endif
