/* Three members whose events a test writes by hand. Member i (1, 2, 3) has the ID 10 + i and runs
 * on the node "n<i>". */
#ifndef TEST_CHECK_TRIO_H
#define TEST_CHECK_TRIO_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "invariants/invariants.h"
#include "support/evidence.h"

struct trio {
    struct mem_pool *pool;
    struct invariants *check;
    struct invariants_place *places[5];
    /* set by the test: the disk would lose bytes that the member reported as durable */
    bool lies[5];
    uint64_t events;
};

#define ID(n) ((member_id_t)(10 + (n)))

int trio_setup(void **state);
int trio_teardown(void **state);

void tell(struct trio *t, int n, struct obs_event obs);
/* Reports a boot of member n. The log that the boot read is reported with tell_log. */
void tell_boot(struct trio *t, int n, uint64_t boot, term_t term, int vote, index_t last,
               index_t commit);
void tell_role(struct trio *t, int n, enum obs_role role, term_t term, int leader);
void tell_vote(struct trio *t, int n, term_t term, int candidate);
void tell_persisted(struct trio *t, int n, index_t index, term_t term, term_t hard_term, int vote);
/* Appends one entry; `value` is the hash of its payload. */
void tell_append(struct trio *t, int n, index_t index, term_t term, uint64_t value);
void tell_propose(struct trio *t, int n, index_t index, term_t term, uint64_t value);
/* Reports entries 1..count with these terms; each entry's value is its index. */
void tell_log(struct trio *t, int n, const term_t *terms, size_t count);
void tell_truncate(struct trio *t, int n, index_t from);
void tell_commit(struct trio *t, int n, index_t index);
void tell_apply(struct trio *t, int n, index_t index, term_t term, uint64_t hash);
/* Reports an applied configuration. `voters` and `learners` are digits, as in "123". */
void tell_config(struct trio *t, int n, index_t index, const char *voters, const char *learners);

/* Reports that the members 1 to 3 boot as a new cluster, whose entries 1 to 3 of term 1 add the
 * members. */
void trio_bootstrap(struct trio *t);
/* Makes the votes of `voters` (digits) for the leader durable; the leader then reports its role.
 * Its campaign is not reported, so a voter may have a longer log. */
void trio_elect(struct trio *t, int leader, term_t term, const char *voters, index_t last,
                term_t last_term);
/* Calls trio_bootstrap, and reports that member 1 leads in term 2 and that all members have
 * committed and applied entry 4. */
void trio_ready(struct trio *t);
/* Reports that the leader appends an entry, and that `members` (digits) make it durable. */
void trio_replicate(struct trio *t, int leader, const char *members, index_t index, term_t term);

/* expect_none asserts that the last event broke no rule, expect_rule that it broke this rule and no
 * other. */
void expect_none(struct trio *t);
void expect_rule(struct trio *t, enum rule_name rule);

#define unit(test) cmocka_unit_test_setup_teardown(test, trio_setup, trio_teardown)

#endif
