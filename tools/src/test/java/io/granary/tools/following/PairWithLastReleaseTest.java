package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.GenerousWaits;
import io.granary.slots.Slot;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node of 0.2.0 knows no site epoch, so it would accept writes after a take-over. */
@Tag("system")
@ExtendWith(GenerousWaits.class)
class PairWithLastReleaseTest {

    @TempDir
    private Path folder;

    private TrialNode node(Path launcher, String name) {
        return new TrialNode(new Program("Granary", List.of(launcher.toString())), NodePorts.next(), folder.resolve(name),
                List.of("--cluster-enabled", "yes", "--cluster-shared", "users functions settings"));
    }

    @Test
    void aClusterOfTheLastReleaseBecomesNeitherSite() throws IOException {
        TrialNode released = node(TestLauncher.ofLastRelease(Files.createDirectory(folder.resolve("old"))), "released");
        TrialNode present = node(TestLauncher.writeTo(Files.createDirectory(folder.resolve("new"))), "present");
        List<TrialNode> both = List.of(released, present);
        try {
            for (TrialNode node : both) {
                OldServer.start(node);
                node.ask("CLUSTER", "ADDSLOTSRANGE", 0, Slot.COUNT - 1);
                await().until(() -> node.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
            }
            for (List<TrialNode> sites : List.of(both, both.reversed())) {
                Run run = Run.expecting(1, "follow", sites.getFirst().address().toString(), sites.getLast().address().toString(), "--standby");
                assertThat(run.err()).contains(released.address() + " cannot belong to a pair");
            }
            assertThat(both).allSatisfy(node -> assertThat(node.ask("SET", "key", "value")).isEqualTo("OK"));
        } finally {
            both.forEach(TrialNode::kill);
        }
    }
}
