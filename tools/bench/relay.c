/*
 * Passes each connection to a port of 127.0.0.1 on to another one, and delays each direction by half of a round trip.
 *
 *   relay PORT TARGET_PORT ROUND_TRIP_MICROSECONDS
 *
 * The bandwidth has no limit. A receiver that does not read stops all connections.
 */
#include "support.h"

#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <unistd.h>

enum { SOCKETS_MAX = 4096, EVENTS_MAX = 256, READ_BYTES = 1 << 18, BACKLOG = 511 };

/* What one read has returned. A chunk without bytes is the end of its direction. */
struct chunk {
    STAILQ_ENTRY(chunk) next;
    int64_t due;
    int receiver;
    size_t bytes;
    char data[];
};

static STAILQ_HEAD(, chunk) in_flight = STAILQ_HEAD_INITIALIZER(in_flight);
static struct { int partner, is_shut; } sockets[SOCKETS_MAX];
static int epoll;

static void watch(int operation, int socket) {
    checked(epoll_ctl(epoll, operation, socket, &(struct epoll_event) {.events = EPOLLIN, .data.fd = socket}), "epoll_ctl");
}

static int listen_on(int port) {
    struct sockaddr_in address = loopback(port);
    /* Accepted connections inherit the option. */
    int listener = without_delay(checked(socket(AF_INET, SOCK_STREAM, 0), "socket"));
    checked(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int) {1}, sizeof(int)), "setsockopt");
    checked(bind(listener, (struct sockaddr *) &address, sizeof address), "bind");
    checked(listen(listener, BACKLOG), "listen");
    watch(EPOLL_CTL_ADD, listener);
    return listener;
}

static void begin_direction(int sender, int receiver) {
    if (sender >= SOCKETS_MAX) {
        fail("too many connections");
    }
    sockets[sender].partner = receiver;
    sockets[sender].is_shut = 0;
    watch(EPOLL_CTL_ADD, sender);
}

static void end_direction(int receiver) {
    int sender = sockets[receiver].partner;
    if (sockets[sender].is_shut) {
        close(sender);
        close(receiver);
    } else {
        shutdown(receiver, SHUT_WR);
        sockets[receiver].is_shut = 1;
    }
}

static void receive(int sender, int64_t delay) {
    static char input[READ_BYTES];
    ssize_t bytes = read(sender, input, sizeof input);
    if (bytes <= 0) {
        bytes = 0;
        watch(EPOLL_CTL_DEL, sender);
    }
    struct chunk *chunk = allocated(malloc(sizeof *chunk + bytes));
    *chunk = (struct chunk) {.due = now() + delay, .receiver = sockets[sender].partner, .bytes = bytes};
    memcpy(chunk->data, input, bytes);
    STAILQ_INSERT_TAIL(&in_flight, chunk, next);
}

/* Returns the nanoseconds until the next chunk is due, or -1 if there is none. */
static int64_t deliver_due(void) {
    for (struct chunk *chunk; (chunk = STAILQ_FIRST(&in_flight)); free(chunk)) {
        int64_t left = chunk->due - now();
        if (left > 0) {
            return left;
        }
        STAILQ_REMOVE_HEAD(&in_flight, next);
        if (chunk->bytes) {
            /* If the receiver has gone, its next read ends the connection. */
            send(chunk->receiver, chunk->data, chunk->bytes, MSG_NOSIGNAL);
        } else {
            end_direction(chunk->receiver);
        }
    }
    return -1;
}

int main(int count, char **arguments) {
    if (count != 4) {
        fail("invalid options; see the comment of relay.c");
    }
    int target_port = atoi(arguments[2]);
    int64_t delay = atol(arguments[3]) * 1000 / 2;
    checked(prctl(PR_SET_TIMERSLACK, 1), "prctl");
    epoll = checked(epoll_create1(0), "epoll_create1");
    for (int listener = listen_on(atoi(arguments[1])); ; ) {
        struct epoll_event events[EVENTS_MAX];
        int ready = await_events(epoll, events, EVENTS_MAX, deliver_due());
        for (int i = 0; i < ready; i++) {
            if (events[i].data.fd == listener) {
                int client = checked(accept(listener, NULL, NULL), "accept"), server = connected_to(target_port);
                begin_direction(client, server);
                begin_direction(server, client);
            } else {
                receive(events[i].data.fd, delay);
            }
        }
    }
}
