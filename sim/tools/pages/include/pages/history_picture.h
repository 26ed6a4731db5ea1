/* The picture of `history check --svg`. */
#ifndef PAGES_HISTORY_PICTURE_H
#define PAGES_HISTORY_PICTURE_H

#include "clients/clients.h"
#include "history/recorded.h"
#include "journal/contradiction.h"
#include "messages/messages.h"

/* Copies the requests that the verdict names from a history in Quorate's own format. */
void history_picture_take(const struct history *h, const struct clients_verdict *v, struct mem *mem,
                          struct contradiction *out);
/* Draws these calls, or else those that `r` names, into the file `path`. Returns an error after a
 * message. Only warns if there is nothing to draw. */
int history_picture_write(const struct recorded *r, struct contradiction *calls, const char *source,
                          const char *path, struct messages *messages);

#endif
