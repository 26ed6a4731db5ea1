/* Gives the failures of a run on etcd the known bugs that claim them. */
#ifndef ETCD_BUGS_RECOGNISE_H
#define ETCD_BUGS_RECOGNISE_H

#include "journal/symptom.h"

struct responses_finding;

/* Adds the incidents that follow from the faults and roles in the journal. */
void etcd_add_incidents(const struct facts *facts);
/* Returns the known bug that has made members differ; NULL: they do not, or for another reason. */
const struct responses_split *etcd_split(const struct facts *facts);
/* Gives the failures from this index on their known bugs, unless the response checker has. */
void etcd_name_failures(struct journal *journal, size_t first);

/* Returns the match of the first row that claims the symptom; zeros if there is none. */
struct bug_match etcd_claim(struct journal *journal, const struct symptom *symptom);
/* Returns the match for a difference that the final audit has found. */
struct bug_match etcd_match_difference(struct journal *journal, const struct state_difference *d);
/* True if etcd_name_failures will give the failure of this finding a known bug. */
bool etcd_has_signature(struct journal *journal, const struct responses_finding *finding);

/* See crashed_at_poll in systems/system.h. */
bool etcd_crashed_at_poll(const struct journal *journal, size_t member);

#endif
