package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** {@code granary undo} brings back the keys of all primaries, whatever has happened since FLUSHALL. */
@Tag("system")
@Tag(StoryPromise.TAG)
class UndoVerbTest extends EmbeddedStories {

    private static final int KEYS = 3000;
    private static final int TIMEOUT_MS = 5000;

    private String any;
    private Keys keys;

    /** Starts three shards with a replica each, and deletes their keys. */
    private void startAndFlush() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, StoryPromise.directives("--repl-diskless-sync-delay", "0"));
        any = cluster.node(0).address();
        keys = Keys.write(Address.parse(any), KEYS);
        Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
    }

    private EmbeddedNode replicaOfFirst() {
        return cluster.nodes().stream().skip(3)
                .filter(node -> node.view().myself().primary().equals(cluster.node(0).id())).findFirst().orElseThrow();
    }

    @Simulated
    void allKeysComeBack() throws IOException {
        startAndFlush();
        assertThat(Run.expecting(0, "undo", any, "--dry-run").out()).isEqualTo("3,000 deleted keys can come back\n");
        String told = "All slots are served, but FLUSHALL or FLUSHDB has just deleted 3,000 keys. If this was a mistake, run granary undo "
                + any + "\n";
        assertThat(Run.expecting(0, "status", any).out()).startsWith(told);
        assertThat(Run.expecting(0, "check", any).out()).startsWith(told);

        JsonNode done = Run.expecting(0, "undo", any, "--json").json();

        assertThat(done.get("restored").asInt()).isEqualTo(KEYS);
        keys.assertIntact();
        assertThat(Run.expecting(0, "status", any).out()).doesNotContain("FLUSHALL");
        assertThat(Run.expecting(0, "undo", any).out()).contains("0 keys are back")
                .contains("No node has deleted keys any more. Restore a backup: granary restore " + any + " DIR");
    }

    @Simulated
    void newPrimariesBringTheKeysBack() throws IOException {
        startAndFlush();
        Run.expecting(0, "failover", any, any);
        // undo prints a further line if the former primary has no link to its successor yet
        cluster.awaitOk();

        assertThat(Run.expecting(0, "undo", any).out()).isEqualTo("3,000 keys are back\n");
        keys.assertIntact();
    }

    @Simulated
    void keysOfMovedSlotsGoToTheirPresentOwner() throws IOException {
        startAndFlush();
        // slots 0 to 99 belong to the first node
        Run.expecting(0, "reshard", any, "--to", id(1), "--ranges", "0-99", "--yes");

        assertThat(Run.expecting(0, "undo", any).out()).isEqualTo("3,000 keys are back\n");
        keys.assertIntact();
    }

    /** The present owner may just have restored a later flush. */
    @Simulated
    void keysOfMovedSlotsReplaceOthersOnlyAfterTheyWereNamed() throws IOException {
        flushAtTwoOwners();

        assertThat(Run.expecting(1, "undo", any, "--replace").err()).contains("such as \"b\"");
        assertThat(tell(1, "GET", "b")).isEqualTo("second");

        Run.expecting(0, "undo", any, "--replace");
        assertThat(tell(1, "GET", "b")).isEqualTo("first");
    }

    @Simulated
    void aFormerOwnerDoesNotReplaceWhatThePresentOneHasJustRestored() throws IOException {
        flushAtTwoOwners();
        tell(1, "SET", "b", "third");
        Run.expecting(1, "undo", any);

        Run.expecting(1, "undo", any, "--replace");
        assertThat(tell(1, "GET", "b")).isEqualTo("second");
    }

    private void flushAtTwoOwners() throws IOException {
        cluster = EmbeddedCluster.start(2);
        any = cluster.node(0).address();
        atOwner("SET", "b", "first");
        Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
        Run.expecting(0, "reshard", any, "--to", id(1), "--ranges", "3300", "--yes");
        tell(1, "SET", "b", "second");
        Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
    }

    /** The copies belong to other slots, and so to all three primaries. */
    @Simulated
    void theValuesOfKeysThatExistAgainSurviveAFailoverAndComeBackUnderAPrefix() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(3, 1, StoryPromise.directives("--repl-diskless-sync-delay", "0"));
        any = cluster.node(0).address();
        List<String> names = IntStream.range(0, 300).mapToObj(i -> "list:" + i).toList();
        for (String name : names) {
            atOwner("RPUSH", name, "flushed " + name);
            atOwner("LIMIT", name, "MAXLEN", "7");
        }
        Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
        for (String name : names) {
            atOwner("RPUSH", name, "newer");
        }
        assertThat(Run.expecting(1, "undo", any, "--json").json().get("conflicts").asInt()).isEqualTo(names.size());
        EmbeddedNode successor = replicaOfFirst();
        await().until(() -> tell(cluster.nodes().indexOf(successor), "INFO", "memory").contains("flushed_keys_kept:0"));
        Run.expecting(0, "failover", any, any);
        cluster.awaitOk();

        JsonNode done = Run.expecting(0, "undo", any, "--prefix", "old:", "--json").json();

        assertThat(List.of(done.get("writtenSince").asInt(), done.get("copied").asInt())).containsOnly(names.size());
        for (String name : names) {
            assertThat(atOwner("LINDEX", name, "0").text()).isEqualTo("newer");
            assertThat(atOwner("LINDEX", "old:" + name, "0").text()).isEqualTo("flushed " + name);
            assertThat(atOwner("GETLIMIT", "old:" + name).items()).map(Frame::text).containsExactly("MAXLEN", "7");
        }
        assertThat(Run.expecting(0, "undo", any, "--dry-run").out()).isEqualTo("0 deleted keys can come back\n");
    }

    /** @param words the key is the second one */
    private Frame atOwner(String... words) throws IOException {
        int slot = Slot.of(words[1].getBytes(StandardCharsets.US_ASCII));
        EmbeddedNode owner = cluster.nodes().stream().filter(node -> node.view().isMine(slot)).findFirst().orElseThrow();
        try (Connection connection = Connection.open(Address.parse(owner.address()), TIMEOUT_MS)) {
            return connection.call((Object[]) words);
        }
    }

    /** The new primary has restarted since the flush, and its replica is the last node with the keys. */
    @Simulated
    void aReplicaBringsBackTheKeysThatItsPrimaryHasLost() throws IOException {
        startAndFlush();
        EmbeddedNode replica = replicaOfFirst();
        replica.stop();
        replica.start();
        cluster.awaitOk();
        Run.expecting(0, "failover", any, replica.address());
        await().until(() -> cluster.node(0).isInSync());

        assertThat(Run.expecting(0, "undo", any).out()).isEqualTo("3,000 keys are back\n");
        keys.assertIntact();
    }

    /** Two replicas have the deleted keys, and their primary does not. The first undo takes them from one of the two. */
    @Simulated
    void keysThatCameFromAReplicaDoNotComeFromAnotherOneAgain() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 2, "--repl-diskless-sync-delay", "0");
        any = cluster.node(0).address();
        tell(0, "SET", "a", "1");
        tell(0, "FLUSHALL");
        cluster.node(1).stop();
        cluster.node(1).start();
        cluster.awaitOk();
        Run.expecting(0, "failover", any, cluster.node(1).address());
        for (int replica : new int[] {0, 2}) {
            await().untilAsserted(() -> assertThat(tell(replica, "INFO", "replication"))
                    .contains("master_port:" + cluster.node(1).port(), "master_link_status:up"));
        }
        assertThat(Run.expecting(0, "undo", any).out()).isEqualTo("1 key is back\n");
        tell(1, "DEL", "a");

        assertThat(Run.expecting(0, "undo", any).out()).contains("0 keys are back");
    }

    /** The new primary has the same deleted keys as the former one, which brings them back. */
    @Simulated
    void keysThatWereDeletedAfterAnUndoWithAFailoverStayAway() throws IOException {
        startAndFlush();
        EmbeddedNode replica = replicaOfFirst();
        String key = IntStream.range(0, KEYS).mapToObj(i -> "key:" + i)
                .filter(name -> cluster.node(0).view().isMine(Slot.of(name.getBytes(StandardCharsets.US_ASCII)))).findFirst().orElseThrow();
        tell(0, "CLIENT", "PAUSE", "60000", "WRITE");
        CompletableFuture<Run> undo = CompletableFuture.supplyAsync(() -> Run.of("undo", any));
        await().until(() -> isUndoing(any));
        Run.expecting(0, "failover", any, replica.address());
        tell(0, "CLIENT", "UNPAUSE");
        undo.join();
        int owner = cluster.nodes().indexOf(replica);
        assertThat(tell(owner, "DEL", key)).as("the undo has brought the key back").isEqualTo("1");

        Run.expecting(0, "undo", any);

        assertThat(tell(owner, "EXISTS", key)).isEqualTo("0");
    }

    private static boolean isUndoing(String node) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node), TIMEOUT_MS)) {
            List<Frame> status = connection.call("UNDO", "STATUS").items();
            int running = status.stream().map(Frame::text).toList().indexOf("running");
            return status.get(running + 1).text().equals("1");
        }
    }

    /** The replicas of these nodes never forget their deleted keys. */
    @Simulated
    void keysThatWereDeletedAfterAnUndoStayAway() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--repl-diskless-sync-delay", "0", "--rename-command", "MEMORY", "");
        any = cluster.node(0).address();
        tell(0, "SET", "a", "1");
        tell(0, "FLUSHALL");
        assertThat(Run.expecting(0, "undo", any).out()).isEqualTo("1 key is back\n");
        tell(0, "DEL", "a");

        assertThat(Run.expecting(0, "undo", any).out()).contains("0 keys are back");
    }

    /** The restarts would lose the deleted keys. */
    @Simulated
    void anUpgradeBeginsOnlyWithoutDeletedKeys() throws IOException {
        startAndFlush();
        // the next check of the upgrade refuses this setting, so no command runs
        Run.expecting(0, "call", any, "CONFIG", "SET", "min-replicas-to-write", "1");
        String[] upgrade = {"upgrade", any, "--run", ": {node}", "--ignore-unsaved"};
        assertThat(Run.expecting(3, upgrade).err()).containsPattern("granary undo 127.0.0.1:\\d+ undoes it")
                .contains("No node was restarted");

        Run.expecting(0, "undo", any);

        assertThat(Run.expecting(3, upgrade).err()).contains("with min-replicas-to-write 1");
        keys.assertIntact();

        Run.expecting(0, "call", any, "FLUSHALL", "--only-primaries");
        assertThat(Run.expecting(3, upgrade).err()).containsPattern("granary call 127.0.0.1:\\d+ MEMORY PURGE accepts it");
        Run.expecting(0, "call", any, "MEMORY", "PURGE");
        assertThat(Run.expecting(3, upgrade).err()).contains("with min-replicas-to-write 1");
    }
}
