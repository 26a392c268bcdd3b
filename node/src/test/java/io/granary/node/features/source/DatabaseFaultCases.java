package io.granary.node.features.source;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TcpProxy;
import io.granary.sources.Backend;
import io.granary.sources.Backends;
import io.granary.sources.Change;
import io.granary.sources.Outcome;
import io.granary.sources.Row;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceException;
import io.granary.sources.SourceKey;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a source makes of refusals, locks and silent connections of each database. */
abstract class DatabaseFaultCases {

    private static final int TIMEOUT_MS = 2000;
    private static final int CONNECTIONS = 8;

    private final Product product;
    final DatabaseServer server;

    DatabaseFaultCases(Product product) {
        this.product = product;
        server = product.server();
    }

    @BeforeEach
    void createTable() {
        server.execute("""
                drop table if exists fault;
                create table fault (id integer primary key, n integer check (n < 100), price decimal(10,2), day date, \
                word varchar(5), data %s);
                insert into fault values (1, 1, null, null, 'old', null)""".formatted(product.isPostgres() ? "bytea" : "longblob"));
    }

    Backend open(int port) throws Exception {
        return open(port, "64mb");
    }

    Backend open(int port, String maxValue) throws Exception {
        return Backends.open(SourceDefinition.of(List.of(
                "fault", "fault:*", product.url(port), "type", "hash", "user", DatabaseServer.USER, "password", DatabaseServer.PASSWORD,
                "max-loads", Integer.toString(CONNECTIONS), "timeout", Double.toString(TIMEOUT_MS / 1000.0), "max-value", maxValue,
                "write", "behind", "load", "select n, price, day, word, data from fault where id = {1}",
                "save", product.isPostgres() ? """
                        insert into fault values ({1}, {n}, {price}, {day}, {word}, {data}) on conflict (id) do update
                        set n = excluded.n, price = excluded.price, day = excluded.day, word = excluded.word, data = excluded.data"""
                        : "replace into fault values ({1}, {n}, {price}, {day}, {word}, {data})",
                "delete", "delete from fault where id = {1}"), Map.of()), Path.of("none"));
    }

    static SourceKey key(int id) {
        byte[] part = Integer.toString(id).getBytes(StandardCharsets.US_ASCII);
        return new SourceKey(("fault:" + id).getBytes(StandardCharsets.US_ASCII), List.of(part));
    }

    private static Change change(int id, String field, String value) {
        return new Change(key(id), 1, new Row.Fields(Map.of(field, value.getBytes(StandardCharsets.ISO_8859_1))));
    }

    private static List<String> kinds(List<Outcome> outcomes) {
        return outcomes.stream().map(outcome -> outcome.getClass().getSimpleName()).toList();
    }

    @Test
    void aValueThatTheDatabaseNeverTakesIsRefused() throws Exception {
        List<Change> changes = List.of(
                change(2, "n", "5"), change(3, "n", "x"), change(4, "n", "7,5"), change(5, "n", "100"), change(6, "price", "7,5"),
                change(7, "n", "99999999999"), change(8, "day", "nonsense"), change(9, "word", "too long"),
                change(10, "word", "\u0080\u0004"), change(11, "data", "\u0080\u0004"));
        try (Backend backend = open(server.port())) {
            assertThat(kinds(backend.write(changes))).containsExactly(
                    "Written", "Refused", "Refused", "Refused", "Refused", "Refused", "Refused", "Refused", "Refused", "Written");
            server.execute("alter table fault rename to moved");
            assertThat(kinds(backend.write(changes.subList(0, 2)))).containsExactly("Failed", "Failed");
            server.execute("alter table moved rename to fault");
            assertThat(kinds(backend.write(changes.subList(0, 1)))).containsExactly("Written");
        }
    }

    @Test
    void aLockedRowDoesNotHoldUpOthers() throws Exception {
        List<Change> changes = new ArrayList<>();
        for (int i = 1; i <= 100; i++) {
            changes.add(change(i, "n", "5"));
        }
        try (Backend backend = open(server.port()); Connection other = server.connect(); Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.executeQuery("select * from fault where id = 1 for update").close();
            List<Outcome> outcomes = backend.write(changes);
            assertThat(outcomes.getFirst()).isInstanceOf(Outcome.Failed.class);
            assertThat(outcomes.subList(1, outcomes.size())).isNotEmpty().containsOnly(new Outcome.Written());
            other.rollback();
            assertThat(backend.write(changes)).hasSize(100).containsOnly(new Outcome.Written());
        }
    }

    @Test
    void aValueThatEndsItsConnectionDoesNotHoldUpOthers() throws Exception {
        String large = "x".repeat(2 * MySqlServer.PACKET_BYTES);
        try (Backend backend = open(server.port())) {
            List<Outcome> outcomes = backend.write(List.of(change(2, "data", large), change(3, "n", "5")));
            assertThat(outcomes.getFirst()).isInstanceOf(product.isPostgres() ? Outcome.Written.class : Outcome.Unclear.class);
            assertThat(outcomes.get(1)).isEqualTo(new Outcome.Written());
        }
    }

    @Test
    void aConnectionWithoutAnAnswerToTheLoginIsGivenUp() throws Exception {
        try (TcpProxy proxy = new TcpProxy(server.port()); Backend backend = open(proxy.port())) {
            proxy.silenceNewConnections();
            assertThat(loads(backend)).isFalse();
            proxy.heal();
            await().until(() -> loads(backend));
        }
    }

    @Test
    void connectionsToAHostThatHasVanishedAreReplaced() throws Exception {
        try (TcpProxy proxy = new TcpProxy(server.port()); Backend backend = open(proxy.port())) {
            // The pool opens a connection only while loads wait, and one connection may serve them all faster than a login.
            await().until(() -> {
                loadAtOnce(backend);
                return proxy.openConnections() >= CONNECTIONS / 2;
            });
            proxy.silenceOpenConnections();
            long begin = System.nanoTime();
            await().until(() -> loads(backend));
            // one request may have to wait for its whole time, but not one for each connection
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin)).isLessThan(3 * TIMEOUT_MS);
            loadAtOnce(backend);
        }
    }

    /** Runs more concurrent loads than the pool may have connections. */
    private static void loadAtOnce(Backend backend) throws InterruptedException {
        CountDownLatch done = new CountDownLatch(10 * CONNECTIONS);
        for (int i = 0; i < 10 * CONNECTIONS; i++) {
            Thread.ofVirtual().start(() -> {
                if (loads(backend)) {
                    done.countDown();
                }
            });
        }
        assertThat(done.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    private static boolean loads(Backend backend) {
        try {
            return backend.load(key(1)) instanceof Row.Fields;
        } catch (SourceException _) {
            return false;
        }
    }
}
