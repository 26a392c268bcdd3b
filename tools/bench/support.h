/* What load.c and relay.c share. A failure ends the program. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>

static const int64_t SECOND = 1000000000;

static _Noreturn void fail(const char *reason) {
    fprintf(stderr, "%s: %s\n", program_invocation_short_name, reason);
    exit(1);
}

static int checked(int result, const char *call) {
    if (result < 0) {
        perror(call);
        exit(1);
    }
    return result;
}

static void *allocated(void *memory) {
    if (!memory) {
        fail("out of memory");
    }
    return memory;
}

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

static struct sockaddr_in loopback(int port) {
    return (struct sockaddr_in) {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int without_delay(int socket) {
    checked(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int) {1}, sizeof(int)), "setsockopt");
    return socket;
}

static int connected_to(int port) {
    struct sockaddr_in address = loopback(port);
    int connection = without_delay(checked(socket(AF_INET, SOCK_STREAM, 0), "socket"));
    checked(connect(connection, (struct sockaddr *) &address, sizeof address), "connect");
    return connection;
}

/* Returns the number of events. A negative timeout is none. */
static int await_events(int epoll, struct epoll_event *events, int events_max, int64_t nanos) {
    int ready = epoll_pwait2(epoll, events, events_max, nanos < 0 ? NULL : &(struct timespec) {nanos / SECOND, nanos % SECOND}, NULL);
    return checked(ready < 0 && errno == EINTR ? 0 : ready, "epoll_pwait2");
}
