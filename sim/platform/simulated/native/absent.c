/* What the module is where unmodified programs cannot run. */
#include "base/fmt.h"
#include "native/native.h"

const char *native_unavailable(void)
{
    return "this build has no support for unmodified programs";
}

struct native_program *native_program_open(struct mem *mem, const char *path,
                                           const struct native_options *options, char *why,
                                           size_t why_size)
{
    (void)mem;
    (void)path;
    (void)options;
    fmt(why, why_size, "%s", native_unavailable());
    return NULL;
}

void native_program_free(struct native_program *program)
{
    (void)program;
}

int native_start(struct node *node, struct native_program *program, const struct node_start *start)
{
    (void)node;
    (void)program;
    (void)start;
    return ERR_UNIMPLEMENTED;
}

bool native_stacks(struct node *node, struct buf *out)
{
    (void)node;
    (void)out;
    return false;
}
