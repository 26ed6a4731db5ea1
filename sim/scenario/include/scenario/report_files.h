/* The options with which the command after `--` asks its test runner for a report file.
 *
 * The run copies each report to the path that the user has named. The program writes it to another
 * path, so that a replay does not find the report of the first run or its directory. */
#ifndef SCENARIO_REPORT_FILES_H
#define SCENARIO_REPORT_FILES_H

#include "base/mem.h"
#include "base/slice.h"

/* Returns the path of the file or directory that words[index] asks for; NULL: none. */
const char *report_file_path(const char *const *words, size_t index);
/* Returns the name that this report has in the command's own directory. */
const char *report_file_name(size_t index, struct mem *mem);
/* Returns a copy of the words, which end with NULL, whose reports go into this directory. */
const char *const *report_files_redirect(const char *const *words, const char *directory,
                                         struct mem *mem);

#endif
