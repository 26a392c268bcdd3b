package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.FolderCopy;
import io.granary.slots.kit.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** A primary returns with a folder from the time when it was alone. So no node can tell it that it has a replica with later writes. */
@Tag("system")
class ForgottenReplicaTest extends WithOperator {

    private static final Pattern COMMAND = Pattern.compile("granary (call .*? --only-node [\\d.:]+\\d)");

    private Site site;
    private SimulatedServer primary;
    private SimulatedServer replica;

    @BeforeEach
    void setBack() throws IOException {
        site = formed(Setting.PROMISE_ON_DISK, 1, 0);
        primary = site.servers().getFirst();
        Site.call(primary.port(), "SET", "key", "old");
        primary.terminate();
        FolderCopy alone = primary.copyFolder();
        primary.start();
        replica = site.newServer("", Site.OLD_PASSWORD);
        granary(0, "add-node " + replica.address() + " " + primary.address() + " --replica");
        Site.call(primary.port(), "SET", "key", "new");
        await().until(() -> valueAtReplica().equals("new"));

        primary.kill(true);
        alone.restore();
        primary.start();
        Pause.ms(10L * NODE_TIMEOUT_MS);
        assertThat(valueAtReplica()).isEqualTo("new");
    }

    @AfterEach
    void stop() {
        site.close();
    }

    @Simulated
    void theOperatorKeepsTheWritesOfTheReplica() throws IOException {
        advice().forEach(command -> granary(0, command));

        awaitReplicaOf(replica, primary);
        assertThat(Site.call(replica.port(), "GET", "key").text()).isEqualTo("new");
    }

    @Simulated
    void theOperatorKeepsTheFolderOfThePrimary() throws IOException {
        granary(0, advice().getLast());

        awaitReplicaOf(primary, replica);
        assertThat(valueAtReplica()).isEqualTo("old");
    }

    private List<String> advice() {
        String line = granary(3, "status " + replica.address()).out().lines().findFirst().orElseThrow();
        List<String> commands = COMMAND.matcher(line).results().map(found -> found.group(1)).toList();
        assertThat(commands).as(line).hasSize(2);
        return commands;
    }

    private static void awaitReplicaOf(SimulatedServer owner, SimulatedServer follower) {
        await().until(() -> owner.view().myself().isPrimary()
                && Site.call(follower.port(), "INFO", "replication").text().contains("master_link_status:up"));
    }

    private String valueAtReplica() throws IOException {
        try (Connection client = Connection.raw(replica.port())) {
            client.ask("AUTH", Site.OLD_PASSWORD);
            client.ask("READONLY");
            return client.ask("GET", "key").text();
        }
    }

    private static Run granary(int code, String line) {
        String withPassword = line.replaceFirst(" ", " -a " + Site.OLD_PASSWORD + " ");
        return Run.expecting(code, withPassword.split(" "));
    }
}
