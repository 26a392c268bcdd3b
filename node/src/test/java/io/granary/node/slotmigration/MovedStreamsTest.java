package io.granary.node.slotmigration;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.node.standalone.OwnerChanges;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** After a slot migration, the replica of the target has the consumer groups of the source. */
class MovedStreamsTest {

    /** A key in slot 0. */
    private static final String KEY = "{06S}";
    private static final List<String> GROUPS = List.of("released", "claimed", "deleted", "nameless");

    @Simulated
    @Tag("system")
    void releasedEntriesGetNoConsumer() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(2, 1)) {
            OwnerChanges changes = new OwnerChanges(cluster);
            int source = changes.owner().port();
            cli(source, "XADD", KEY, "1", "job", "a");
            cli(source, "XADD", KEY, "2", "job", "b");
            for (String group : GROUPS) {
                cli(source, "XGROUP", "CREATE", KEY, group, "0");
                cli(source, "XREADGROUP", "GROUP", group, group.equals("nameless") ? "" : "worker", "STREAMS", KEY, ">");
            }
            cli(source, "XNACK", KEY, "released", "FAIL", "IDS", "2", "2-0", "1-0");
            cli(source, "XNACK", KEY, "claimed", "FAIL", "IDS", "1", "1-0");
            cli(source, "XCLAIM", KEY, "claimed", "worker", "0", "1-0");
            cli(source, "XNACK", KEY, "deleted", "FAIL", "IDS", "1", "2-0");
            cli(source, "XDEL", KEY, "2-0");
            String before = groups(source);
            assertThat(before).contains("nacked-count");

            changes.move(cluster.node(1));
            assertThat(groups(changes.owner().port())).isEqualTo(before);
            changes.failOver();
            assertThat(groups(changes.owner().port())).isEqualTo(before);
        }
    }

    /** Without the times of the consumers, which are not replicated. */
    private static String groups(int port) {
        return cli(port, "XINFO", "GROUPS", KEY) + cli(port, "XINFO", "STREAM", KEY, "FULL").replaceAll("-time\"\\n.*", "");
    }
}
