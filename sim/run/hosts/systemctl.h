/* One call of systemctl. */
#ifndef HOSTS_SYSTEMCTL_H
#define HOSTS_SYSTEMCTL_H

#include "unit.h"

struct systemctl {
    struct program *p;
    const char *verb;
    struct words operands;
    struct buf out;
    struct buf properties;
    const char *signal;
    const char *victims; /* of --kill-whom */
    struct buf states;
    struct buf types;
    const char *operand; /* that names the current unit */
    uint64_t lines;
    bool is_quiet;
    bool is_now;
    bool is_blocking;
    bool only_values;
    bool shows_all;
    bool is_forced;
    bool is_plain;
    bool has_no_legend;
    bool skips_reload;
    bool any_holds; /* for is-active and its relatives */
    struct unit_waiter *waiter;
};

/* systemctl_options.c */
/* Reads the options and operands of the program. */
struct systemctl systemctl_read(struct program *p);

#endif
