package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node of 0.6.0 in a cluster that shares roles. */
@Tag("system")
class RolesWithLastReleaseTest {

    @Test
    void itAppliesTheOwnRulesOfAUserAndKeepsTheRolesForOthers(@TempDir Path directory) throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(directory).toString()));
        TrialNode old = new TrialNode(released, NodePorts.next(), directory.resolve("released"),
                List.of("--cluster-enabled", "yes", "--cluster-shared", "users"));
        old.start();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--cluster-shared", "users");
                Connection node = Connection.to(cluster.node(0).port())) {
            node.ask("ACL", "SETUSER", "ann", "on", "nopass", "~*", "+@all");
            await().until(old::answers);
            Run.expecting(0, "add-node", old.address().toString(), cluster.node(0).address());
            await().ignoreExceptions().until(() -> old.ask("ACL", "DRYRUN", "ann", "SET", "a", "1").equals("OK"));

            node.ask("ACL", "SETROLE", "reader", "~*", "+get");
            node.ask("ACL", "SETUSER", "ann", "-@all", "role=reader");
            await().until(() -> old.ask("ACL", "DRYRUN", "ann", "SET", "a", "1").contains("no permissions"));
            assertThat(old.ask("ACL", "DRYRUN", "ann", "GET", "a")).contains("no permissions");

            old.ask("ACL", "SETUSER", "bob", "on");
            await().until(() -> node.cli("ACL", "USERS").contains("bob"));
            assertThat(node.cli("ACL", "DRYRUN", "ann", "GET", "a")).isEqualTo("OK");
            assertThat(old.ask("CLUSTER", "SHARED")).contains("role \"reader\"", "role=reader");
        } finally {
            old.kill();
        }
    }
}
