/* Watches over sockets, and the puts that they observe.
 *
 * There are 1,000 watches of one key and 1,000 of a prefix each, 100 to a stream, as etcd's own
 * benchmark has them. Puts go to the one key and to a key of each prefix in turn, so both groups
 * receive the same number of events.
 *
 *   bench_watch watches HOST:PORT RUN PUTS
 *       Prints "ready" when all watches exist, and ends when each has received its events of PUTS
 *       puts, a multiple of 1,001. Fails if an event is missing, comes twice or is out of order.
 *       Prints the number of events, and the median, 99th percentile and maximum of the
 *       milliseconds from the moment when a put was due until a watch had its event.
 *   bench_watch silent HOST:PORT RUN STREAMS
 *       Prints "ready" when each of STREAMS connections has a watch of all keys of RUN. Then reads
 *       nothing until standard input ends.
 *   bench_watch puts HOST:PORT RUN PUTS RATE
 *       Sends RATE puts per second, unless 256 are unanswered. Prints the seconds that it took,
 *       and the most milliseconds by which a put was sent later than it was due.
 *   bench_watch crowd HOST:PORT overlap|prefixes WATCHES
 *       Creates watches whose different ranges contain one key, or that have a prefix with a key
 *       each, and prints "ready". After a line of input it puts the key, or deletes all keys, and
 *       prints "ready" when each watch has its event. Ends with standard input.
 *
 * RUN is a word: runs with different words have different keys. */
#define _GNU_SOURCE
#include "link.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define GROUP       1000
#define KEYS        (GROUP + 1)
#define PER_STREAM  100
#define STREAMS     (2 * GROUP / PER_STREAM)
#define VALUE_BYTES 128
#define MESSAGE_MAX ((size_t)1 << 20)
#define PATIENCE_MS 30000

/* A connection with one stream. */
struct watcher {
    struct link link;
    uint64_t versions[PER_STREAM]; /* newest version of its key that each watch has received */
    size_t created;
    bool counts; /* each watch expects one event, of any version */
    size_t events;
    size_t have; /* number of bytes of an incomplete message */
    uint8_t message[MESSAGE_MAX];
};

static struct {
    uint64_t events;
    uint64_t events_max;
    uint32_t *delays_us;
} seen;

static void take_event(uint64_t *version, const uint8_t *at, const uint8_t *end)
{
    struct field field;
    uint64_t got = 0;
    int64_t due_ns = 0;
    while (field_next(&at, end, &field)) {
        if (field.number == 2 && field.bytes != NULL) { /* field 2 is the key-value pair */
            const uint8_t *kv = field.bytes;
            const uint8_t *kv_end = kv + field.value;
            while (field_next(&kv, kv_end, &field)) {
                if (field.number == 4) {
                    got = field.value;
                } else if (field.number == 5 && field.value == VALUE_BYTES) {
                    memcpy(&due_ns, field.bytes, sizeof(due_ns));
                }
            }
        }
    }
    if (got != *version + 1 || seen.events == seen.events_max) {
        fail("version %llu of a key follows version %llu", (unsigned long long)got,
             (unsigned long long)*version);
    }
    *version = got;
    seen.delays_us[seen.events++] = (uint32_t)((now_ns() - due_ns) / 1000);
}

static void take_response(struct watcher *w, const uint8_t *at, const uint8_t *end)
{
    struct field field;
    uint64_t id = 0;
    while (field_next(&at, end, &field)) {
        if (field.number == 2) {
            id = field.value;
        } else if (field.number == 3) {
            w->created++;
        } else if (field.number == 4) {
            fail("a watch was canceled");
        } else if (field.number == 11 && id < PER_STREAM && w->counts) {
            if (w->versions[id]++ > 0) {
                fail("a watch has received a second event");
            }
            w->events++;
        } else if (field.number == 11 && id < PER_STREAM) {
            take_event(&w->versions[id], field.bytes, field.bytes + field.value);
        }
    }
}

