package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.kit.Connection;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The clients of the standalone server do not notice that another node serves it, if the old owner has given up its slot in order: no
 * error, no closed connection, and every request runs once. This holds at the old owner, at the new one, and at a third node.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class StandaloneMoveTest {

    private static final int SUBSCRIBERS = 300;
    private static final int SCANNED = 2000;

    private EmbeddedCluster cluster;
    private OwnerChanges changes;
    private final List<Integer> ports = new ArrayList<>();

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(3, 1);
        changes = new OwnerChanges(cluster);
        cluster.nodes().forEach(node -> ports.add(StandalonePorts.open(node)));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void aFailoverByAnOperatorIsNotNoticed() throws Exception {
        outlive(changes::failOver);
    }

    @Test
    void aMoveOfTheSlotIsNotNoticed() throws Exception {
        outlive(changes::move);
    }

    /** The client has the replies to the requests of its open transaction. It must not get them again if writes wait at the new owner. */
    @Test
    void eachReplyBelongsToItsRequestWhileWritesWaitAtTheNewOwner() {
        executeBehindAPause(operators -> operators.forEach(operator -> assertThat(operator.cli("CLIENT", "UNPAUSE")).isEqualTo("OK")));
    }

    /** The requests that wait at the second owner run at the third one. */
    @Test
    void eachReplyBelongsToItsRequestAfterTwoChanges() {
        executeBehindAPause(_ -> changes.failOver());
    }

    /** @param goOn lets the transactions run that wait at the new owner */
    private void executeBehindAPause(Consumer<List<Connection>> goOn) {
        EmbeddedNode before = changes.owner();
        List<Connection> clients = ports.stream().map(Connection::raw).toList();
        List<Connection> operators = cluster.nodes().stream().filter(node -> node != before)
                .map(node -> Connection.raw(node.port())).toList();
        try {
            for (Connection client : clients) {
                assertThat(client.cli("MULTI")).isEqualTo("OK");
                assertThat(client.cli("SET", "a", "1")).isEqualTo("QUEUED");
                assertThat(client.cli("SPUBLISH", "b", "2")).isEqualTo("QUEUED");
            }
            operators.forEach(operator -> assertThat(operator.cli("CLIENT", "PAUSE", "60000", "WRITE")).isEqualTo("OK"));
            changes.failOver();
            clients.forEach(client -> client.request("EXEC").request("ECHO", "next"));
            try (Connection late = Connection.raw(ports.getFirst())) {
                // the new owner serves clients
                assertThat(late.cli("ECHO", "late")).isEqualTo("\"late\"");
            }
            // and has the others, whose EXEC waits
            await().until(() -> changes.standaloneClients() >= clients.size());
            goOn.accept(operators);
            for (Connection client : clients) {
                assertThat(client.reply()).isEqualTo("1) OK\n2) (integer) 0");
                assertThat(client.reply()).isEqualTo("\"next\"");
                assertThat(client.cli("ECHO", "last")).isEqualTo("\"last\"");
            }
        } finally {
            operators.forEach(operator -> operator.cli("CLIENT", "UNPAUSE"));
            operators.forEach(Connection::close);
            clients.forEach(Connection::close);
        }
    }

    /** Lets clients of all kinds at all nodes live through a change of the owner. */
    private void outlive(Runnable change) throws Exception {
        List<Story> stories = new ArrayList<>();
        AtomicBoolean busy = new AtomicBoolean(true);
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        List<AtomicInteger> written = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (int port : ports) {
                    for (Kind kind : Kind.values()) {
                        stories.add(new Story(kind, port));
                    }
                    AtomicInteger count = new AtomicInteger();
                    written.add(count);
                    writers.add(CompletableFuture.runAsync(() -> write(port, busy, count), threads));
                }
                try (Connection producer = Connection.raw(ports.getFirst())) {
                    producer.cli("DEL", "log");
                    producer.cli("XADD", "log", "1-1", "before", "1");
                }
                stories.forEach(Story::begin);
                awaitBlocked(4 * ports.size());
                change.run();
                List<Integer> before = written.stream().map(AtomicInteger::get).toList();
                for (int i = 0; i < before.size(); i++) {
                    CompletableFuture<Void> writer = writers.get(i);
                    AtomicInteger count = written.get(i);
                    int wanted = before.get(i) + 10;
                    await().until(() -> writer.isDone() || count.get() > wanted);
                }
                busy.set(false);
                for (CompletableFuture<Void> writer : writers) {
                    writer.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
                }
                awaitBlocked(4 * ports.size());
                try (Connection producer = Connection.raw(ports.getFirst())) {
                    for (int port : ports) {
                        assertThat(producer.cli("RPUSH", "jobs" + port, "job")).isEqualTo("(integer) 1");
                    }
                    producer.cli("XADD", "log", "2-1", "after", "2");
                    assertThat(producer.cli("PUBLISH", "news", "good")).isEqualTo("(integer) " + ports.size());
                }
                stories.forEach(Story::end);
            } finally {
                busy.set(false);
                stories.forEach(Story::close);
            }
        }
    }

    /** While the subscribers are on their way, nobody publishes: neither at the old owner nor at the new one. */
    @Test
    void eachSubscriberGetsEachMessageDuringAFailover() throws Exception {
        List<Connection> subscribers = new ArrayList<>();
        AtomicBoolean busy = new AtomicBoolean(true);
        AtomicInteger published = new AtomicInteger();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < SUBSCRIBERS; i++) {
                subscribers.add(Connection.raw(ports.get(i % ports.size())));
                subscribers.getLast().request("SUBSCRIBE", "ticks");
            }
            subscribers.forEach(Connection::reply);
            CompletableFuture<Void> publisher = CompletableFuture.runAsync(() -> {
                try (Connection client = Connection.raw(ports.getFirst())) {
                    while (busy.get()) {
                        assertThat(client.cli("PUBLISH", "ticks", "tick")).isEqualTo("(integer) " + SUBSCRIBERS);
                        published.incrementAndGet();
                    }
                }
            }, threads);
            try {
                for (int i = 0; i < 2; i++) {
                    int before = published.get();
                    await().until(() -> publisher.isDone() || published.get() > before);
                    changes.failOver();
                }
                int before = published.get();
                await().until(() -> publisher.isDone() || published.get() > before + 1);
            } finally {
                busy.set(false);
            }
            publisher.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } finally {
            subscribers.forEach(Connection::close);
        }
    }

    /** Each process has another order of the elements. */
    @Test
    void aScanThatGoesOnAtTheNewOwnerMissesNothing() {
        try (Connection client = Connection.raw(ports.getFirst())) {
            client.cli("SELECT", "9");
            for (int i = 0; i < SCANNED; i++) {
                client.request("SET", "k" + i, "").request("HSET", "hash", "k" + i, "").request("SADD", "set", "k" + i)
                        .request("ZADD", "sorted", "0", "k" + i);
            }
            for (int i = 0; i < 4 * SCANNED; i++) {
                client.reply();
            }
            List<List<String>> scans = List.of(
                    List.of("SCAN"), List.of("HSCAN", "hash"), List.of("SSCAN", "set"), List.of("ZSCAN", "sorted"));
            List<Set<String>> seen = scans.stream().map(_ -> (Set<String>) new HashSet<String>()).toList();
            List<String> cursors = new ArrayList<>();
            for (int i = 0; i < scans.size(); i++) {
                cursors.add(scan(client, scans.get(i), "0", seen.get(i), SCANNED / 2));
                assertThat(cursors.get(i)).isNotEqualTo("0");
            }
            changes.failOver();
            for (int i = 0; i < scans.size(); i++) {
                assertThat(scan(client, scans.get(i), cursors.get(i), seen.get(i), Integer.MAX_VALUE)).isEqualTo("0");
                assertThat(seen.get(i)).as(scans.get(i).getFirst())
                        .containsAll(IntStream.range(0, SCANNED).mapToObj(number -> "k" + number).toList());
            }
            client.cli("FLUSHDB");
        }
    }

    /** Continues a scan until it ends or has seen so many elements. Returns the next cursor. */
    private static String scan(Connection client, List<String> command, String from, Set<String> seen, int enough) {
        String cursor = from;
        do {
            List<String> words = new ArrayList<>(command);
            words.addAll(List.of(cursor, "COUNT", "50"));
            String reply = client.cli(words.toArray(String[]::new));
            List<String> texts = Pattern.compile("\"([^\"]*)\"").matcher(reply).results().map(match -> match.group(1)).toList();
            cursor = texts.getFirst();
            seen.addAll(texts.subList(1, texts.size()));
        } while (!cursor.equals("0") && seen.size() < enough);
        return cursor;
    }

    private enum Kind { BLOCKED, TIMED, READER, TRANSACTION, WATCHING, SUBSCRIBER, CALLER, SKIPPING, SILENT }

    /** A client that begins something before the change of the owner, and ends it afterwards. */
    private record Story(Kind kind, int port, Connection client) {

        Story(Kind kind, int port) {
            this(kind, port, Connection.raw(port));
        }

        void begin() {
            String own = "own" + port;
            switch (kind) {
                case BLOCKED -> {
                    client.cli("CLIENT", "SETNAME", "worker");
                    client.request("BLPOP", "none", "jobs" + port, "0");
                }
                case TIMED -> client.request("BRPOP", "never", "1000");
                case READER -> client.request("XREAD", "BLOCK", "0", "STREAMS", "log", "$");
                case TRANSACTION -> {
                    client.cli("SELECT", "3");
                    client.cli("DEL", own);
                    assertThat(client.cli("MULTI")).isEqualTo("OK");
                    assertThat(client.cli("INCR", own)).isEqualTo("QUEUED");
                }
                case WATCHING -> assertThat(client.cli("WATCH", own)).isEqualTo("OK");
                case CALLER -> {
                    client.cli("CLIENT", "SETNAME", client.cli("CLIENT", "ID").replaceAll("\\D", ""));
                    assertThat(client.cli("EVAL", script("first"), "0")).isEqualTo("\"first" + port + "\"");
                    assertThat(client.cli("SCRIPT", "LOAD", script("second"))).hasSize(42);
                }
                case SKIPPING -> {
                    client.cli("PING");
                    client.request("CLIENT", "REPLY", "SKIP");
                }
                case SILENT -> {
                    client.request("CLIENT", "REPLY", "SKIP");
                    client.request("BLPOP", "silent" + port, "0");
                }
                case SUBSCRIBER -> {
                    client.cli("SUBSCRIBE", "news");
                    client.cli("PSUBSCRIBE", "other.*");
                }
            }
        }

        void end() {
            String own = "own" + port;
            switch (kind) {
                case BLOCKED -> {
                    assertThat(client.reply()).isEqualTo("1) \"jobs" + port + "\"\n2) \"job\"");
                    assertThat(client.cli("CLIENT", "INFO")).contains(" name=worker ", "addr=" + client.localAddress());
                }
                case TIMED -> {
                    // the client still waits, so its node must not have answered
                }
                case READER -> assertThat(client.reply()).contains("2-1", "after").doesNotContain("1-1");
                case TRANSACTION -> {
                    assertThat(client.cli("INCR", own)).isEqualTo("QUEUED");
                    assertThat(client.cli("EXEC")).isEqualTo("1) (integer) 1\n2) (integer) 2");
                    assertThat(client.cli("CLIENT", "INFO")).contains(" db=3 ");
                }
                case WATCHING -> {
                    // nobody saw the key between the two owners, so EXEC runs nothing, and the client tries again
                    for (String result : List.of("(nil)", "1) OK")) {
                        assertThat(client.cli("MULTI")).isEqualTo("OK");
                        assertThat(client.cli("SET", own, "1")).isEqualTo("QUEUED");
                        assertThat(client.cli("EXEC")).isEqualTo(result);
                    }
                }
                case CALLER -> {
                    String id = client.cli("CLIENT", "GETNAME").replace("\"", "");
                    assertThat(client.cli("CLIENT", "ID")).isEqualTo("(integer) " + id);
                    assertThat(client.cli("CLIENT", "LIST", "ID", id)).contains("addr=" + client.localAddress());
                    // job queues send a script once for each connection, and do not expect NOSCRIPT inside MULTI
                    client.cli("MULTI");
                    client.cli("EVALSHA", sha1(script("first")), "0");
                    client.cli("EVALSHA", sha1(script("second")), "0");
                    assertThat(client.cli("EXEC")).isEqualTo("1) \"first" + port + "\"\n2) \"second" + port + "\"");
                }
                case SKIPPING -> {
                    client.request("ECHO", "without a reply");
                    assertThat(client.cli("ECHO", "with a reply")).isEqualTo("\"with a reply\"");
                }
                case SILENT -> {
                    try (Connection producer = Connection.raw(port)) {
                        assertThat(producer.cli("RPUSH", "silent" + port, "job")).isEqualTo("(integer) 1");
                    }
                    assertThat(client.cli("ECHO", "with a reply")).isEqualTo("\"with a reply\"");
                }
                case SUBSCRIBER -> {
                    assertThat(client.reply()).isEqualTo("1) \"message\"\n2) \"news\"\n3) \"good\"");
                    assertThat(client.cli("UNSUBSCRIBE")).isEqualTo("1) \"unsubscribe\"\n2) \"news\"\n3) (integer) 1");
                }
            }
        }

        /** A script that no other client sends. */
        private String script(String word) {
            return "return '" + word + port + "'";
        }

        private static String sha1(String script) {
            try {
                return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(script.getBytes(StandardCharsets.US_ASCII)));
            } catch (NoSuchAlgorithmException e) {
                throw new AssertionError(e);
            }
        }

        void close() {
            client.close();
        }
    }

    private void awaitBlocked(int count) {
        await().ignoreExceptionsInstanceOf(UncheckedIOException.class).untilAsserted(() -> {
            try (Connection client = Connection.raw(ports.getFirst())) {
                assertThat(client.cli("INFO", "clients")).contains("blocked_clients:" + count + "\\r");
            }
        });
    }

    /**
     * Counts up with pipelines, whose last request arrives in parts, and with transactions. Each reply shows whether every request has run
     * once.
     */
    private static void write(int port, AtomicBoolean busy, AtomicInteger count) {
        try (Connection client = Connection.raw(port)) {
            String key = "written" + port;
            client.cli("SELECT", "7");
            client.cli("DEL", key);
            while (busy.get()) {
                int done = count.get();
                client.request("INCR", key).request("INCR", key).send("*2\r\n$4\r\nIN");
                assertThat(client.reply()).isEqualTo("(integer) " + (done + 1));
                assertThat(client.reply()).isEqualTo("(integer) " + (done + 2));
                client.send("CR\r\n$" + key.length() + "\r\n" + key + "\r\n");
                assertThat(client.reply()).isEqualTo("(integer) " + (done + 3));
                client.request("MULTI").request("INCR", key).request("EXEC");
                assertThat(client.reply()).isEqualTo("OK");
                assertThat(client.reply()).isEqualTo("QUEUED");
                assertThat(client.reply()).isEqualTo("1) (integer) " + (done + 4));
                count.set(done + 4);
            }
        }
    }
}
