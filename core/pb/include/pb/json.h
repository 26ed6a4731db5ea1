/* Messages as JSON, by their descriptors. */
#ifndef PB_JSON_H
#define PB_JSON_H

#include "pb/pb.h"

struct json; /* defined in base/json.h */

/* Writes a message as etcdctl prints it, which is the form of Go's encoding/json for etcd's
 * structs: fields in the order of their numbers, with their protobuf names, without default values;
 * bytes in base64, enums as numbers, a oneof as an object of its own. pb/json_stream.h writes the
 * form of etcd's gateway. */
void pb_json_write(struct json *json, const ProtobufCMessage *message);
/* Writes only the message's fields, into a JSON object that the caller has begun. */
void pb_json_fields(struct json *json, const ProtobufCMessage *message);

/* Checks the JSON value at the front of `text`, as Go's json.Decoder does; what follows the value
 * is ignored. Returns 0 and sets *value; returns ERR_EOF if there is only white space; ERR_PROTO,
 * and Go's words in `why`, if the value is malformed; ERR_LIMIT, and `why`, if it is nested too
 * deep or has more than values_max values. json-c needs about a kilobyte for an object, and 100
 * bytes for any other value. */
int pb_json_check(struct slice text, uint64_t values_max, struct slice *value,
                  struct buf *why) MUST_CHECK;

/* Reads a value that pb_json_check has accepted, and appends the encoded message. As in etcd,
 * fields may have their protobuf names or those in camel case, numbers may be strings, and unknown
 * fields are ignored. Returns ERR_INVALID, and the words of Go's packages in `why`, if a value does
 * not fit its field. */
int pb_json_read(struct slice value, const ProtobufCMessageDescriptor *type, struct buf *out,
                 struct buf *why) MUST_CHECK;

#endif
