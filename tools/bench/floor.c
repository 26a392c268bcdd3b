/*
 * The least that a server can do for a SET: one read and one write for each batch of requests. It stores nothing.
 *
 *   floor PORT
 *
 * It takes each '*' for the beginning of a request, and answers +OK. That holds for the SETs of redis-benchmark.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16, REPLY_BYTES = 5, EVENTS_MAX = 256 };

static char requests[READ_BYTES];
static char replies[READ_BYTES * REPLY_BYTES];
static const int on = 1;

static int checked(int result, const char *call) {
    if (result < 0) {
        perror(call);
        exit(1);
    }
    return result;
}

static void watch(int epoll, int socket) {
    struct epoll_event event = {.events = EPOLLIN, .data.fd = socket};
    checked(epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event), "epoll_ctl");
}

static int listen_on(int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int listener = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
    checked(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), "setsockopt");
    /* accepted sockets inherit it */
    checked(setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "setsockopt");
    checked(bind(listener, (struct sockaddr *) &address, sizeof address), "bind");
    checked(listen(listener, SOMAXCONN), "listen");
    return listener;
}

static void serve(int client) {
    ssize_t bytes = read(client, requests, sizeof requests);
    size_t count = 0;
    for (char *at = requests; bytes > 0 && (at = memchr(at, '*', requests + bytes - at)); at++) {
        count++;
    }
    if (bytes <= 0 || send(client, replies, count * REPLY_BYTES, MSG_NOSIGNAL) < 0) {
        close(client);
    }
}

int main(int count, char **arguments) {
    if (count != 2) {
        fputs("usage: floor PORT\n", stderr);
        return 2;
    }
    for (size_t at = 0; at < sizeof replies; at += REPLY_BYTES) {
        memcpy(replies + at, "+OK\r\n", REPLY_BYTES);
    }
    int listener = listen_on(atoi(arguments[1]));
    int epoll = checked(epoll_create1(0), "epoll_create1");
    watch(epoll, listener);
    for (;;) {
        struct epoll_event events[EVENTS_MAX];
        int ready = epoll_wait(epoll, events, EVENTS_MAX, -1);
        for (int i = 0; i < ready; i++) {
            if (events[i].data.fd == listener) {
                watch(epoll, checked(accept(listener, NULL, NULL), "accept"));
            } else {
                serve(events[i].data.fd);
            }
        }
    }
}
