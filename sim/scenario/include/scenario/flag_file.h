/* Reads the flags in a configuration file of etcd (--config-file). */
#ifndef SCENARIO_FLAG_FILE_H
#define SCENARIO_FLAG_FILE_H

#include "scenario/scenario.h"

/* Sets `keys` to all keys that have a value, in lower case, because etcd ignores case. Those of a
 * section follow its name and a dot, and the items of a list have commas between them. Of a
 * repeated key, the last one counts. Returns false if the text is no valid YAML. */
bool flag_file_keys(struct slice text, struct mem *mem, struct flag_list *keys);
/* Returns the keys of the top level and those for TLS, with
 * the names and values that their flags would have. Invalid YAML, which etcd refuses, has none. */
struct flag_list flag_file_read(struct slice text, struct mem *mem);

#endif
