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
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** A primary returns with a folder from the time when it was alone. So no node can tell it that it has a replica with later writes. */
@Tag("system")
class ForgottenReplicaTest extends WithOperator {

    private static final Pattern COMMAND = Pattern.compile("granary (call .*? --only-node [\\d.:]+\\d|add-node .*? --replica)");
    /** A node with this value has a higher offset than one without it. */
    private static final String LONG_VALUE = "v".repeat(10_000);

    private Site site;
    private SimulatedServer primary;
    private SimulatedServer replica;
    private FolderCopy alone;

    private void formAlone(Setting setting) throws IOException {
        site = formed(setting, 1, 0);
        primary = site.servers().getFirst();
        Site.call(primary.port(), "SET", "key", "old");
        primary.terminate();
        alone = primary.copyFolder();
        primary.start();
    }

    private void form(Setting setting) throws IOException {
        formAlone(setting);
        replica = addReplica();
        if (!setting.hasPromise()) {
            granary(0, "promise " + primary.address() + " on");
        }
        writeLater();
    }

    private SimulatedServer addReplica() throws IOException {
        SimulatedServer added = site.newServer("", Site.OLD_PASSWORD);
        granary(0, "add-node " + added.address() + " " + primary.address() + " --replica");
        return added;
    }

    private void formAndSetBack() throws IOException {
        form(Setting.DEFAULT);
        setBack();
    }

    private void setBack() throws IOException {
        primary.kill(true);
        alone.restore();
        primary.start();
        assertReplicaKeepsItsWrites();
    }

    private void restart() throws IOException {
        primary.terminate();
        primary.start();
    }

    private void assertReplicaKeepsItsWrites() throws IOException {
        Pause.ms(10L * NODE_TIMEOUT_MS);
        assertThat(valueAt(replica)).isEqualTo("new");
    }

    @AfterEach
    void stop() {
        site.close();
    }

    @Simulated
    void theOperatorKeepsTheWritesOfTheReplica() throws IOException {
        formAndSetBack();
        keepReplica();
    }

    @Simulated
    void theOperatorKeepsTheFolderOfThePrimary() throws IOException {
        formAndSetBack();
        keepPrimary();
    }

    @Simulated
    void theWritesStayIfTheNodesMeetAgain() throws IOException {
        formAndSetBack();
        write("forked");
        meet();
        promoteReplica();
        giveUpTheWritesOfTheFormerPrimary();
    }

    @Simulated
    void theOperatorKeepsTheFolderAfterTheNodesHaveMetAgain() throws IOException {
        formAndSetBack();
        meet();
        keepPrimary();
    }

    @Simulated
    void theWritesStayIfThePrimaryRestartsWithAHigherOffset() throws IOException {
        formAndSetBack();
        write(LONG_VALUE);
        meet();

        restart();

        assertReplicaKeepsItsWrites();
        promoteReplica();
        giveUpTheWritesOfTheFormerPrimary();
    }

    /** The replica has the higher offset. But the primary has reserved a later term since they met, so it keeps its role. */
    @Simulated
    void theWritesOfBothNodesStayIfThePrimaryRestartsWithALowerOffset() throws IOException {
        form(Setting.DEFAULT);
        Site.call(primary.port(), "SET", "other", LONG_VALUE);
        setBack();
        write("forked");
        meet();

        restart();

        assertReplicaKeepsItsWrites();
        assertThat(valueAt(primary)).isEqualTo("forked");
        promoteReplica();
        giveUpTheWritesOfTheFormerPrimary();
    }

    @Simulated
    void theWritesStayIfAnotherReplicaReplacesThePrimary() throws IOException {
        formAndSetBack();
        write(LONG_VALUE);
        SimulatedServer successor = addReplica();
        meet();

        Site.call(successor.port(), "CLUSTER", "FAILOVER");

        awaitReplicaOf(successor, primary);
        assertReplicaKeepsItsWrites();
    }

    @Simulated
    void theWritesStayIfTheFolderIsOlderThanThePromise() throws IOException {
        form(Setting.ASYNCHRONOUS);
        setBack();
        keepReplica();
    }

    @Simulated
    void theWritesStayIfTheFolderHasNoData() throws IOException {
        form(Setting.IN_MEMORY);
        primary.kill(true);
        alone.restore();
        Files.deleteIfExists(primary.folder().resolve("dump.rdb"));
        primary.start();

        meet();

        keepReplica();
    }

    @Simulated
    void theWritesStayIfTheReplicaCannotSaveThatItsFirstSyncIsOver() throws IOException {
        formAlone(Setting.IN_MEMORY);
        Site.call(primary.port(), "CONFIG", "SET", "repl-diskless-sync-delay", "5");
        replica = site.newServer("", Site.OLD_PASSWORD);
        String id = primary.view().myself().id().hex();
        Site.call(primary.port(), "CLUSTER", "MEET", "127.0.0.1", replica.port());
        await().ignoreExceptions().until(() -> Site.call(replica.port(), "CLUSTER", "REPLICATE", id).text().equals("OK"));
        await().until(() -> Site.call(primary.port(), "INFO", "replication").text().contains("state=wait_bgsave"));
        replica.fullDisk(true);
        awaitReplicaOf(primary, replica);
        writeLater();
        assertThat(replica.folder().resolve("nodes.conf")).content().contains("newcomer yes");

        setBack();
    }

    @Simulated
    void theWritesStayIfTheFolderIsOlderThanTheCluster() throws IOException {
        formFromBlankFolders(Setting.DEFAULT, false);
        setBack();

        meet();

        keepReplica();
    }

    @Simulated
    void theWritesStayIfTheFolderNamesAnotherShard() throws IOException {
        formFromBlankFolders(Setting.DEFAULT, true);

        setBack();

        meet();
    }

