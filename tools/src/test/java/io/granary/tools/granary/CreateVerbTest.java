package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CreateVerbTest extends EmbeddedStories {

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.unformed(6, "--repl-diskless-sync-delay", "0");
    }

    private String[] create(int nodes, String... options) {
        List<String> words = new ArrayList<>(List.of("create"));
        cluster.nodes().stream().limit(nodes).map(EmbeddedNode::address).forEach(words::add);
        words.addAll(List.of(options));
        return words.toArray(String[]::new);
    }

    @Test
    void nodesBecomeAClusterAndStayTheSameOne() throws IOException {
        Run first = Run.expecting(0, create(6, "--replicas", "1", "--yes"));

        assertThat(first.out()).contains("The cluster is ok: 6 nodes, 3 primaries");
        cluster.awaitOk();
        String nodes = tell(0, "CLUSTER", "MYID");

        JsonNode again = Run.expecting(0, create(6, "--replicas", "1", "--json")).json();
        assertThat(Run.fields(again)).containsExactly(
                "ok", "service", "slots", "currentEpoch", "problems", "warnings", "nodes", "created");
        assertThat(again.get("ok").asBoolean()).isTrue();
        assertThat(again.get("created").asBoolean()).isFalse();
        assertThat(again.get("slots").asInt()).isEqualTo(16384);
        assertThat(Run.texts(again.get("nodes"), "role"))
                .containsExactly("primary", "primary", "primary", "replica", "replica", "replica");
        assertThat(tell(0, "CLUSTER", "MYID")).isEqualTo(nodes);
        assertThat(Run.expecting(0, create(6)).out()).contains("formed already");

        assertThat(Run.expecting(1, create(3, "--yes")).err()).contains("knows other nodes already; nothing was changed");
    }

    @Test
    void aNewClusterIsRebalancedWithItsKeys() throws IOException {
        String keyOfSlot0 = "06S";
        Run.expecting(0, create(3, "--yes"));
        tell(0, "SET", keyOfSlot0, "value");

        Run.expecting(0, "rebalance", cluster.node(0).address(), "--weight", cluster.node(0).address() + "=0", "--yes");

        int owner = tell(1, "DBSIZE").equals("1") ? 1 : 2;
        assertThat(tell(owner, "GET", keyOfSlot0)).isEqualTo("value");
    }

    @Simulated
    @Tag("system")
    void allNodesHaveThePromiseWithoutAnOption() throws IOException {
        assertThat(Run.expecting(0, create(6, "--replicas", "1", "--yes")).out())
                .contains("Promise: linearizable; each write is on two nodes");
        assertThat(tell(5, "INFO", "promise")).contains("promise:on", "promise_saved:1", "write_quorum_counted:1");
    }

    @Simulated
    @Tag("system")
    void theOptionChoosesThePromiseAndOnlyZonesNeedsReplicas() throws IOException {
        assertThat(Run.expecting(2, create(3, "--promise", "preparing")).err()).contains("expected on, zones or off");
        assertThat(Run.expecting(1, create(3, "--promise", "zones", "--yes")).err()).contains("needs a replica", "nothing was changed");

        assertThat(Run.expecting(0, create(3, "--promise=off", "--yes")).out()).contains("Promise: none");
        assertThat(tell(2, "INFO", "promise")).contains("promise:off", "promise_saved:1");

        List<String> bare = new ArrayList<>(List.of(create(3)));
        bare.add(1, "--promise");
        assertThat(Run.expecting(0, bare.toArray(String[]::new)).out()).contains("Promise: linearizable; each write is on one node");
        assertThat(Run.expecting(0, "check", cluster.node(0).address()).out()).doesNotContain("promise");
    }

    @Test
    @Tag("system")
    void whatWasInterruptedGoesOn() throws IOException {
        tell(1, "CLUSTER", "ADDSLOTSRANGE", 5461, 10921);
        tell(1, "CLUSTER", "MEET", "127.0.0.1", cluster.node(0).port());

        Run.expecting(0, create(3, "--yes"));

        assertThat(tell(2, "CLUSTER", "INFO")).contains("cluster_state:ok").contains("cluster_size:3");
    }

    @Test
    void aNodeThatIsNotEmptyIsNamedAndNothingChanged() throws IOException {
        tell(2, "CLUSTER", "ADDSLOTS", 7);

        assertThat(Run.expecting(1, create(3, "--yes")).err())
                .contains(cluster.node(2).address() + " owns slots already; nothing was changed");
        assertThat(tell(0, "CLUSTER", "INFO")).contains("cluster_slots_assigned:0");

        tell(2, "CLUSTER", "DELSLOTS", 7);
        assertThat(Run.expecting(2, "create", cluster.node(0).address(), cluster.node(1).address(),
                "localhost:" + cluster.node(0).port(), "--yes").err()).contains("a cluster needs 3 primaries");
    }

    @Test
    void aNodeThatDoesNotAnswerIsNamed() {
        EmbeddedNode down = cluster.node(2);
        down.stop();

        assertThat(Run.expecting(1, create(3, "--yes")).err()).startsWith("granary: node " + down.address() + ": ");
    }
}
