package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** How often the regular tasks of a node run while no client sends requests. */
@Tag("system")
final class IdleNodeTest {

    private static final int TURNS = 20;

    /** Longer than a rest, so that the node rests before. */
    private static final int CLAIM_MS = 1400;

    @TempDir
    private Path folder;

    private Node node;
    private Connection client;

    @BeforeEach
    void start() throws Exception {
        int port = NodePorts.next();
        node = new Node(Configuration.of("--bind", "127.0.0.1", "--port", Integer.toString(port), "--dir", folder.toString(), "--save", ""),
                NodeLog.silent(), Surroundings.MACHINE, new Shutdown());
        node.start();
        client = Connection.to(port);
    }

    @AfterEach
    void stop() {
        client.close();
        node.stop();
    }

    /** Grows with each task and each batch of requests. */
    private long cycles() {
        return node.observability().statistics().cycles();
    }

    private void awaitRest() {
        AtomicLong seen = new AtomicLong(-1);
        await().during(Duration.ofMillis(500)).until(() -> {
            long now = cycles();
            return seen.getAndSet(now) == now;
        });
    }

    /** How many milliseconds pass between two turns of the tasks. */
    private long turnMs() {
        long begun = System.nanoTime();
        for (int turn = 0; turn < TURNS; turn++) {
            long before = cycles();
            await().atMost(Duration.ofSeconds(10)).pollDelay(Duration.ofMillis(50)).pollInterval(Duration.ofMillis(5))
                    .until(() -> cycles() != before);
        }
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun) / TURNS;
    }

    @Simulated
    void itRestsWithoutWork() {
        client.ask("SET", "k", "v");
        awaitRest();
    }

    /** Expired keys and their events must not be late, the end of a pause neither. */
    @Simulated
    void itDoesNotRestWhileTimeMakesWork() {
        for (String request : List.of("SET k v EX 3600", "HSETEX h EX 3600 FIELDS 1 f v", "CLIENT PAUSE 3600000 WRITE")) {
            client.ask("DEL", "k", "h");
            awaitRest();
            assertThat(client.ask(request.split(" ")).text()).isIn("OK", "1");
            assertThat(turnMs()).as(request).isLessThan(200);
        }
    }

    /** Nothing happens at that time, neither to the stream nor otherwise. */
    @Simulated
    void aBlockedConsumerGetsAnEntryAsSoonAsItMayClaimIt() {
        client.ask("XADD", "s", "1", "f", "v");
        client.ask("XGROUP", "CREATE", "s", "g", "0");
        client.ask("XREADGROUP", "GROUP", "g", "first", "STREAMS", "s", ">");
        assertThat(Stream.of("second", "third", "fourth").mapToLong(this::claimMs)).allMatch(ms -> ms < CLAIM_MS + 300);
    }

    /** How long a consumer waits for the entry of another one that does not acknowledge it. */
    private long claimMs(String consumer) {
        long begun = System.nanoTime();
        Frame reply = client.ask(
                "XREADGROUP", "GROUP", "g", consumer, "BLOCK", "0", "CLAIM", Integer.toString(CLAIM_MS), "STREAMS", "s", ">");
        assertThat(reply.items()).hasSize(1);
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    }
}
