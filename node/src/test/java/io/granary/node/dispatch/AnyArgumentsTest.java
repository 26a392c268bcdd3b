package io.granary.node.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every command returns a reply, whatever its arguments are. No bug closes a connection, and a refused command has changed no data.
 */
@Tag("system")
@Tag("seeded")
class AnyArgumentsTest {

    private static final int REQUESTS = Tier.size(1_500, 4_000);
    private static final long UNBLOCK_NANOS = 100_000_000;

    /** Commands that block, that end or silence a connection, that stop the node, or that write in the background. */
    private static final Set<String> LEFT_OUT = Set.of("shutdown", "quit", "monitor", "debug", "client|pause",
            "client|reply", "client|kill", "reset", "config|set", "config|rewrite", "auth", "hello",
            "sync", "psync", "replconf", "wait", "undo|flushall");

    private static final List<String> WORDS = List.of("", "k", "{k}1", "{k}2", "0", "1", "2", "-1", "10", "16384",
            "9223372036854775807", "-9223372036854775808", "9223372036854775808", "1e400", "nan", "3.5", "*", "[", "k*",
            "\\", "{k}*", "get", "GET", "EX", "PX", "XX", "NX", "KEEPTTL", "MATCH", "COUNT", "TYPE", "string", "LEN", "IDX",
            "MINMATCHLEN", "WITHMATCHLEN", "REPLACE", "DB", "ID", "ON", "OFF", "YES", "NO", "WRITE", "USAGE", "SAMPLES", "maxmemory",
            "encoding", "freq", "FILTERBY",
            "ACLCAT", "PATTERN", "MODULE", "127.0.0.1", "127.0.0.1:1", "IMPORTING", "STABLE", "NODE", "a".repeat(40), "HARD",
            "\0", "\u00ff\u00fe", "\r\n", "x".repeat(300), "x".repeat(70_000));

    private static List<String> commands(Connection wire) {
        List<String> names = new ArrayList<>();
        for (Frame row : ((Frame.Array) wire.request("COMMAND").frame()).items()) {
            List<Frame> columns = ((Frame.Array) row).items();
            names.add(columns.getFirst().text());
            for (Frame sub : ((Frame.Array) columns.get(9)).items()) {
                names.add(((Frame.Array) sub).items().getFirst().text());
            }
        }
        names.removeAll(LEFT_OUT);
        return names;
    }

    @ParameterizedTest
    @CsvSource({"1, no", "2, yes"})
    void anyArgumentsAreAnswered(long seed, String clustered) {
        Random random = new Random(seed);
        AtomicBoolean over = new AtomicBoolean();
        try (TestNode node = TestNode.start("--cluster-enabled", clustered); Connection wire = Connection.raw(node);
                Connection observer = Connection.raw(node); Connection subscriber = Connection.raw(node)) {
            String id = wire.cli("CLIENT", "ID").replaceAll("\\D", "");
            Thread.startVirtualThread(() -> unblock(node, id, over));
            if (clustered.equals("yes")) {
                wire.cli("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            }
            List<String> commands = commands(wire);
            String data = state(observer);
            for (int i = 0; i < REQUESTS; i++) {
                List<String> request = new ArrayList<>(List.of(commands.get(random.nextInt(commands.size())).split("\\|")));
                for (int left = random.nextInt(6); left > 0; left--) {
                    request.add(WORDS.get(random.nextInt(WORDS.size())));
                }
                // these commands have one reply for each channel
                Connection client = request.getFirst().endsWith("subscribe") ? subscriber : wire;
                try {
                    boolean refused = client.request(request.toArray(String[]::new)).frame().isError();
                    String after = state(observer);
                    if (refused) {
                        assertThat(after).as("seed %d: the data after %s was refused", seed, request).isEqualTo(data);
                    }
                    data = after;
                } catch (UncheckedIOException e) {
                    throw new AssertionError("seed " + seed + ": " + request + "\n" + node.log(), e);
                }
            }
            assertThat(node.log()).as("seed " + seed).doesNotContain("internal error");
        } finally {
            over.set(true);
        }
    }

    /** The digest of all data. */
    private static String state(Connection observer) {
        return observer.cli("DEBUG", "DIGEST");
    }

    /** Ends commands that wait for data: by chance, some of them would do so for ever. */
    private static void unblock(TestNode node, String id, AtomicBoolean over) {
        while (!over.get()) {
            try (Connection operator = Connection.raw(node)) {
                operator.cli("CLIENT", "UNBLOCK", id);
            } catch (UncheckedIOException _) {
                // the node has ended, or a random command has closed this connection
            }
            LockSupport.parkNanos(UNBLOCK_NANOS);
        }
    }
}
