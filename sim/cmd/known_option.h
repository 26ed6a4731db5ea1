/* The option --known, and the files of lists that it and other options name. */
#ifndef CMD_KNOWN_OPTION_H
#define CMD_KNOWN_OPTION_H

#include "inputs/campaign_options.h"
#include "journal/known.h"
#include "messages/messages.h"

/* `what` is the name of the command; `field` is a struct known_option. */
#define KNOWN_OPTION(type, field, what)                                                            \
    {                                                                                              \
        .name = "--known", .value = "FILE|ENTRY,...", .take = known_option_take,                   \
        .at = offsetof(type, field), .repeats = true,                                              \
        .text =                                                                                    \
            "failures that should not fail the " what ". ENTRY is a fingerprint, with or "         \
            "without its cause (a trailing `*` is a wildcard), a rule ID, the name or issue "      \
            "number of a known etcd bug, or " KNOWN_ETCD_BUGS " for all known bugs of the tested " \
            "version. FILE has one entry per line, optionally preceded by a scenario name; # "     \
            "starts a comment"                                                                     \
    }

/* Appends the file to a list. Returns ERR_USAGE after a message if it cannot be read. */
int list_option_read(const char *path, struct buf *into, struct messages *messages);
/* A file takes precedence over entries with the same name. */
int known_option_take(void *into, const char *value, struct messages *messages);

#endif
