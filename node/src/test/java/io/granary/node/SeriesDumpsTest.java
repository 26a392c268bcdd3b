package io.granary.node;

import static io.granary.node.ValueDamage.KEY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryLedger;
import io.granary.node.process.MemoryPart;
import io.granary.resp.Frame;
import io.granary.slots.command.Errors;
import io.granary.slots.kit.Connection;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** DUMP of a series that is long enough to be encoded on another thread. */
class SeriesDumpsTest {

    private static final int SAMPLES = 20_000;
    /** Less than the samples take. */
    private static final long COPY_BYTES = 100_000;

    private final TestNode node = TestNode.start("--save", "", "--slowlog-log-slower-than", "0");
    private final Connection dumper = node.connect();
    private final Connection other = node.connect();
    private final MemoryLedger ledger = node.node().services().condition().budget().ledger();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();

    @BeforeEach
    void fill() {
        other.ask("TS.CREATE", KEY, "LABELS", "name", ValueDamage.TEXT);
        add(1, SAMPLES);
    }

    @AfterEach
    void stop() {
        resumed.complete(null);
        dumper.close();
        other.close();
        node.close();
    }

    private void add(int first, int last) {
        other.ask("EVAL", "for i = " + first + ", " + last + " do redis.call('TS.ADD', KEYS[1], i, math.sqrt(i)) end", "1", KEY);
    }

    /** Begins a DUMP that cannot end before {@link #resumed}, because all threads but the event loop are occupied. */
    private void beginDump() {
        node.node().threads().stream().skip(1).forEach(thread -> thread.execute(resumed::join));
        dumper.request("DUMP", KEY);
        await().until(() -> other.ask("CLIENT", "LIST").text().lines().anyMatch(line -> line.matches(".*flags=b .*cmd=dump .*")));
    }

    private static byte[] bytes(Frame payload) {
        return ((Frame.Bulk) payload).bytes();
    }

    @Test
    void othersChangeTheKeyMeanwhileAndTheReplyHasTheEarlierValueAndItsPlace() {
        other.ask("MULTI");
        other.ask("DUMP", KEY);
        byte[] expected = bytes(other.ask("EXEC").items().getFirst());
        assertThat(other.ask("EVAL", "return #redis.call('DUMP', KEYS[1])", "1", KEY).text()).isEqualTo(String.valueOf(expected.length));

        beginDump();
        dumper.request("EXISTS", KEY);
        add(SAMPLES + 1, SAMPLES + 1);
        assertThat(other.ask("DEL", KEY).text()).isEqualTo("1");
        other.ask("SLOWLOG", "RESET");
        resumed.complete(null);

        assertThat(bytes(dumper.frame())).isEqualTo(expected);
        assertThat(dumper.frame().text()).isEqualTo("0");
        assertThat(other.cli("SLOWLOG", "GET")).containsOnlyOnce("DUMP");
    }

    @Test
    void theCopyIsCountedAndIsFreedIfTheClientDisconnects() {
        beginDump();
        assertThat(ledger.bytes(MemoryPart.CLIENTS)).isGreaterThan(COPY_BYTES);
        dumper.reset();
        await().until(() -> !other.ask("CLIENT", "LIST").text().contains("cmd=dump"));
        resumed.complete(null);
        await().until(() -> ledger.bytes(MemoryPart.CLIENTS) < COPY_BYTES);
    }

    @Test
    void aDamagedSeriesIsNamedAndBecomesAProblem() {
        ValueDamage.spoil(node);
        beginDump();
        resumed.complete(null);
        assertThat(dumper.frame().text()).isEqualTo("ERR the value of the key \"spoiled\" is damaged. Remove it with DEL or SET");
        assertThat(other.cli("PROBLEMS")).contains("damaged-value");
    }

    @Test
    void aNodeThatFillsUpMeanwhileRefusesThePayload() {
        add(SAMPLES + 1, 10 * SAMPLES);
        other.configure("memory-limit", "256mb");
        beginDump();
        node.node().services().condition().budget().reserve(256 << 20);
        resumed.complete(null);
        assertThat(dumper.frame().text()).isEqualTo(Errors.BEYOND_LIMIT.text());
        assertThat(dumper.ask("DUMP", KEY).text()).isEqualTo(Errors.BEYOND_LIMIT.text());
        await().until(() -> ledger.bytes(MemoryPart.CLIENTS) < COPY_BYTES);
    }
}
