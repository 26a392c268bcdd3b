/*
 * A client that sends GETs and SETs for random keys to a server or a cluster on 127.0.0.1, and notes how long each request takes.
 *
 *   load [-c CLIENTS] [-k KEYS] [-d VALUE_BYTES] [-s PERCENT_OF_SETS] [-p PIPELINE | -r RATE] [-f] [-o] [-v FILE] [-b FILE] [-1 | -n]
 *        [-u USER -a PASSWORD] PORT
 *
 *   -p  each client sends so many requests, and the next ones when all are answered
 *   -r  all clients together send so many requests a second, without waiting for replies. The time of a request begins when it was due.
 *       So a server that stops for a second is charged with all requests of this second
 *   -f  sets each key once, and ends
 *   -v  the file has VALUE_BYTES for each key. Without it, the values are random bytes
 *   -b  each request is a random batch of this file instead: a line with its numbers of commands and of bytes, and then those bytes
 *   -1  the clients share one connection to each node, and do not wait for each other, as the callers of Lettuce and ioredis do
 *   -n  a client closes its connection when all its requests are answered
 *   -o  the cluster has one shard, so MOVED names the owner of all slots. A node may end if it has no unanswered requests
 *
 * For each line on its standard input, it prints the requests that were answered since the previous line: the number of errors, and then
 * MICROSECONDS:COUNT for each time that occurred, rounded down by less than 1 %. At the end of its input, it waits for all replies and
 * prints a last line. It follows MOVED, and the time of a request includes that.
 */
#include "support.h"

#include <inttypes.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <unistd.h>

enum {
    SLOTS = 16384, NODES_MAX = 16, CLIENTS_MAX = 1000, EVENTS_MAX = 256,
    KEY_BYTES = 16, VALUE_BYTES_MAX = 1 << 20, WORDS_BYTES = 128, LINE_BYTES = 256, READ_BYTES = 1 << 19,
    /* Further requests wait here, and their time runs. */
    UNANSWERED_MAX = 100000,
    LAST_REPLIES_SECONDS_MAX = 60,
    /* Each power of two has so many buckets. */
    STEP_BITS = 7, STEPS = 1 << STEP_BITS, BUCKETS = 64 * STEPS
};

struct batch {
    long commands, bytes;
    char *text;
};

struct request {
    STAILQ_ENTRY(request) next;
    int64_t due;
    int client;
    /* If there is none, the request is a GET or a SET. */
    const struct batch *batch;
    long key;
    /* -1 for a GET */
    int value_bytes;
};

struct connection {
    int socket;
    STAILQ_HEAD(, request) unanswered;
    char *output;
    size_t sent, written, capacity;
    bool awaits_room;
    char line[LINE_BYTES];
    int line_bytes;
    /* What is missing of a value, with its line end. */
    long skipped_bytes;
    /* The replies to the first unanswered request that have arrived, less the missing elements of their arrays. */
    long replies;
};

static long clients = 50, keys = 1000000, value_bytes = 64, set_percent = 25, pipeline = 1, rate;
static bool fills, one_shard, shares_connections, reconnects;
static const char *user = "default", *password;

static int epoll;
static int ports[NODES_MAX];
static uint8_t owners[SLOTS];
static struct connection connections[CLIENTS_MAX][NODES_MAX];
static long unanswered, unanswered_of[CLIENTS_MAX], begun, errors;
static bool ending;
static uint64_t counts[BUCKETS];
static char values[2 * VALUE_BYTES_MAX];
static char *values_of_file;
static struct batch *batches;
static long batch_count;

/* ---- times ---- */

static void note(uint64_t micros) {
    int shift = micros < STEPS ? 0 : 63 - __builtin_clzll(micros) - STEP_BITS;
    counts[shift * STEPS + (micros >> shift)]++;
}

