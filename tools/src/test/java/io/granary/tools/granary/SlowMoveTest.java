package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A move whose snapshot takes longer than the CLI would wait for an answer: it gets on all the time, and tells so. */
@Tag("system")
class SlowMoveTest extends EmbeddedStories {

    private static final int KEYS = 6000;
    /** Half of the keys take six seconds, in which two lines of progress are told. */
    private static final int DELAY_MICROS = 2000;

    private Keys keys;

    @BeforeEach
    void start() throws IOException {
        cluster = EmbeddedCluster.start(2);
        keys = Keys.write(Address.parse(cluster.node(0).address()), KEYS);
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", DELAY_MICROS);
    }

    @Simulated
    void isWaitedForAndShowsHowFarItIs() throws IOException {
        Run done = Run.expecting(0, "reshard", cluster.node(1).address(), "--from", id(0), "--to", id(1), "--slots", "8192",
                "--yes", "--timeout", "2");

        assertThat(done.out()).containsPattern(
                "[1-9][\\d,]* of 8,192 slots \\([1-9]\\d? %\\), [1-9][\\d,]* slots/s, [1-9][\\d,]* keys/s, \\d+ s left");
        keys.assertIntact();
    }
}
