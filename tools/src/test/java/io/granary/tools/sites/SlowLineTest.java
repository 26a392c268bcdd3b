package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import java.util.HexFormat;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** A standby needs little bandwidth, and knows how long the line may be cut. */
@Tag("system")
class SlowLineTest extends TwoSites {

    private static final int KB = 1024;

    private final Random random = new Random(1);

    private void pair(String... directives) {
        start(new Shape(1, 0), new Shape(1, 0), directives);
        eu.ask("SET", "old", "stays");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    /** Compression halves such a text. */
    private String digits(int bytes) {
        byte[] half = new byte[bytes / 2];
        random.nextBytes(half);
        return HexFormat.of().formatHex(half);
    }

    private void write(int seconds, int bytesPerSecond) {
        for (int second = 0; second < seconds; second++) {
            eu.ask("SET", "busy", digits(bytesPerSecond));
            Pause.ms(1000);
        }
    }

    /** Writes more during a cut than the backlog holds, and lets the line return with this speed. */
    private void beginNewCopy(int largeValues, int bytesPerSecond) {
        line.cut();
        line.reset();
        IntStream.range(0, largeValues).forEach(i -> eu.ask("SET", "key:" + i, digits(256 * KB)));
        line.bytesPerSecond(bytesPerSecond);
        line.heal();
        soon(() -> assertThat(eu.sum("stats", "sync_full")).isEqualTo(2));
    }

    private void awaitEqualSites() {
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    @Simulated
    void theSnapshotAndTheLogAreCompressed() {
        start(new Shape(1, 0), new Shape(1, 0), "--rdbcompression", "no");
        String text = "an order ".repeat(100 * KB);
        eu.ask("SET", "in-the-snapshot", text);
        granary("follow", eu.address(), us.address(), "--standby");
        eu.ask("SET", "in-the-log", text);

        awaitEqualSites();
        assertThat(line.bytesFrom(eu)).isLessThan(text.length() / 5);
    }

    @Simulated
    void aStandbyOpensNoFurtherConnections() {
        pair();
        Pause.ms(3000);
        long before = eu.sum("stats", "total_connections_received");
        Pause.ms(10_000);
        assertThat(eu.sum("stats", "total_connections_received")).as("with that of the question").isEqualTo(before + 1);
    }

    @Simulated
    void aBreakMayLastAsLongAsTheStandbySaysAlsoAfterTheLifetimeOfAnUnusedBacklog() {
        pair("--repl-backlog-size", "1mb", "--repl-backlog-ttl", "2");
        write(20, 50 * KB);
        // 20 seconds fit, and the polls of ten seconds see one write more or less
        String length = "may last (1[89]|2[012]) seconds";
        assertThat(granary("check", us.address()).out()).containsPattern(length);
        assertThat(granary("following", us.address()).out()).containsPattern(length);

        line.cut();
        line.reset();
        write(17, 50 * KB);
        line.heal();
        awaitEqualSites();
        assertThat(eu.sum("stats", "sync_full")).isEqualTo(1);
    }

    /** The seed decides how long the queue of the line is. In about half of the plays, no question gets its answer in time. */
    @Simulated(seeds = 3)
    void aCopyThatFillsTheLineIsNotTakenForTheLossOfTheActiveSite() {
        pair("--repl-backlog-size", "64kb");
        beginNewCopy(8, 30 * KB);
        Pause.ms(12_000);

        assertThat(us.granary("check", us.address()).out()).contains("copies the keys of the active site").doesNotContain("--lost");
    }

    @Simulated
    void duringASlowNewCopyTheOldOneServesReadsAndTheStandbyNamesTheBacklogThatItNeeds() {
        // the copy takes several times the timeout
        pair("--repl-backlog-size", "64kb", "--client-output-buffer-limit", "replica 256kb 0 0", "--repl-timeout", "5",
                "--repl-ping-replica-period", "1", "--rdbcompression", "no");
        // the estimate needs answers to INFO, which wait in the queue of the line
        beginNewCopy(32, 200 * KB);
        write(6, 30 * KB);

        assertThat(us.ask("GET", "old")).isEqualTo("stays");
        assertThat(eu.ask("SAVE")).as("the snapshot for the standby is in a file").isEqualTo("OK");
        assertThat(us.granary("check", us.address()).out()).containsPattern("CONFIG SET repl-backlog-size \\d+mb");
        eu.ask(eu.runner(), "CONFIG", "SET", "repl-backlog-size", "4mb");
        write(10, 30 * KB);
        // each comparison digests all values
        soon(() -> assertThat(us.ask("EXISTS", "key:0")).isEqualTo("1"));
        awaitEqualSites();
        assertThat(eu.sum("stats", "sync_full")).isEqualTo(2);
    }
}
