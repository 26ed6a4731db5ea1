/* Names the parts of a chart that --leave-out has taken out of a test. */
#ifndef OUTPUT_LEFT_OUT_H
#define OUTPUT_LEFT_OUT_H

#include "base/slice.h"
#include "base/text_list.h"

struct json;

/* Both write nothing for an empty list. The text follows the label, and is wrapped. */
void left_out_print(struct text_list parts, const char *label, struct buf *out);
void left_out_json(struct text_list parts, struct json *j);

#endif