    /** No file of this primary names a history. */
    @Simulated
    void theWritesStayIfAPrimaryWithoutDataAndSlotsRestarts() throws IOException {
        formFromBlankFolders(Setting.IN_MEMORY, false);
        setBack();
        meet();

        restart();

        assertReplicaKeepsItsWrites();
    }

    @Simulated
    void theWritesStayIfTheFolderKnowsOnlyARemovedNode() throws IOException {
        site = formed(Setting.DEFAULT, 1, 1);
        primary = site.servers().getFirst();
        SimulatedServer removed = site.servers().getLast();
        String id = removed.view().myself().id().hex();
        write("old");
        primary.terminate();
        alone = primary.copyFolder();
        primary.start();
        write("older");
        replica = addReplica();
        removed.terminate();
        Site.call(primary.port(), "CLUSTER", "FORGET", id);
        Site.call(replica.port(), "CLUSTER", "FORGET", id);
        writeLater();
        primary.kill(true);
        alone.restore();
        primary.start();

        Site.call(primary.port(), "CLUSTER", "FORGET", id);

        write(LONG_VALUE);
        meet();
    }

    /** @param failover whether the node that is set back has begun as the replica */
    private void formFromBlankFolders(Setting setting, boolean failover) throws IOException {
        site = new Site(folders, setting, NODE_TIMEOUT_MS, 1, 1, List.of());
        List<SimulatedServer> nodes = failover ? site.servers().reversed() : site.servers();
        primary = nodes.getFirst();
        replica = nodes.getLast();
        primary.terminate();
        alone = primary.copyFolder();
        primary.start();
        site.form();
        if (failover) {
            granary(0, "failover " + primary.address());
        }
        writeLater();
    }

    private void writeLater() {
        write("new");
        await().ignoreExceptions().until(() -> valueAt(replica).equals("new"));
        // until then the replica would meet its primary again
        Pause.ms(3L * NODE_TIMEOUT_MS);
    }

    /** Nodes with seeds do so by themselves. */
    private void meet() throws IOException {
        Site.call(primary.port(), "CLUSTER", "MEET", "127.0.0.1", replica.port());
        assertReplicaKeepsItsWrites();
        assertThat(primary.view().nodes()).anyMatch(node -> node.id().equals(replica.view().myself().id()));
    }

    private void giveUpTheWritesOfTheFormerPrimary() throws IOException {
        assertReplicaKeepsItsWrites();
        advice(primary).subList(2, 4).forEach(command -> granary(0, command));
        awaitReplicaOf(replica, primary);
        assertThat(valueAt(primary)).isEqualTo("new");
    }

    private void promoteReplica() {
        List<String> commands = advice(replica);
        granary(0, commands.getFirst());
        // a primary that has already met the replica may be loading its data by now
        assertThat(Run.of(withPassword(commands.get(1))).out()).containsPattern(": (OK|LOADING)");
    }

    private void keepReplica() throws IOException {
        promoteReplica();
        awaitReplicaOf(replica, primary);
        assertThat(Site.call(replica.port(), "GET", "key").text()).isEqualTo("new");
    }

    private void keepPrimary() throws IOException {
        advice(replica).subList(2, 4).forEach(command -> granary(0, command));
        awaitReplicaOf(primary, replica);
        assertThat(valueAt(replica)).isEqualTo("old");
    }

    /** After two rewrites and restarts, only the file of the primary names the history of the replica. */
    @Simulated
    void aRemovedReplicaWithoutLaterWritesIsNotRefused() throws IOException {
        form(Setting.DEFAULT);
        String id = Site.call(replica.port(), "CLUSTER", "MYID").text();
        primary.host().cutTowards(replica.host());
        replica.host().cutTowards(primary.host());
        Site.call(primary.port(), "CLUSTER", "FORGET", id);
        for (int restart = 0; restart < 2; restart++) {
            write("newer");
            Site.call(primary.port(), "BGREWRITEAOF");
            await().until(() -> Site.call(primary.port(), "INFO", "persistence").text().contains("aof_rewrite_in_progress:0"));
            restart();
        }

        write("newest");
        primary.host().healTowards(replica.host());
        replica.host().healTowards(primary.host());

        await().until(() -> valueAt(replica).equals("newest"));
        assertThat(primary.view().nodes()).hasSize(1);
    }

    private void write(String value) {
        await().ignoreExceptions().until(() -> Site.call(primary.port(), "SET", "key", value).text().equals("OK"));
    }

    private List<String> advice(SimulatedServer refused) {
        String line = granary(3, "status " + refused.address()).out().lines().filter(each -> each.contains("To keep the data"))
                .findFirst().orElseThrow();
        List<String> commands = COMMAND.matcher(line).results().map(found -> found.group(1)).toList();
        assertThat(commands).as(line).hasSize(4);
        return commands;
    }

    private static void awaitReplicaOf(SimulatedServer owner, SimulatedServer follower) {
        await().until(() -> owner.view().myself().isPrimary()
                && Site.call(follower.port(), "INFO", "replication").text().contains("master_link_status:up"));
    }

    /** A new node answers LOADING when it hears that its cluster has other settings. That can be after its first sync. */
    private static String valueAt(SimulatedServer node) throws IOException {
        try (Connection client = Connection.raw(node.port())) {
            return await().until(() -> {
                client.ask("AUTH", Site.OLD_PASSWORD);
                client.ask("READONLY");
                return client.ask("GET", "key").text();
            }, value -> !value.startsWith("LOADING"));
        }
    }

    private static Run granary(int code, String line) {
        return Run.expecting(code, withPassword(line));
    }

    private static String[] withPassword(String line) {
        return line.replaceFirst(" ", " -a " + Site.OLD_PASSWORD + " ").split(" ");
    }
}
