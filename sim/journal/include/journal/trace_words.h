#ifndef JOURNAL_TRACE_WORDS_H
#define JOURNAL_TRACE_WORDS_H

/* A trace line `boot` begins with this and the member's ID. That is a part of the format of results
 * files, from which `diff` and reports take the IDs. */
#define TRACE_BOOT_WORDS "member "

#endif
