/* Tells which library parses HTTP/1 in this program. */
#ifndef HTTP1_LIBRARY_H
#define HTTP1_LIBRARY_H

#include "base/slice.h"

/* Appends its name and version, such as "llhttp 9.2.1". */
void http1_library(struct buf *out);

#endif
