#include "inputs/campaign_options.h"

#include "campaign/cpu_count.h"

struct campaign_line campaign_line_of_build(const char *build)
{
    return (struct campaign_line){
        .options = {
            .jobs = cpu_count_usable(CAMPAIGN_JOBS_MAX), .shard = 1, .shards = 1, .build = build}};
}
