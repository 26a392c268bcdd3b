package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** {@code fix} after an interrupted move of slot 0 from node 0 to node 1, on nodes that refuse DEBUG. */
@Tag("system")
class FixVerbTest extends EmbeddedStories {

    private static final int KEYS = 40;
    private static final String SET = "{06S}set";

    private String any;

    @BeforeEach
    void openTheSlot() throws IOException {
        cluster = EmbeddedCluster.start(3, "--enable-debug-command", "no");
        any = cluster.node(2).address();
        for (int i = 0; i < KEYS; i++) {
            tell(0, "SET", key(i), "value");
        }
        tell(0, Stream.concat(Stream.of("SADD", SET), IntStream.range(0, 2000).mapToObj(i -> "member " + i)).toArray());
        tell(1, "CLUSTER", "SETSLOT", 0, "IMPORTING", id(0));
        tell(0, "CLUSTER", "SETSLOT", 0, "MIGRATING", id(1));
        migrate("KEYS", key(0), key(1));
        migrate("COPY", "KEYS", key(2), SET);
    }

    @Simulated
    void equalKeysOnBothSidesAreNoConflict() throws IOException {
        Run.expecting(0, "fix", any, "--yes");
        requireAllAt(1);
    }

    /** The target has claimed the slot too early, after which a client has written a key again. */
    @Simulated
    void oneConflictKeepsNoOtherKeyHidden() throws IOException {
        tell(1, "CLUSTER", "SETSLOT", 0, "NODE", id(1));
        await().until(() -> !cluster.node(0).view().isMine(0));
        tell(1, "SET", key(3), "newer");

        assertThat(Run.expecting(3, "fix", any, "--yes").err()).contains("different values of " + key(3) + ";");

        assertThat(tell(0, "DBSIZE")).isEqualTo("1");
        assertThat(tell(1, "GETDEL", key(3))).isEqualTo("newer");
        Run.expecting(0, "fix", any, "--yes");
        requireAllAt(1);
    }

    @Simulated
    void theKeysOfASlotThatWasClosedTooEarlyAreNamedAndComeBack() throws IOException {
        tell(1, "CLUSTER", "SETSLOT", 0, "NODE", id(1));
        await().until(() -> !cluster.node(0).view().isMine(0));
        tell(0, "CLUSTER", "SETSLOT", 0, "STABLE");

        assertThat(Run.texts(Run.expecting(3, "check", any, "--json").json().get("problems"), "code")).containsExactly("stray-keys");
        assertThat(Run.of("reshard", any, "--to", id(0), "--ranges", "0", "--yes").err()).contains("granary fix");

        Run.expecting(0, "fix", any, "--yes");
        requireAllAt(1);
        Run.expecting(0, "check", any);
    }

    /** Without a majority, the source is never marked as failed. */
    @Simulated
    void theTargetKeepsItsKeysIfTheSourceIsLostWithTheMajority() throws IOException {
        giveUpAllBut(1);
        assertThat(tell(1, "GET", key(0))).isEqualTo("value");
    }

    @Simulated
    void theSourceKeepsItsKeysIfTheTargetIsLostWithTheMajority() throws IOException {
        giveUpAllBut(0);
        assertThat(tell(0, "GET", key(3))).isEqualTo("value");
    }

    private void giveUpAllBut(int survivor) throws IOException {
        IntStream.range(0, 3).filter(node -> node != survivor).forEach(node -> cluster.node(node).stop());
        await().until(() -> !cluster.node(survivor).view().ok());
        Run fix = Run.of("fix", cluster.node(survivor).address(), "--fix-with-unreachable-primaries", "--yes");
        assertThat(cluster.node(survivor).view().settled()).as("%s%s", fix.out(), fix.err()).isTrue();
        await().until(() -> cluster.node(survivor).view().ok());
        assertThat(tell(survivor, "INCR", "{06S}new")).isEqualTo("1");
    }

    @Simulated
    void aMoveThatWasCancelledOnBothSidesIsCompleted() throws IOException {
        tell(0, "CLUSTER", "SETSLOT", 0, "STABLE");
        tell(1, "CLUSTER", "SETSLOT", 0, "STABLE");

        assertThat(Run.texts(Run.expecting(3, "check", any, "--json").json().get("problems"), "code")).contains("slot-open");

        Run.expecting(0, "fix", any, "--yes");
        requireAllAt(1);
        Run.expecting(0, "check", any);
    }

    private void requireAllAt(int node) throws IOException {
        for (int i = 0; i < KEYS; i++) {
            assertThat(tell(node, "GET", key(i))).isEqualTo("value");
        }
        assertThat(tell(node, "SCARD", SET)).isEqualTo("2000");
        assertThat(tell(1 - node, "DBSIZE")).isEqualTo("0");
    }

    private void migrate(String... words) throws IOException {
        tell(0, Stream.concat(Stream.of("MIGRATE", "127.0.0.1", cluster.node(1).port(), "", 0, 5000), Stream.of(words)).toArray());
    }

    private static String key(int number) {
        return "{06S}" + number;
    }
}
