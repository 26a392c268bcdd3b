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

    private static final Pattern COMMAND = Pattern.compile("granary (call .*? --only-node [\\d.:]+\\d|add-node .*? --replica)");

    private Site site;
    private SimulatedServer primary;
    private SimulatedServer replica;
    private FolderCopy alone;

    @BeforeEach
    void form() throws IOException {
        site = formed(Setting.PROMISE_ON_DISK, 1, 0);
        primary = site.servers().getFirst();
        Site.call(primary.port(), "SET", "key", "old");
        primary.terminate();
        alone = primary.copyFolder();
        primary.start();
        replica = site.newServer("", Site.OLD_PASSWORD);
        granary(0, "add-node " + replica.address() + " " + primary.address() + " --replica");
        Site.call(primary.port(), "SET", "key", "new");
        await().until(() -> valueAtReplica().equals("new"));
        // until then the replica would meet its primary again
        Pause.ms(3L * NODE_TIMEOUT_MS);
    }

    private void setBack() throws IOException {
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
        setBack();
        keepReplica();
    }

    @Simulated
    void theOperatorKeepsTheFolderOfThePrimary() throws IOException {
        setBack();
        keepPrimary();
    }

    @Simulated
    void theWritesStayIfTheNodesMeetAgain() throws IOException {
        setBack();
        meet();
        keepReplica();
    }

    @Simulated
    void theOperatorKeepsTheFolderAfterTheNodesHaveMetAgain() throws IOException {
        setBack();
        meet();
        keepPrimary();
    }

    /** Nodes with seeds do so by themselves. */
    private void meet() throws IOException {
        Site.call(primary.port(), "CLUSTER", "MEET", "127.0.0.1", replica.port());
        Pause.ms(10L * NODE_TIMEOUT_MS);
        assertThat(primary.view().nodes()).hasSize(2);
        assertThat(valueAtReplica()).isEqualTo("new");
    }

    private void keepReplica() throws IOException {
        advice().subList(0, 2).forEach(command -> granary(0, command));
        awaitReplicaOf(replica, primary);
        assertThat(Site.call(replica.port(), "GET", "key").text()).isEqualTo("new");
    }

    private void keepPrimary() throws IOException {
        advice().subList(2, 4).forEach(command -> granary(0, command));
        awaitReplicaOf(primary, replica);
        assertThat(valueAtReplica()).isEqualTo("old");
    }

    /** After two rewrites and restarts, only the file of the primary names the history of the replica. */
    @Simulated
    void aRemovedReplicaWithoutLaterWritesIsNotRefused() throws IOException {
        String id = Site.call(replica.port(), "CLUSTER", "MYID").text();
        primary.host().cutTowards(replica.host());
        replica.host().cutTowards(primary.host());
        Site.call(primary.port(), "CLUSTER", "FORGET", id);
        for (int restart = 0; restart < 2; restart++) {
            write("newer");
            Site.call(primary.port(), "BGREWRITEAOF");
            await().until(() -> Site.call(primary.port(), "INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
            primary.terminate();
            primary.start();
        }

        write("newest");
        primary.host().healTowards(replica.host());
        replica.host().healTowards(primary.host());

        await().until(() -> valueAtReplica().equals("newest"));
        assertThat(primary.view().nodes()).hasSize(1);
    }

    private void write(String value) {
        await().ignoreExceptions().until(() -> Site.call(primary.port(), "SET", "key", value).text().equals("OK"));
    }

    private List<String> advice() {
        String line = granary(3, "status " + replica.address()).out().lines().findFirst().orElseThrow();
        List<String> commands = COMMAND.matcher(line).results().map(found -> found.group(1)).toList();
        assertThat(commands).as(line).hasSize(4);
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
