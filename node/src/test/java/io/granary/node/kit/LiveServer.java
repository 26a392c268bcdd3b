package io.granary.node.kit;

import static org.awaitility.Awaitility.await;

import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Listening;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.stream.Stream;

/** A server that listens on a port of this machine. */
public interface LiveServer extends Listening, AutoCloseable {

    @Override
    void close();

    /** A client that sends a request and waits for the reply. */
    default Connection connect() {
        try {
            return Connection.to(port());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static LiveServer of(RedisServer server) {
        return new LiveServer() {
            @Override
            public int port() {
                return server.port();
            }

            @Override
            public void close() {
                server.close();
            }
        };
    }

    /** Starts a newer server like {@link Kind#start}. */
    static LiveServer start(NewerServer program, String... directives) {
        return of(program.start(directives));
    }

    /** Gives all slots to a server in cluster mode, and waits until the cluster state is ok. */
    private static LiveServer ownAllSlots(LiveServer server) {
        try (Connection connection = server.connect()) {
            connection.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> connection.ask("CLUSTER", "INFO").text().contains("cluster_state:ok"));
        }
        return server;
    }

    /** The kinds of servers that a test can run on. */
    enum Kind {
        GRANARY {
            @Override
            public LiveServer start(String... directives) {
                // the same persistence as the other kinds
                return TestNode.start(Stream.concat(Stream.of("--appendonly", "no"), Stream.of(directives)).toArray(String[]::new));
            }
        },
        REDIS {
            @Override
            public LiveServer start(String... directives) {
                return of(RedisServer.start(directives));
            }
        },
        /** For tests of behaviour that has changed since Redis 7.0. */
        REDIS_8 {
            @Override
            public LiveServer start(String... directives) {
                return LiveServer.start(NewerServer.REDIS, directives);
            }
        };

        /** Starts a server that stores nothing on disk. Its keys expire only when clients access them. */
        public abstract LiveServer start(String... directives);

        /** Starts a server in cluster mode that owns all slots, and waits until the cluster state is ok. */
        public LiveServer startOwningAllSlots(String... directives) {
            String[] all = Stream.concat(Stream.of("--cluster-enabled", "yes"), Stream.of(directives))
                    .toArray(String[]::new);
            return ownAllSlots(start(all));
        }
    }
}
