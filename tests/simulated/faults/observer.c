/* The observer is the driver of a store, so that it can be a member, and also an application.
 *
 * OBSERVE names what it tries: datagrams, burst (many datagrams), connections, disk, machine or
 * names. PEERS has the addresses to try. The store keeps nothing: n1 always leads, and n1 to
 * n$VOTERS vote. */
#include "observer.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void say(const char *format, ...)
{
    char text[200];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    (void)dprintf(STDOUT_FILENO, "@ %s\n", text);
}

int64_t clock_us(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * INT64_C(1000000) + now.tv_nsec / 1000;
}

void sleep_ms(int ms)
{
    nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000L}, NULL);
}

void start_thread(void *(*run)(void *), void *argument)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, run, argument) != 0) {
        abort();
    }
    pthread_detach(thread);
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL ? value : "";
}

static void on_sigterm(int number)
{
    static const char line[] = "@ signal term\n";
    (void)number;
    _exit(write(STDOUT_FILENO, line, sizeof(line) - 1) < 0);
}

static void *read_clocks(void *unused)
{
    for (;; sleep_ms(ROUND_MS)) {
        const int64_t before_us = clock_us(CLOCK_MONOTONIC);
        sleep_ms(1);
        say("late %lld", (long long)(clock_us(CLOCK_MONOTONIC) - before_us - 1000) / 1000);
        say("wall %lld", (long long)clock_us(CLOCK_REALTIME) / 1000);
        say("monotonic %lld", (long long)clock_us(CLOCK_MONOTONIC) / 1000);
    }
    return unused;
}

static void *look_up(void *unused)
{
    for (;; sleep_ms(ROUND_MS)) {
        struct addrinfo *found = NULL;
        char address[INET_ADDRSTRLEN] = "none";
        const int64_t before_us = clock_us(CLOCK_MONOTONIC);
        if (getaddrinfo("name.test", NULL, &(struct addrinfo){.ai_family = AF_INET}, &found) == 0) {
            struct sockaddr_in first;
            memcpy(&first, found->ai_addr, sizeof(first));
            inet_ntop(AF_INET, &first.sin_addr, address, sizeof(address));
            freeaddrinfo(found);
        }
        say("address %s", address);
        say("lookup-ms %lld", (long long)(clock_us(CLOCK_MONOTONIC) - before_us) / 1000);
    }
    return unused;
}

static void *tick(void *unused)
{
    for (;; sleep_ms(ROUND_MS)) {
        say("runs yes");
    }
    return unused;
}

static void observe(const char *subjects, const char *peers)
{
    (void)signal(SIGTERM, on_sigterm);
    (void)signal(SIGPIPE, SIG_IGN);
    if (strstr(subjects, "datagrams") != NULL) {
        observe_datagrams(peers, ROUND_MS);
    }
    if (strstr(subjects, "burst") != NULL) {
        observe_datagrams(peers, 10);
    }
    if (strstr(subjects, "connections") != NULL) {
        observe_connections(peers);
    }
    if (strstr(subjects, "machine") != NULL) {
        start_thread(read_clocks, NULL);
    }
    if (strstr(subjects, "names") != NULL) {
        start_thread(look_up, NULL);
    }
    if (strstr(subjects, "disk") != NULL) {
        observe_disk();
    }
    tick(NULL);
}

static void print_status(void)
{
    const long own = strtol(variable("QUORATE_NAME") + 1, NULL, 10);
    const long voters = strtol(variable("VOTERS"), NULL, 10);
    const char *role = own <= voters ? "follower" : "learner";
    printf("{\"result\":\"ok\",\"role\":\"%s\",\"term\":1,\"voters\":[",
           own == 1 ? "leader" : role);
    for (long i = 1; i <= voters; i++) {
        printf("%s\"10.0.0.%ld\"", i > 1 ? "," : "", i);
    }
    puts("]}");
}

int main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";
    if (strcmp(command, "describe") == 0) {
        puts("{\"protocol\":1,\"name\":\"observer\",\"recovery_seconds\":60,"
             "\"operations\":[\"put\",\"get\",\"status\",\"add\",\"remove\",\"wipe\"]}");
    } else if (strcmp(command, "client") == 0) {
        for (char line[1000]; fgets(line, sizeof(line), stdin) != NULL; (void)fflush(stdout)) {
            if (strstr(line, "\"status\"") != NULL) {
                print_status();
            } else {
                puts("{\"result\":\"ok\",\"value\":\"trial.1\"}");
            }
        }
    } else {
        observe(variable("OBSERVE"), variable("PEERS"));
    }
    return 0;
}