static void report(void) {
    printf("%ld", errors);
    for (int bucket = 0; bucket < BUCKETS; bucket++) {
        int shift = bucket < STEPS ? 0 : bucket / STEPS - 1;
        if (counts[bucket]) {
            printf(" %" PRIu64 ":%" PRIu64, (uint64_t) (bucket - shift * STEPS) << shift, counts[bucket]);
        }
    }
    putchar('\n');
    fflush(stdout);
    memset(counts, 0, sizeof counts);
    errors = 0;
}

/* ---- connections ---- */

static void watch(int operation, int socket, uint32_t events, struct connection *connection) {
    checked(epoll_ctl(epoll, operation, socket, &(struct epoll_event) {.events = events, .data.ptr = connection}), "epoll_ctl");
}

static int node_at(int port) {
    for (int node = 0; node < NODES_MAX; node++) {
        if (ports[node] == port || !ports[node]) {
            ports[node] = port;
            return node;
        }
    }
    fail("too many nodes");
}

static void log_in(int socket) {
    char reply[LINE_BYTES];
    checked(dprintf(socket, "AUTH %s %s\r\n", user, password), "write");
    if (!checked(read(socket, reply, sizeof reply), "read") || reply[0] != '+') {
        fail("the server refuses the login");
    }
}

static struct connection *connections_of(int client) {
    return connections[shares_connections ? 0 : client];
}

static struct connection *connection_of(int client, int node) {
    struct connection *connection = &connections_of(client)[node];
    if (!connection->socket) {
        connection->socket = connected_to(ports[node]);
        STAILQ_INIT(&connection->unanswered);
        if (password) {
            log_in(connection->socket);
        }
        watch(EPOLL_CTL_ADD, connection->socket, EPOLLIN, connection);
    }
    return connection;
}

static void disconnect(struct connection *connection) {
    close(connection->socket);
    connection->socket = 0;
}

static void flush(struct connection *connection) {
    if (connection->sent == connection->written) {
        return;
    }
    ssize_t bytes = send(
            connection->socket, connection->output + connection->sent, connection->written - connection->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    connection->sent += bytes < 0 && errno == EAGAIN ? 0 : checked(bytes, "send");
    bool awaits_room = connection->sent < connection->written;
    if (!awaits_room) {
        connection->sent = connection->written = 0;
    }
    if (awaits_room != connection->awaits_room) {
        connection->awaits_room = awaits_room;
        watch(EPOLL_CTL_MOD, connection->socket, awaits_room ? EPOLLIN | EPOLLOUT : EPOLLIN, connection);
    }
}

/* ---- requests ---- */

/* CRC16 with the polynomial of XMODEM. */
static int slot_of(const char *key) {
    uint16_t crc = 0;
    for (int i = 0; i < KEY_BYTES; i++) {
        crc ^= key[i] << 8;
        for (int bit = 0; bit < 8; bit++) {
            crc = crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0);
        }
    }
    return crc % SLOTS;
}

/* Adds a request to the output for the owner of its key, and returns this connection. */
static struct connection *encode(struct request *request) {
    char key[WORDS_BYTES];
    sprintf(key, "key:%012ld", request->key);
    struct connection *connection = connection_of(request->client, ports[1] ? owners[slot_of(key)] : 0);
    size_t needed = connection->written + (request->batch ? request->batch->bytes : WORDS_BYTES + value_bytes);
    if (needed > connection->capacity) {
        connection->capacity = 2 * needed;
        connection->output = allocated(realloc(connection->output, connection->capacity));
    }
    char *at = connection->output + connection->written;
    if (request->batch) {
        at = mempcpy(at, request->batch->text, request->batch->bytes);
    } else if (request->value_bytes < 0) {
        at += sprintf(at, "*2\r\n$3\r\nGET\r\n$%d\r\n%s\r\n", KEY_BYTES, key);
    } else {
        at += sprintf(at, "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n", KEY_BYTES, key, request->value_bytes);
        const char *value = values_of_file ? values_of_file + request->key * value_bytes : values + request->key % VALUE_BYTES_MAX;
        at = stpcpy(mempcpy(at, value, request->value_bytes), "\r\n");
    }
    connection->written = at - connection->output;
    STAILQ_INSERT_TAIL(&connection->unanswered, request, next);
    return connection;
}

