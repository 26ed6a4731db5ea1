/* The inputs of a run, as keys of the column `knobs`. The commands of applications that a file
 * names are only ever shown, never started. */
#ifndef RESULTDB_INPUTS_H
#define RESULTDB_INPUTS_H

#include "base/json.h"
#include "scenario/inputs.h"

struct sqlite3;

/* Writes the keys into an open object. The caller adds "programs", which also has their versions.
 */
void resultdb_write_inputs(const struct run_inputs *inputs, struct json *j);
/* Returns the inputs of the run with this number, without what cannot be read. */
struct run_inputs resultdb_read_inputs(struct sqlite3 *db, int64_t run, struct mem *mem);

#endif
