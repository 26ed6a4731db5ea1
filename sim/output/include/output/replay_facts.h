/* What a results file keeps of a simulated run so that `replay` can print its lines and calls
 * without a simulation. Only the build that has written the two artifacts reads them. */
#ifndef OUTPUT_REPLAY_FACTS_H
#define OUTPUT_REPLAY_FACTS_H

#include "base/array.h"
#include "journal/summary.h"
#include "scenario/scenario.h"

#define REPLAY_FACTS_ARTIFACT "replay-facts"
#define REPLAY_CALLS_ARTIFACT "replay-calls" /* the text of responses_store */

/* Times are those of the timeline. */
struct replay_facts {
    bool has_whole_trace; /* the file has every line, and the record had every event */
    int64_t timeline_end_ns;
    int64_t end_ns;
    ARRAY(struct member_spec) members; /* only their names and client URLs */
    /* The record leaves out the later lines of applications that print much. */
    ARRAY(struct recorded_node {
        const char *name;
        uint64_t last_event; /* in which a line of the node was recorded */
    })
    nodes;
    ARRAY(struct timed_verdict {
        enum verdict verdict;
        int64_t time_ns;
    })
    failures;
};

/* Returns false if the text is empty or damaged. `mem` is a pool. */
bool replay_facts_read(struct slice text, struct mem *mem, struct replay_facts *facts);

#endif
