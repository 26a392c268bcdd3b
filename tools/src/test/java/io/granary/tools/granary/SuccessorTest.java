package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.Writer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which replica the verbs promote, and what they say before they give data up. */
@Tag("system")
class SuccessorTest extends EmbeddedStories {

    private String address(int node) {
        return cluster.node(node).address();
    }

    @Simulated
    void theLowestPriorityExceptZeroTakesOver() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 3, "--replica-priority", "0");
        assertThat(Run.expecting(3, "failover", address(0)).err()).contains("replica-priority 0");
        tell(2, "CONFIG", "SET", "replica-priority", 100);
        tell(3, "CONFIG", "SET", "replica-priority", 7);

        assertThat(Run.expecting(0, "failover", address(0)).out()).startsWith(address(3) + " is primary");
        cluster.awaitOk();
        assertThat(Run.expecting(0, "failover", address(1)).out()).startsWith(address(1) + " is primary");
    }

    @Simulated
    void aScriptLearnsTheGapOfAForcedFailoverAndHasToAcceptIt() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 1);
        tell(0, "SET", "key", "first");
        await().until(() -> cluster.node(1).view().myself().offset() > 0);
        tell(0, "ACL", "SETUSER", "default", "-psync", "-sync");
        tell(0, "CLIENT", "KILL", "TYPE", "replica");
        tell(0, "SET", "key", "x".repeat(5000));

        assertThat(Run.withoutInput(1, "failover", address(1), "--force").err()).contains("nothing was changed; --yes accepts");
        assertThat(cluster.node(1).view().myself().isPrimary()).isFalse();
        Run run = Run.withoutInput(0, "failover", address(1), "--force", "--json", "--yes");

        assertThat(run.err()).containsPattern(address(1) + " lacks are lost; " + address(0) + " is 5,\\d+ bytes ahead");
        assertThat(run.json().get("ok").asBoolean()).isTrue();
    }

    @Simulated
    void aScriptHasToAcceptTheRemovalOfANodeThatMayHaveTheOnlyCopy() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 3);
        String spare = address(3);
        String id = cluster.node(2).id().hex();
        Run.withoutInput(0, "del-node", address(1), spare);
        cluster.node(0).stop();

        Run refused = Run.withoutInput(1, "del-node", address(1), id);

        assertThat(refused.out()).contains("only " + address(2) + " has are lost");
        assertThat(refused.err()).contains("nothing was changed; --yes accepts");
        assertThat(tell(1, "CLUSTER", "NODES")).contains(id);
        Run.withoutInput(0, "del-node", address(1), id, "--yes");
        assertThat(tell(1, "CLUSTER", "NODES")).doesNotContain(id);
    }

    @Test
    @Timeout(120)
    void aPersonAtATerminalIsAskedFirst() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 2);
        cluster.node(0).stop();

        assertThat(atTerminal("no", "del-node", address(1))).contains("only " + address(1) + " has are lost", "nothing was changed");
        assertThat(atTerminal("no", "failover", address(1), "--takeover"))
                .contains("may have more", "without votes", "nothing was changed");
        assertThat(cluster.node(1).view().myself().isPrimary()).isFalse();
        assertThat(atTerminal("yes", "failover", address(1), "--takeover")).contains("Do this?", " is primary");
    }

    private static String atTerminal(String answer, String... words) throws IOException {
        String command = String.join(" ", CliProcess.command(words));
        Process terminal = new ProcessBuilder(Programs.find("script").toString(), "-qc", command, "/dev/null")
                .redirectErrorStream(true).start();
        try (Writer keyboard = terminal.outputWriter()) {
            keyboard.append(answer).append('\n').flush();
            return terminal.inputReader().readAllAsString();
        } finally {
            terminal.destroy();
        }
    }
}
