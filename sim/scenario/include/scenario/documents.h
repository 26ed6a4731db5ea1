/* YAML as Kubernetes and Helm read it. */
#ifndef SCENARIO_DOCUMENTS_H
#define SCENARIO_DOCUMENTS_H

#include "scenario/tree.h"

/* Like tree_read, but returns a list of all documents. Merge keys and the tags of JSON's types are
 * allowed, and of duplicate keys the last one counts. The caller limits the length of the text. */
struct tree *tree_read_documents(struct slice text, struct diagnostics *m, struct mem *mem);

#endif