static void on_data(struct link *l, const uint8_t *bytes, size_t len, bool first)
{
    struct watcher *w = (struct watcher *)(void *)l;
    (void)first;
    if (w->have + len > MESSAGE_MAX) {
        fail("a response is too large");
    }
    memcpy(w->message + w->have, bytes, len);
    w->have += len;
    size_t at = 0;
    while (w->have - at >= 5) {
        const uint8_t *head = w->message + at;
        size_t size =
            (size_t)head[1] << 24 | (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
        if (w->have - at < 5 + size) {
            break;
        }
        take_response(w, head + 5, head + 5 + size);
        at += 5 + size;
    }
    memmove(w->message, w->message + at, w->have - at);
    w->have -= at;
}

/* Writes the key of the i-th put of a run, and returns its length. */
static size_t key_of(char *key, size_t size, const char *run, uint64_t i)
{
    uint64_t n = i % KEYS;
    int len = n == GROUP ? snprintf(key, size, "/%s/one", run)
                         : snprintf(key, size, "/%s/%03llu/key", run, (unsigned long long)n);
    return (size_t)len;
}

static void create_range(struct watcher *w, uint32_t stream, const char *key, const char *end)
{
    uint8_t range[144];
    uint8_t message[160];
    size_t size = bytes_field(range, 1, key, strlen(key));
    if (end != NULL) {
        size += bytes_field(range + size, 2, end, strlen(end));
    }
    link_message(&w->link, stream, message, bytes_field(message, 1, range, size), false);
}

static void create(struct watcher *w, uint32_t stream, const char *key, size_t len, bool prefix)
{
    char from[64] = "";
    char end[64] = "";
    memcpy(from, key, len);
    memcpy(end, key, len);
    end[len - 1]++;
    create_range(w, stream, from, prefix ? end : NULL);
}

static struct watcher *connect_watcher(const char *address, uint32_t *stream)
{
    struct watcher *w = calloc(1, sizeof(*w));
    if (w == NULL) {
        fail("no memory");
    }
    w->link.data = on_data;
    link_connect(&w->link, address);
    *stream = link_open(&w->link, "/etcdserverpb.Watch/Watch");
    return w;
}

static void wait_for_created(struct watcher *w, size_t count)
{
    while (w->created < count) {
        link_pump(&w->link);
    }
    link_flush(&w->link);
}

static void tell_ready(void)
{
    puts("ready");
    fflush(stdout);
}

static int by_size(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void watch(const char *address, const char *run, uint64_t count)
{
    static struct watcher *watchers[STREAMS];
    struct pollfd fds[STREAMS];
    seen.events_max = count / KEYS * 2 * GROUP;
    seen.delays_us = calloc(seen.events_max + 1, sizeof(*seen.delays_us));
    if (seen.delays_us == NULL || count % KEYS != 0 || count == 0) {
        fail("no memory, or a wrong number of puts");
    }
    for (size_t i = 0; i < STREAMS; i++) {
        uint32_t stream;
        watchers[i] = connect_watcher(address, &stream);
        for (uint64_t n = i * PER_STREAM; n < (i + 1) * PER_STREAM; n++) {
            char key[48];
            size_t len = key_of(key, sizeof(key), run, n < GROUP ? n : GROUP);
            /* The prefix of a watch is the key of the puts without its last word, `key`. */
            create(watchers[i], stream, key, n < GROUP ? len - 3 : len, n < GROUP);
        }
        wait_for_created(watchers[i], PER_STREAM);
        fds[i] = (struct pollfd){.fd = watchers[i]->link.fd, .events = POLLIN};
    }
    tell_ready();
    while (seen.events < seen.events_max) {
        if (poll(fds, STREAMS, PATIENCE_MS) <= 0) {
            fail("%llu of %llu events are missing",
                 (unsigned long long)(seen.events_max - seen.events),
                 (unsigned long long)seen.events_max);
        }
        for (size_t i = 0; i < STREAMS; i++) {
            if (fds[i].revents != 0) {
                link_pump(&watchers[i]->link);
                link_flush(&watchers[i]->link);
            }
        }
    }
    qsort(seen.delays_us, seen.events, sizeof(*seen.delays_us), by_size);
    printf("%llu %.3f %.3f %.3f\n", (unsigned long long)seen.events,
           seen.delays_us[seen.events / 2] / 1e3, seen.delays_us[seen.events * 99 / 100] / 1e3,
           seen.delays_us[seen.events - 1] / 1e3);
}

static void be_silent(const char *address, const char *run, uint64_t count)
{
    char prefix[48];
    char byte;
    int len = snprintf(prefix, sizeof(prefix), "/%s/", run);
    for (uint64_t i = 0; i < count; i++) {
        uint32_t stream;
        struct watcher *w = connect_watcher(address, &stream);
        create(w, stream, prefix, (size_t)len, true);
        wait_for_created(w, 1);
    }
    tell_ready();
    while (read(STDIN_FILENO, &byte, 1) > 0) {
    }
}

static void crowd(const char *address, bool overlap, size_t streams)
{
    static struct link writer;
    struct watcher **watchers = calloc(streams, sizeof(*watchers));
    uint8_t message[64];
    char key[48];
    if (watchers == NULL) {
        fail("no memory");
    }
    link_connect(&writer, address);
    for (size_t n = 0; n < streams * PER_STREAM && !overlap; n++) {
        size_t len = (size_t)snprintf(key, sizeof(key), "w%zu/k", n);
        link_call(&writer, "/etcdserverpb.KV/Put", message, bytes_field(message, 1, key, len));
        link_wait(&writer, n % IN_FLIGHT == 0 ? 0 : IN_FLIGHT);
    }
    link_wait(&writer, 0);
    for (size_t i = 0; i < streams; i++) {
        uint32_t stream;
        watchers[i] = connect_watcher(address, &stream);
        watchers[i]->counts = true;
        for (size_t n = i * PER_STREAM; n < (i + 1) * PER_STREAM; n++) {
            size_t len = (size_t)snprintf(key, sizeof(key), "w%zu/", n);
            if (overlap) {
                create_range(watchers[i], stream, "w", key);
            } else {
                create(watchers[i], stream, key, len, true);
            }
        }
        wait_for_created(watchers[i], PER_STREAM);
    }
    tell_ready();
    (void)getchar();
    size_t len = bytes_field(message, 1, "w", 1);
    len += bytes_field(message + len, 2, "x", 1); /* the value, or the end of the range */
    link_call(&writer, overlap ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/DeleteRange", message,
              len);
    link_wait(&writer, 0);
    alarm(PATIENCE_MS / 1000);
    for (size_t i = 0; i < streams; i++) {
        while (watchers[i]->events < PER_STREAM) {
            link_pump(&watchers[i]->link);
        }
    }
    tell_ready();
    (void)getchar();
}

/* Reads answers until the clock shows `until_ns`. */
static void wait_until(struct link *l, int64_t until_ns)
{
    link_flush(l);
    for (int64_t left_ns = until_ns - now_ns(); left_ns > 0; left_ns = until_ns - now_ns()) {
        struct pollfd input = {.fd = l->fd, .events = POLLIN};
        const struct timespec wait = {left_ns / 1000000000, left_ns % 1000000000};
        if (ppoll(&input, 1, &wait, NULL) > 0) {
            link_pump(l);
        }
    }
}

static void put(const char *address, const char *run, uint64_t count, uint64_t rate)
{
    static struct link link;
    uint8_t value[VALUE_BYTES] = {0};
    link_connect(&link, address);
    int64_t begin_ns = now_ns();
    int64_t latest_ns = 0;
    for (uint64_t i = 0; i < count; i++) {
        char key[48];
        uint8_t message[VALUE_BYTES + 64];
        int64_t due_ns = begin_ns + (int64_t)(i * 1000000000 / rate);
        int64_t late_ns = now_ns() - due_ns;
        latest_ns = late_ns > latest_ns ? late_ns : latest_ns;
        if (late_ns < 0) {
            wait_until(&link, due_ns);
        }
        memcpy(value, &due_ns, sizeof(due_ns));
        size_t len = bytes_field(message, 1, key, key_of(key, sizeof(key), run, i));
        len += bytes_field(message + len, 2, value, VALUE_BYTES);
        link_call(&link, "/etcdserverpb.KV/Put", message, len);
        link_wait(&link, IN_FLIGHT);
    }
    link_wait(&link, 0);
    printf("%.3f %.3f\n", (double)(now_ns() - begin_ns) / 1e9, (double)latest_ns / 1e6);
}

int main(int argc, char **argv)
{
    const char *command = argc > 4 ? argv[1] : "";
    uint64_t number = argc > 4 ? strtoull(argv[4], NULL, 10) : 0;
    if (argc == 5 && strcmp(command, "watches") == 0) {
        watch(argv[2], argv[3], number);
    } else if (argc == 5 && strcmp(command, "silent") == 0) {
        be_silent(argv[2], argv[3], number);
    } else if (argc == 5 && strcmp(command, "crowd") == 0) {
        crowd(argv[2], strcmp(argv[3], "overlap") == 0, number / PER_STREAM);
    } else if (argc == 6 && strcmp(command, "puts") == 0 && atoi(argv[5]) > 0) {
        put(argv[2], argv[3], number, strtoull(argv[5], NULL, 10));
    } else {
        fail("see the head of bench_watch.c");
    }
    return 0;
}
