/* Writes requests and answers of etcd's API with their fields, as `calls` in a scenario reads them.
 */
#ifndef OUTPUT_CALL_FIELDS_H
#define OUTPUT_CALL_FIELDS_H

#include "pb/pb.h"

/* Appends the fields that do not have their default value, as YAML on one line:
 * {key: a, value: {text: b, bytes: 100}, lease: 7}. Nothing is lost: dots at the end of a value
 * become `bytes`, and binary values become `hex`. */
void output_fields(const ProtobufCMessage *message, struct buf *out);

#endif