static struct connection *begin(int client, int64_t due) {
    struct request *request = allocated(malloc(sizeof *request));
    request->due = due;
    request->client = client;
    request->batch = batches ? &batches[random() % batch_count] : NULL;
    request->key = fills ? begun : random() % keys;
    request->value_bytes = fills || random() % 100 < set_percent ? value_bytes : -1;
    unanswered++;
    unanswered_of[client]++;
    begun++;
    ending |= fills && begun == keys;
    return encode(request);
}

static void flush_client(int client) {
    for (int node = 0; node < NODES_MAX && ports[node]; node++) {
        flush(&connections_of(client)[node]);
    }
}

static void send_pipeline(int client) {
    int64_t due = now();
    for (int i = 0; i < pipeline && !ending; i++) {
        begin(client, due);
    }
    flush_client(client);
}

static int64_t next_due(int64_t start) {
    return start + begun / rate * SECOND + begun % rate * SECOND / rate;
}

/*
 * Sends the requests that are due. Returns the nanoseconds until the next one, or a second if that has to wait for replies.
 * Late requests of a connection share one system call, and those that become due meanwhile wait until the replies were read. Otherwise
 * this program would never catch up on a busy machine, and would charge the server with its own delay.
 */
static int64_t send_due(int64_t start) {
    long first = begun;
    for (int64_t time = now(); !ending && unanswered < UNANSWERED_MAX && next_due(start) <= time; ) {
        begin(begun % clients, next_due(start));
    }
    for (long request = first; request < begun && request < first + clients; request++) {
        flush_client(request % clients);
    }
    int64_t left = ending || unanswered >= UNANSWERED_MAX ? SECOND : next_due(start) - now();
    return left > 0 ? left : 0;
}

/* ---- replies ---- */

/* Takes a reply, an element of one, or the header of an array. */
static void answered(struct connection *connection) {
    struct request *request = STAILQ_FIRST(&connection->unanswered);
    if (!request) {
        fail("a reply without a request");
    }
    if (connection->line[0] == '-') {
        unsigned slot, port;
        if (!request->batch && sscanf(connection->line, "-MOVED %u %*[^:]:%u", &slot, &port) == 2 && slot < SLOTS) {
            memset(one_shard ? owners : owners + slot, node_at(port), one_shard ? SLOTS : 1);
            STAILQ_REMOVE_HEAD(&connection->unanswered, next);
            flush(encode(request));
            return;
        }
        if (!errors++) {
            fprintf(stderr, "load: %s", connection->line);
        }
    } else if (connection->line[0] == '*' && connection->line[1] != '-') {
        connection->replies -= atol(connection->line + 1);
    }
    if (++connection->replies < (request->batch ? request->batch->commands : 1)) {
        return;
    }
    connection->replies = 0;
    STAILQ_REMOVE_HEAD(&connection->unanswered, next);
    note((now() - request->due) / 1000);
    int client = request->client;
    free(request);
    unanswered--;
    if (--unanswered_of[client]) {
        return;
    }
    if (reconnects) {
        disconnect(connection);
    }
    if (!rate) {
        send_pipeline(client);
    }
}

static void receive(struct connection *connection) {
    static char input[READ_BYTES];
    long bytes = checked(read(connection->socket, input, sizeof input), "read");
    if (!bytes) {
        if (!one_shard || !STAILQ_EMPTY(&connection->unanswered)) {
            fail("the server has closed a connection");
        }
        disconnect(connection);
    }
    for (long at = 0; at < bytes; ) {
        if (connection->skipped_bytes) {
            long part = bytes - at < connection->skipped_bytes ? bytes - at : connection->skipped_bytes;
            at += part;
            connection->skipped_bytes -= part;
        } else {
            char next = input[at++];
            if (connection->line_bytes < LINE_BYTES - 1) {
                connection->line[connection->line_bytes++] = next;
            }
            if (next != '\n') {
                continue;
            }
            connection->line[connection->line_bytes] = 0;
            connection->line_bytes = 0;
            if (connection->line[0] == '$' && connection->line[1] != '-') {
                connection->skipped_bytes = atol(connection->line + 1) + 2;
            }
        }
        if (!connection->skipped_bytes) {
            answered(connection);
        }
    }
}

