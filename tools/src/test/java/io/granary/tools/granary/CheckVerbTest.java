package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** {@code check}, {@code info} and {@code fix} on a cluster of three primaries with a third of the slots each. */
@Tag("system")
class CheckVerbTest extends EmbeddedStories {

    private String any;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.start(3);
        any = cluster.node(1).address();
    }

    @Simulated
    void aSoundClusterIsOk() throws IOException {
        assertThat(Run.expecting(0, "check", any).out()).contains("The cluster is ok: 3 primaries, 0 replicas");
        JsonNode facts = Run.expecting(0, "check", "127.0.0.1", Integer.toString(cluster.node(0).port()), "--json").json();
        assertThat(Run.fields(facts)).containsExactly(
                "ok", "service", "slots", "currentEpoch", "problems", "warnings", "nodes", "moves");
        assertThat(facts.get("problems")).isEmpty();
        assertThat(Run.fields(facts.get("nodes").get(0))).containsExactly("address", "state", "id", "role", "version", "build",
                "configEpoch", "slots", "slotCount", "open", "keys", "usedMemoryBytes", "uptimeSeconds", "pid");
        assertThat(Run.expecting(0, "fix", any).out()).contains("nothing is wrong with the slots");
        assertThat(Run.expecting(3, "check", any, "--replicas", "1").out()).contains("has 0 replicas, not 1");
    }

    @Simulated
    void theNodeMayBeNamedAsForRedisCli() {
        String port = Integer.toString(cluster.node(0).port());
        Run.expecting(0, "check", "-h", "127.0.0.1", "-p", port);
        Run.expecting(0, "-p", port, "check");
        Run.expecting(0, "check", "redis://127.0.0.1:" + port);
    }

    /** As after del-node. */
    @Simulated
    void aNodeOutsideAnyClusterIsGivenNoSlots(@TempDir Path folder) {
        try (EmbeddedCluster other = EmbeddedCluster.unformed(1)) {
            String alone = other.node(0).address();
            for (String verb : List.of("check", "fix --yes", "rebalance", "reshard --slots 1 --to 0123", "import --from :1")) {
                assertThat(Run.expecting(1, (verb + " -u redis://" + alone).split(" ")).err()).as(verb)
                        .startsWith("granary: " + alone + " belongs to no cluster; granary add-node " + alone);
            }
            Run.expecting(1, "backup", alone, folder.resolve("new").toString());
            assertThat(folder).isEmptyDirectory();
            Run.expecting(1, "add-node", alone, alone);
            assertThat(Run.expecting(0, "call", alone, "CLUSTER", "INFO").out()).contains("cluster_slots_assigned:0");
        }
    }

    @Simulated
    void infoCountsKeysAndSlots() throws IOException {
        tell(0, "SET", "{06S}1", "value");   // slot 0

        assertThat(Run.expecting(0, "info", any).out()).contains(id(0)).contains("1 key in 3 primaries");
        JsonNode facts = Run.expecting(0, "info", any, "--json").json();
        assertThat(Run.fields(facts)).containsExactly("keys", "primaries", "down", "moves");
        assertThat(facts.get("keys").asInt()).isEqualTo(1);
        assertThat(facts.get("primaries").get(0).get("replicas")).isEmpty();
    }

    /** Another node answers where it was, and soon the others know no address of it: its slots are not given up for that. */
    @Simulated
    void aPrimaryWhosePlaceWasTakenIsDownAndNotForgotten() throws IOException {
        String lost = id(2);
        cluster.node(2).stop();
        Files.delete(cluster.directory().resolve(cluster.node(2).port() + "/nodes.conf"));
        cluster.node(2).start();

        await().untilAsserted(
                () -> assertThat(Run.expecting(3, "check", any).out()).contains(lost + " does not answer: its address is not known"));
        assertThat(Run.expecting(3, "fix", any, "--yes").err()).contains(lost).contains("--fix-with-unreachable-primaries");
        assertThat(Run.expecting(1, "del-node", any, lost).err()).contains(lost + " owns 5462 slots");
    }

    @Simulated
    void aNodeThatIsDownIsAProblem() throws IOException {
        String down = cluster.node(2).address();
        cluster.node(2).stop();

        JsonNode facts = Run.expecting(3, "check", any, "--json").json();

        assertThat(Run.texts(facts.get("problems"), "kind")).contains("node-down", "slot-uncovered");
        assertThat(facts.get("problems").get(0).get("nodes").get(0).asText()).isEqualTo(down);
        assertThat(Run.expecting(3, "check", any).out()).contains("2 primaries, 0 replicas, 1 node down, ");
        for (String verb : List.of("status", "check")) {
            assertThat(Run.expecting(3, verb, any).out())
                    .matches("No client is served( for 5,462 slots)?; start " + down + " \\S+; if it is lost for good, (?s).*");
        }
        assertThat(Run.expecting(3, "fix", any, "--yes").err()).containsPattern("Start " + down + " \\S+; if it is lost for good, .* fix ");
        assertThat(Run.expecting(3, "info", any).err()).contains(down + " does not answer");
        assertThat(Run.expecting(1, "call", any, "PING").out()).contains("PONG").contains(down + ": ");
    }

    @Simulated
    void aPausedPrimaryIsNotDownAndKeepsItsSlots() throws IOException {
        String paused = cluster.node(2).address();
        tell(2, "CLIENT", "PAUSE", 60_000, "ALL");
        long begunMs = System.currentTimeMillis();

        JsonNode facts = Run.expecting(3, "check", any, "--json").json();

        assertThat(System.currentTimeMillis() - begunMs).as("no question waits for the pause").isLessThan(2000);
        assertThat(facts.get("service").asText()).startsWith("No client is served for 5,462 slots: " + paused + " delays all commands");
        assertThat(Run.texts(facts.get("problems"), "code")).containsExactly("paused");
        assertThat(Run.texts(facts.get("nodes"), "state")).containsExactlyInAnyOrder("ok", "ok", "busy");
        assertThat(Run.expecting(3, "fix", any, "--fix-with-unreachable-primaries", "--yes").err()).contains("CLIENT PAUSE");
        assertThat(cluster.node(0).view().owner(16_383).id()).isEqualTo(cluster.node(2).id());
    }

    /** As Redis and earlier releases do during a pause, the node refuses the first question at once, and delays the next. */
    @Simulated
    void aNodeThatAnswersOnlyWithAnErrorIsNotDown() throws IOException {
        tell(2, "ACL", "SETUSER", "default", "-problems");
        tell(2, "CLIENT", "PAUSE", 60_000, "ALL");

        assertThat(Run.texts(Run.expecting(3, "check", any, "--json").json().get("nodes"), "state"))
                .containsExactlyInAnyOrder("ok", "ok", "busy");
    }

    @Simulated
    void aPausedNodeDoesNotMakeItsClusterLookDown() throws IOException {
        String paused = cluster.node(2).address();
        tell(2, "CLIENT", "PAUSE", 60_000, "ALL");

        assertThat(Run.expecting(1, "status", paused).out()).startsWith(paused + " delays all commands").contains("name another node")
                .doesNotContain("down", "UNPAUSE");
    }

    /** The other nodes pass their clients on to the owner. */
    @Simulated
    void aStandaloneServerHasAnOwnerThatLacksItsPort() throws IOException {
        int port = NodePorts.next();
        tell(1, "CONFIG", "SET", "standalone-port", port);

        assertThat(Run.expecting(0, "status", any).out())
                .contains("The standalone server on port " + port + " is at " + cluster.node(0).address() + ", with 0 keys");
    }

    @Simulated
    void openSlotsAreFoundAndClosed() throws IOException {
        tell(0, "CLUSTER", "SETSLOT", 10, "MIGRATING", id(1));
        tell(2, "CLUSTER", "SETSLOT", 11, "IMPORTING", id(0));

        JsonNode problems = Run.expecting(3, "check", any, "--json").json().get("problems");
        assertThat(Run.texts(problems, "kind")).containsOnly("slot-open").hasSize(2);
        assertThat(Run.fields(problems.get(0))).containsExactly("kind", "text", "next", "nodes", "slots", "code", "effect", "since");

        JsonNode plan = Run.expecting(3, "fix", any, "--dry-run", "--json").json();
        assertThat(Run.fields(plan)).containsExactly("ok", "dryRun", "steps", "failures", "problems");
        assertThat(Run.texts(plan.get("steps"), "kind")).containsOnly("close");
        assertThat(Run.expecting(3, "check", any).out()).containsOnlyOnce("1 slot (10) left open")
                .containsOnlyOnce("1 slot (11) left open");
        assertThat(Run.expecting(0, "status", any).out()).startsWith("All slots are served, but 1 slot (1")
                .contains("\nproblem  1 slot (1");

        assertThat(Run.expecting(0, "fix", any, "--yes").out()).contains("The cluster is ok");
        Run.expecting(0, "check", any);
    }

    @Simulated
    void aMoveWithoutKeysIsFinished() throws IOException {
        tell(0, "CLUSTER", "SETSLOT", 10, "MIGRATING", id(1));
        tell(1, "CLUSTER", "SETSLOT", 10, "IMPORTING", id(0));

        JsonNode done = Run.expecting(0, "fix", any, "--yes", "--json").json();

        assertThat(Run.texts(done.get("steps"), "kind")).containsExactly("finish");
        assertThat(cluster.node(2).view().owner(10).id().hex()).isEqualTo(id(1));
    }

    /** As with keys of a newer Redis, whose format an older one does not read: here the target's memory is full. */
    @Simulated
    void aMoveWhoseTargetRefusesTheKeysIsTakenBack() throws IOException {
        for (int key = 0; key < 3; key++) {
            tell(0, "SET", "{06S}" + key, "value");   // slot 0
        }
        tell(1, "CLUSTER", "SETSLOT", 0, "IMPORTING", id(0));
        tell(0, "CLUSTER", "SETSLOT", 0, "MIGRATING", id(1));
        tell(0, "MIGRATE", "127.0.0.1", cluster.node(1).port(), "{06S}0", 0, 5000);
        tell(1, "CONFIG", "SET", "maxmemory", "1");

        assertThat(Run.expecting(0, "fix", any, "--yes").out()).contains("the move is taken back").contains("The slots are ok");

        for (int key = 0; key < 3; key++) {
            assertThat(tell(0, "GET", "{06S}" + key)).isEqualTo("value");
        }
        assertThat(tell(1, "DBSIZE")).isEqualTo("0");
    }

    @Simulated
    void aMoveThatIsUnderWayIsShownAndIsNoProblem() throws IOException {
        tell(0, "SET", "{06S}1", "value");   // slot 0
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", "60000000");
        tell(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", id(1));

        await().untilAsserted(() -> assertThat(Run.expecting(0, "check", any).out()).contains("moving   10 slots (0-9) from "
                + cluster.node(0).address() + " to " + cluster.node(1).address() + ": snapshotting"));
        assertThat(Run.expecting(0, "info", any).out()).contains("moving   10 slots (0-9)");
        for (String verb : new String[] {"check", "info"}) {
            JsonNode move = Run.expecting(0, verb, any, "--json").json().get("moves").get(0);
            assertThat(Run.fields(move)).containsExactly("name", "source", "target", "slots", "state");
            assertThat(move.get("target").asText()).isEqualTo(id(1));
        }

        tell(0, "CLUSTER", "CANCELSLOTMIGRATIONS");
        await().untilAsserted(() -> assertThat(Run.expecting(0, "check", any).out()).doesNotContain("moving"));
    }

    /** The check advises this if the memory of a node is full. */
    @Simulated
    void aSlotThatHasAllDataCannotBeDivided() throws IOException {
        assertThat(Run.expecting(0, "rebalance", any, "--by", "memory").out()).contains("There is nothing to rebalance by memory");
        tell(0, "SET", "{06S}1", "value");   // slot 0

        assertThat(Run.expecting(0, "rebalance", any, "--by", "memory").out())
                .contains("Nothing to move: single slots have so much that no other distribution is more even");
        assertThat(Run.expecting(0, "rebalance", any).out()).contains("Nothing to move: no primary is off by more than 2.0 %");
    }

    @Simulated
    void slotsWithoutAnOwnerGoToWhoHasTheirKeys() throws IOException {
        tell(2, "SET", "foo", "bar");   // slot 12182
        // the owner of each slot comes first, because its next message would claim the slot again
        for (int node = 0; node < 3; node++) {
            tell(node, "CLUSTER", "DELSLOTS", 5);
            tell(2 - node, "CLUSTER", "DELSLOTS", 12182);
        }
        JsonNode problems = Run.expecting(3, "check", any, "--json").json().get("problems");
        assertThat(Run.texts(problems, "kind")).contains("slot-uncovered");

        JsonNode done = Run.expecting(0, "fix", any, "--yes", "--json").json();

        assertThat(Run.texts(done.get("steps"), "kind")).containsOnly("cover");
        assertThat(tell(2, "GET", "foo")).isEqualTo("bar");
        Run.expecting(0, "check", any, "--search-multiple-owners");
    }
}
