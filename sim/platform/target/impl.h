/* Private to sim/platform/target. */
#ifndef TARGET_IMPL_H
#define TARGET_IMPL_H

#include "target/flag_trials.h"
#include "target/target.h"

#define ASK_WORDS_MAX 256 /* of a command line for target.ask */

static inline const char *kind_of(const struct target *target)
{
    return target->etcd ? "etcd" : "quorated";
}

/* find.c */
/* Returns the absolute path of the program in this directory; NULL: it is not there. */
const char *program_in(struct mem *mem, struct slice dir, const char *name);
/* Likewise in PATH. */
const char *program_search(struct mem *mem, const char *name);
/* Runs the server with one or two arguments. Returns its exit code, and its output in *text. */
int ask_server(const struct target *target, const char *first, const char *second,
               struct buf *files, struct mem *mem, const char **text);

/* flags.c */
bool etcd_has_flag(const struct target *target, const char *name);

/* refusals.c */
struct checking {
    const struct target *target;
    const struct scenario *s;
    struct buf *out;
    struct refusals found;
};

__attribute__((format(printf, 3, 4))) void refuse(struct checking *c, struct position at,
                                                  const char *format, ...);
/* Refuses the part unless the target has the ability. Returns true if it has. */
bool need(struct checking *c, struct position at, enum ability ability);

/* store_refusals.c: refuses what the driver of a store does not offer. */
void check_for_store(struct checking *c);
void check_predicate_for_store(struct checking *c, const struct predicate *p);

/* tools.c */
/* Appends the paths of the tools that lie beside the server, one a line. */
void tools_list(const struct target *target, struct buf *out);
bool tools_have_name(struct slice name);
/* Returns false and appends the reason if the server has no tool that takes this command. */
bool tools_accept(const struct target *target, const struct ctl_action *ctl, struct buf *why);

/* failpoints.c: these return false and append the reason if no server has such a function. */
bool failpoint_accepted(const struct target *target, const struct action *a, struct buf *why);
bool failpoint_prefix_accepted(const struct target *target, const char *prefix, struct buf *why);

/* checksums.c */
bool checksums_have(const char *checksums, const char *name);
/* Returns target.checksums for these files, one a line. The first is the program. */
const char *checksums_of(struct slice paths, struct mem *mem);

/* variables.c: gives all members this variable. The texts are borrowed. */
void variables_set(struct target *target, const char *name, const char *value, struct mem *mem);

#endif