/* ---- the program ---- */

static void read_input(void) {
    char next;
    if (!checked(read(STDIN_FILENO, &next, 1), "read")) {
        ending = true;
        watch(EPOLL_CTL_DEL, STDIN_FILENO, 0, NULL);
        alarm(LAST_REPLIES_SECONDS_MAX);
    } else if (next == '\n') {
        report();
    }
}

static void read_values(const char *name) {
    FILE *file = fopen(name, "rb");
    values_of_file = allocated(calloc(keys, value_bytes));
    if (!file || fread(values_of_file, value_bytes, keys, file) != (size_t) keys) {
        fail("the file of values is missing or too short");
    }
    fclose(file);
}

static void read_batches(const char *name) {
    FILE *file = fopen(name, "rb");
    for (struct batch batch; file && fscanf(file, "%ld %ld\n", &batch.commands, &batch.bytes) == 2; ) {
        batch.text = allocated(malloc(batch.bytes));
        if (fread(batch.text, batch.bytes, 1, file) != 1) {
            fail("the file of batches is too short");
        }
        batches = allocated(reallocarray(batches, batch_count + 1, sizeof batch));
        batches[batch_count++] = batch;
    }
    if (!batches) {
        fail("the file of batches is missing or empty");
    }
    fclose(file);
    /* Otherwise each run would repeat the keys of the previous one. */
    srandom(getpid());
}

static void read_options(int count, char **arguments) {
    const char *file = NULL;
    for (int option; (option = getopt(count, arguments, "c:k:d:s:p:r:fov:b:1nu:a:")) != -1; ) {
        switch (option) {
            case 'c': clients = atol(optarg); break;
            case 'k': keys = atol(optarg); break;
            case 'd': value_bytes = atol(optarg); break;
            case 's': set_percent = atol(optarg); break;
            case 'p': pipeline = atol(optarg); break;
            case 'r': rate = atol(optarg); break;
            case 'f': fills = true; break;
            case 'o': one_shard = true; break;
            case 'v': file = optarg; break;
            case 'b': read_batches(optarg); break;
            case '1': shares_connections = true; break;
            case 'n': reconnects = true; break;
            case 'u': user = optarg; break;
            case 'a': password = optarg; break;
            default: exit(2);
        }
    }
    if (optind != count - 1 || clients < 1 || clients > CLIENTS_MAX || keys < 1 || keys > RAND_MAX || value_bytes < 0
            || value_bytes > VALUE_BYTES_MAX || pipeline < 1 || rate < 0) {
        fail("invalid options; see the comment of load.c");
    }
    ports[0] = atoi(arguments[optind]);
    if (file) {
        read_values(file);
    }
}

int main(int count, char **arguments) {
    read_options(count, arguments);
    /* A server cannot compress them. */
    for (size_t i = 0; i < sizeof values; i++) {
        values[i] = random();
    }
    checked(prctl(PR_SET_TIMERSLACK, 1), "prctl");
    epoll = checked(epoll_create1(0), "epoll_create1");
    if (!fills) {
        watch(EPOLL_CTL_ADD, STDIN_FILENO, EPOLLIN, NULL);
    }
    for (int client = 0; client < clients; client++) {
        connection_of(client, 0);
    }
    for (int client = 0; client < clients && !rate; client++) {
        send_pipeline(client);
    }
    for (int64_t start = now(); !ending || unanswered; ) {
        struct epoll_event events[EVENTS_MAX];
        int ready = await_events(epoll, events, EVENTS_MAX, rate ? send_due(start) : SECOND);
        for (int i = 0; i < ready; i++) {
            if (!events[i].data.ptr) {
                read_input();
            } else if (events[i].events == EPOLLOUT) {
                flush(events[i].data.ptr);
            } else {
                receive(events[i].data.ptr);
            }
        }
    }
    report();
}
