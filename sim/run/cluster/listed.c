/* This file does not include cluster.h, because core's membership.h has a different `struct
 * member`. */
#include "listed.h"

#include "membership/membership.h"

member_id_t listed_member_id(const char *peer_url, const char *token)
{
    struct member_urls urls = {.count = 1};
    urls.at[0] = slice_str(peer_url);
    return membership_member_id(&urls, slice_str(token), -1);
}
