/* Writes files into a folder of results, and has gnuplot draw there. Each function returns 0, or an
 * error after a message on stderr. */
#ifndef CMD_GNUPLOT_FILES_H
#define CMD_GNUPLOT_FILES_H

#include "cmd.h"

struct drawing {
    const char *dir;
    FILE *list; /* gets the path of each file that was written; drawing_write allows NULL */
    struct mem *mem;
    struct buf why;
};

/* Makes the folder if it does not exist. */
int drawing_make_folder(const char *dir) MUST_CHECK;
int drawing_write(struct drawing *d, const char *name, const char *ending,
                  const struct buf *text) MUST_CHECK;
/* Writes NAME.gp and runs it, which gives NAME.svg and NAME.png. Returns ERR_NOT_FOUND, after a
 * warning, if gnuplot is not installed. */
int drawing_draw(struct drawing *d, const char *name, const struct buf *script) MUST_CHECK;
int drawing_read_svg(struct drawing *d, const char *name, struct buf *svg) MUST_CHECK;

#endif
