/* The option --image, which gives a program of the user a root directory of its own. */
#ifndef INPUTS_APP_IMAGES_H
#define INPUTS_APP_IMAGES_H

#include "messages/messages.h"
#include "scenario/scenario.h"

/* Reads the images that are not open yet, and checks that each has the program of its command. A
 * bundle without a name supplies a missing command after `--`. A repetition for --twice adds no
 * warnings and needs no checksums. Returns 0, or an error after a message. */
int app_images_open(struct app_commands *apps, bool is_repetition, struct mem *mem,
                    struct messages *messages) MUST_CHECK;

#endif
