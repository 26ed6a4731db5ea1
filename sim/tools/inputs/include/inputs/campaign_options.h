/* The options that all commands with a campaign share. */
#ifndef INPUTS_CAMPAIGN_OPTIONS_H
#define INPUTS_CAMPAIGN_OPTIONS_H

#include "base/text_list.h"
#include "campaign/campaign.h"

/* It is the first field of the struct that the options of such a command fill in. */
struct campaign_line {
    struct campaign_options options;
    bool seeds_given;
    bool jobs_given;
};

/* The option --known. */
struct known_option {
    struct buf list;         /* the entries, and the text of all files */
    struct text_list values; /* as given */
};

/* Returns the defaults for this build of Quorate. */
struct campaign_line campaign_line_of_build(const char *build);

#endif
