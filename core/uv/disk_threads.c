/* The threads that carry out disk requests, and how requests reach them and return.
 *
 * Each write to the log waits until a thread has received the request, and until the loop has
 * received the result. With libuv's own pool both take longer, above all beside other processes
 * that compute: libuv 1.44 wakes a thread while it holds the lock that the thread needs first, and
 * after a request the loop gives up its processor until the thread that has woken it has left
 * uv_async_send. Name look-ups, TLS handshakes and long computations stay in libuv's pool, so that
 * they delay no write. */
#include <errno.h>
#include <stdio.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "disk.h"

static void must(int status)
{
    ASSERT(status == 0);
}

/* In the threads ------------------------------------------------------------------------------- */

static void wake_loop(const struct disk_threads *threads)
{
    const uint64_t one = 1;
    ssize_t written;
    do {
        written = write(threads->event, &one, sizeof(one));
    } while (written < 0 && errno == EINTR);
    ASSERT(written == sizeof(one));
}

static void run_thread(void *data)
{
    struct disk_threads *threads = data;
    uv_mutex_lock(&threads->lock);
    while (!threads->stop) {
        struct list *first = list_pop_front(&threads->waiting);
        if (first == NULL) {
            uv_cond_wait(&threads->wake, &threads->lock);
            continue;
        }
        uv_mutex_unlock(&threads->lock);
        struct file_op *op = container_of(first, struct file_op, link);
        op->status = op->run(op);
        uv_mutex_lock(&threads->lock);
        bool is_first = list_empty(&threads->ended);
        list_push_back(&threads->ended, &op->link);
        uv_mutex_unlock(&threads->lock);
        if (is_first) {
            wake_loop(threads);
        }
        uv_mutex_lock(&threads->lock);
    }
    uv_mutex_unlock(&threads->lock);
}

/* In the loop's thread ------------------------------------------------------------------------- */

static void on_event(uv_poll_t *poll, int status, int events)
{
    struct disk_threads *threads = poll->data;
    struct list ended;
    uint64_t count;
    (void)events;
    must(status);
    list_init(&ended);
    ssize_t got = read(threads->event, &count, sizeof(count));
    ASSERT(got == sizeof(count) || errno == EAGAIN || errno == EINTR);
    uv_mutex_lock(&threads->lock);
    list_splice_back(&ended, &threads->ended);
    uv_mutex_unlock(&threads->lock);
    for (struct list *it = list_pop_front(&ended); it != NULL; it = list_pop_front(&ended)) {
        file_op_end(container_of(it, struct file_op, link));
    }
}

void disk_threads_init(struct disk_threads *threads, uv_loop_t *loop)
{
    list_init(&threads->asked);
    list_init(&threads->waiting);
    list_init(&threads->ended);
    must(uv_mutex_init(&threads->lock));
    must(uv_cond_init(&threads->wake));
    threads->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    ASSERT(threads->event >= 0);
    threads->poll.data = threads;
    must(uv_poll_init(loop, &threads->poll, threads->event));
    must(uv_poll_start(&threads->poll, UV_READABLE, on_event));
    for (size_t i = 0; i < DISK_THREADS; i++) {
        int status = uv_thread_create(&threads->threads[i], run_thread, threads);
        if (status != 0) {
            dprintf(
                STDERR_FILENO,
                "pthread_create failed: %s; raise the limit of threads (ulimit -u, TasksMax= in "
                "a systemd unit)\n",
                uv_strerror(status));
            _exit(1);
        }
    }
}

void disk_threads_start(struct disk_threads *threads)
{
    size_t count = 0;
    list_each (it, &threads->asked) {
        count++;
    }
    if (count == 0) {
        return;
    }
    uv_mutex_lock(&threads->lock);
    list_splice_back(&threads->waiting, &threads->asked);
    uv_mutex_unlock(&threads->lock);
    for (size_t i = 0; i < count && i < DISK_THREADS; i++) {
        uv_cond_signal(&threads->wake);
    }
}

void disk_threads_fini(struct disk_threads *threads)
{
    uv_mutex_lock(&threads->lock);
    ASSERT(list_empty(&threads->waiting) && list_empty(&threads->ended));
    threads->stop = true;
    uv_cond_broadcast(&threads->wake);
    uv_mutex_unlock(&threads->lock);
    for (size_t i = 0; i < DISK_THREADS; i++) {
        must(uv_thread_join(&threads->threads[i]));
    }
    uv_cond_destroy(&threads->wake);
    uv_mutex_destroy(&threads->lock);
    close(threads->event);
}
