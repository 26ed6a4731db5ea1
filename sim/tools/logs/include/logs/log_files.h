/* Reads a file or a pipe that may be a log of any size. Each function returns 0, or an error after
 * a message. */
#ifndef LOGS_LOG_FILES_H
#define LOGS_LOG_FILES_H

#include <stdio.h>

#include "logs/reader.h"
#include "messages/messages.h"

/* A file that ends within so many bytes is whole in `head`. */
#define LOG_HEAD_BYTES (((size_t)1 << 20) + 2)

struct log_input {
    const char *path;
    FILE *file;
    struct messages *messages;
    struct buf head;
    uint64_t hash; /* of all that was read */
};

/* Opens the path, or standard input for "-", and reads its head. */
int log_input_open(struct log_input *in, const char *path, struct mem *mem,
                   struct messages *messages) MUST_CHECK;
/* Passes the whole file to the reader, between log_begin_file and log_end_file. */
int log_input_feed(struct log_input *in, struct log_reader *reader) MUST_CHECK;
void log_input_close(struct log_input *in);
/* Returns the program that unpacks the file; NULL: it is not compressed. */
const char *log_input_unpacker(const struct log_input *in);

#endif
