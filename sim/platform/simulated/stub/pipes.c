/* Files by which the threads and processes of a program reach each other: pipes, pairs of sockets,
 * and eventfd. The supervisor knows nothing of them. */
#include <fcntl.h>
#include <linux/limits.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "parts.h"
#include "thread.h"

#define PIPE_BYTES (64 << 10)

/* One end of a pipe or of a pair of sockets, by the index of its file. */
static struct end {
    struct queue unread;
    struct file *peer; /* NULL: the other end is closed */
    bool has_eof;      /* a shutdown has ended the direction toward this end */
} ends[STUB_FILES_MAX];

static size_t room(const struct end *end)
{
    return PIPE_BYTES - ends[end->peer->index].unread.len;
}

long pair_read(struct file *file, const struct iovec *parts, int count, int flags)
{
    struct end *end = &ends[file->index];
    if (end->unread.len == 0) {
        return end->peer == NULL || end->has_eof ? 0 : file_would_block(file, flags);
    }
    if (end->peer != NULL && end->unread.len > PIPE_BYTES - PIPE_BUF) {
        file_changed(end->peer);
    }
    return (long)queue_take(&end->unread, parts, count, (flags & MSG_PEEK) != 0);
}

long pair_write(struct file *file, const struct iovec *parts, int count, int flags)
{
    const struct end *end = &ends[file->index];
    if (end->peer == NULL || ends[end->peer->index].has_eof) {
        if ((flags & MSG_NOSIGNAL) == 0) {
            signal_send(current, SIGPIPE);
        }
        return -EPIPE;
    }
    size_t left = parts_len(parts, count) - current->written;
    if (room(end) < MIN(left, PIPE_BUF)) {
        return file_would_block(file, flags);
    }
    struct queue *queue = &ends[end->peer->index].unread;
    size_t len = MIN(left, room(end));
    parts_gather_from(queue_room(queue, len), parts, current->written, len);
    queue->len += len;
    file_changed(end->peer);
    return file_wrote(file, flags, len, left);
}

long pair_shut(struct file *file, int how)
{
    struct end *end = &ends[file->index];
    end->has_eof = end->has_eof || how != SHUT_WR;
    file_changed(file);
    if (end->peer != NULL && how != SHUT_RD) {
        ends[end->peer->index].has_eof = true;
        file_changed(end->peer);
    }
    return 0;
}

static long pipe_read(struct file *file, const struct iovec *parts, int count)
{
    return pair_read(file, parts, count, 0);
}

static long pipe_write(struct file *file, const struct iovec *parts, int count)
{
    return pair_write(file, parts, count, 0);
}

static size_t pipe_unread(struct file *file)
{
    return ends[file->index].unread.len;
}

static uint32_t pipe_ready(struct file *file)
{
    const struct end *end = &ends[file->index];
    uint32_t events = end->unread.len > 0 ? POLLIN : 0;
    events |= is_socket_pair(file) && (end->has_eof || end->peer == NULL) ? POLLIN | POLLRDHUP : 0;
    if (end->peer == NULL) {
        return events | ((file->flags & O_ACCMODE) == O_WRONLY ? POLLOUT | POLLERR : POLLHUP);
    }
    return events | ((file->flags & O_ACCMODE) != O_RDONLY && room(end) >= PIPE_BUF ? POLLOUT : 0);
}

static void pipe_close(struct file *file)
{
    struct end *end = &ends[file->index];
    if (end->peer != NULL) {
        ends[end->peer->index].peer = NULL;
        file_changed(end->peer);
    }
    end->peer = NULL;
    end->has_eof = false;
    end->unread.len = 0;
}

bool is_socket_pair(const struct file *file)
{
    return file->ops->read == pipe_read && file->ops->mode == S_IFSOCK;
}

static long open_pair(int *fds, int flags, bool is_pipe)
{
    static const struct file_ops pipe_ops = {.mode = S_IFIFO,
                                             .read = pipe_read,
                                             .write = pipe_write,
                                             .ready = pipe_ready,
                                             .unread = pipe_unread,
                                             .close = pipe_close};
    static const struct file_ops pair_ops = {.mode = S_IFSOCK,
                                             .read = pipe_read,
                                             .write = pipe_write,
                                             .ready = pipe_ready,
                                             .unread = pipe_unread,
                                             .close = pipe_close};
    const struct file_ops *ops = is_pipe ? &pipe_ops : &pair_ops;
    flags &= O_NONBLOCK | O_CLOEXEC;
    long first = file_open(ops, flags | (is_pipe ? O_RDONLY : O_RDWR), NULL);
    long second = file_open(ops, flags | (is_pipe ? O_WRONLY : O_RDWR), NULL);
    if (second < 0) {
        file_close(first);
        return second;
    }
    ends[file_of(first)->index].peer = file_of(second);
    ends[file_of(second)->index].peer = file_of(first);
    fds[0] = (int)first;
    fds[1] = (int)second;
    return 0;
}

/* The counter of an eventfd is its `data`. */

static long counter_read(struct file *file, const struct iovec *parts, int count)
{
    if (parts_len(parts, count) < sizeof(file->data)) {
        return -EINVAL;
    }
    if (file->data == NULL) {
        return file_would_block(file, 0);
    }
    parts_scatter(parts, &file->data, sizeof(file->data));
    file->data = NULL;
    return sizeof(file->data);
}

static long counter_write(struct file *file, const struct iovec *parts, int count)
{
    uint64_t added = 0;
    if (parts_len(parts, count) < sizeof(added)) {
        return -EINVAL;
    }
    parts_gather(&added, parts, sizeof(added));
    file->data = (void *)((uint64_t)file->data + added);
    file_changed(file);
    return sizeof(added);
}

static uint32_t counter_ready(struct file *file)
{
    return POLLOUT | (file->data != NULL ? POLLIN : 0);
}

static long open_counter(uint32_t value, int flags)
{
    static const struct file_ops counter_ops = {
        .read = counter_read, .write = counter_write, .ready = counter_ready};
    if ((flags & EFD_SEMAPHORE) != 0) {
        call_missing("with EFD_SEMAPHORE");
    }
    return file_open(&counter_ops, O_RDWR | flags, (void *)(uint64_t)value);
}

long pipes_call(long number, const long *args)
{
    switch (number) {
    case SYS_pipe: return open_pair((int *)args[0], 0, true);
    case SYS_pipe2: return open_pair((int *)args[0], (int)args[1], true);
    case SYS_socketpair:
        if ((args[1] & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) {
            call_missing("for datagrams");
        }
        return open_pair((int *)args[3], (int)args[1], false);
    case SYS_eventfd: return open_counter((uint32_t)args[0], 0);
    case SYS_eventfd2: return open_counter((uint32_t)args[0], (int)args[1]);
    default: return CALL_UNKNOWN;
    }
}
