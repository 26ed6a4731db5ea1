/* Which failpoints a program has in a run. */
#ifndef NATIVE_FAILPOINT_TABLE_H
#define NATIVE_FAILPOINT_TABLE_H

#include "impl.h"
#include "native/failpoints.h"

#define NO_COUNTER UINT32_MAX

struct failpoint_table {
    const char *path;
    const struct go_code *code;
    bool has_named;           /* true if it has a function of failpoints_use */
    uint32_t *first_counters; /* for each function of `code`, that of its entry; its locks follow */
    ARRAY(struct stub_patch) patches;
    ARRAY(struct failpoint_use) uses; /* by counter */
    size_t file_uses;                 /* so many of the first are calls on files */
};

struct failpoints {
    struct mem *mem;
    bool is_used;
    ARRAY(const char *) functions;
    ARRAY(struct failpoint_table *) tables;
    ARRAY(struct node_traps *) nodes;
};

/* Makes real system calls. */
struct failpoint_table *failpoint_table_of(struct failpoints *all, const char *path);
/* To be called when a process has passed a dormant failpoint. */
void failpoint_table_wake(struct failpoint_table *table, uint32_t counter);
/* Returns the counter of a failpoint in code, or NO_COUNTER. The table may be NULL. */
uint32_t failpoint_table_find(const struct failpoint_table *table, const struct failpoint *at);

#endif
