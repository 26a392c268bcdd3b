package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The two sites of a pair may run different versions. */
@Tag("system")
class PairWithLastReleaseTest {

    @TempDir
    private Path folder;

    private TrialNode node(Path launcher, String name) {
        return new TrialNode(new Program("Granary", List.of(launcher.toString())), NodePorts.next(), folder.resolve(name),
                List.of("--cluster-enabled", "yes", "--cluster-shared", "users functions settings"));
    }

    private static void start(List<TrialNode> sites) throws IOException {
        for (TrialNode node : sites) {
            OldServer.start(node);
            node.ask("CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
        }
        sites.forEach(node -> await().until(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok")));
    }

    @Test
    void aClusterOfTheLastReleaseIsEitherSite() throws IOException {
        TrialNode released = node(TestLauncher.ofLastRelease(folder), "released");
        TrialNode present = node(TestLauncher.writeTo(folder), "present");
        List<TrialNode> both = List.of(released, present);
        try {
            start(both);
            assertThat(released.ask("INCR", "count")).isEqualTo("1");
            Run.expecting(0, "follow", released.address().toString(), present.address().toString(), "--standby");
            Run.expecting(0, "compare", present.address().toString(), released.address().toString());

            Run.expecting(0, "take-over", present.address().toString(), "--yes");
            Run.expecting(0, "compare", present.address().toString(), released.address().toString());
            assertThat(present.ask("INCR", "count")).isEqualTo("2");
            await().ignoreExceptionsInstanceOf(IOException.class).until(() -> released.ask("GET", "count").equals("2"));
            assertThatThrownBy(() -> released.ask("INCR", "count")).hasMessageContaining("READONLY");

            Run.expecting(0, "take-over", released.address().toString(), "--yes");
            assertThat(released.ask("INCR", "count")).isEqualTo("3");
        } finally {
            both.forEach(TrialNode::kill);
        }
    }

    /** Redis knows no site epoch. So it would accept writes after a take-over. */
    @Test
    void aServerThatKnowsNoPairsBecomesNoSite() throws IOException {
        TrialNode redis = new TrialNode(new Program("Redis", List.of(Programs.find("redis-server").toString())), NodePorts.next(),
                folder.resolve("redis"), List.of("--cluster-enabled", "yes"));
        TrialNode present = node(TestLauncher.writeTo(folder), "present");
        List<TrialNode> both = List.of(redis, present);
        try {
            start(both);
            assertThatThrownBy(() -> present.ask("CLUSTER", "FOLLOW", "PAIR", redis.address().host(), redis.address().port(),
                    "STANDBY", present.address().host(), present.address().port()))
                    .hasMessageContaining(redis.address() + " cannot belong to a pair");
            assertThat(both).allSatisfy(node -> assertThat(node.ask("SET", "key", "value")).isEqualTo("OK"));
        } finally {
            both.forEach(TrialNode::kill);
        }
    }
}
