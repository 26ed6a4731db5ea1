#include "logs/log_files.h"

#include <errno.h>

#include "base/hash.h"
#include "base/macros.h"

#define PROGRESS_BYTES ((uint64_t)256 << 20)

static int read_piece(struct log_input *in)
{
    buf_clear(&in->head);
    in->head.len = fread(buf_reserve(&in->head, LOG_HEAD_BYTES), 1, LOG_HEAD_BYTES, in->file);
    in->hash = hash64(in->head.ptr, in->head.len, in->hash);
    if (ferror(in->file) != 0) {
        messages_error(in->messages, "%s: cannot be read: %s", in->path, strerror(errno));
        return ERR_IO;
    }
    return 0;
}

int log_input_open(struct log_input *in, const char *path, struct mem *mem,
                   struct messages *messages)
{
    *in = (struct log_input){.path = path,
                             .file = strcmp(path, "-") == 0 ? stdin : fopen(path, "rb"),
                             .head.mem = mem,
                             .messages = messages};
    if (in->file == NULL) {
        messages_error(messages, "%s: %s", path, strerror(errno));
        return ERR_IO;
    }
    int err = read_piece(in);
    if (err != 0) {
        log_input_close(in);
    }
    return err;
}

int log_input_feed(struct log_input *in, struct log_reader *reader)
{
    int err = 0;
    for (uint64_t bytes = 0; err == 0; err = read_piece(in)) {
        log_feed(reader, buf_slice(&in->head));
        if (in->head.len < LOG_HEAD_BYTES) {
            break;
        }
        bytes += in->head.len;
        if (bytes % PROGRESS_BYTES < LOG_HEAD_BYTES) {
            messages_add(in->messages, "%s: %lluMiB read\n", in->path,
                         (unsigned long long)(bytes >> 20));
        }
    }
    return err;
}

void log_input_close(struct log_input *in)
{
    if (in->file != stdin) {
        (void)fclose(in->file);
    }
    buf_fini(&in->head);
}

const char *log_input_unpacker(const struct log_input *in)
{
    static const struct {
        const char *magic;
        const char *program;
    } formats[] = {{"\x1f\x8b", "zcat"},
                   {"\x28\xb5\x2f\xfd", "zstdcat"},
                   {"\xfd"
                    "7zXZ",
                    "xzcat"},
                   {"BZh9", "bzcat"},
                   {"PK\x03\x04", "unzip -p"},
                   {"LPKSHHRH", "journalctl --file"}};
    for (size_t i = 0; i < COUNT(formats); i++) {
        if (slice_starts_with(buf_slice(&in->head), formats[i].magic)) {
            return formats[i].program;
        }
    }
    return NULL;
}
