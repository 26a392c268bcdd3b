package io.granary.node.embedded;

import static java.lang.invoke.MethodType.methodType;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.kit.JedisClients;
import io.granary.slots.SlotSet;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/** Programs that were written for a release still compile, link and run, because all public methods still exist. */
final class ReleasedProgramTest {

    @Test
    void aProgramRuns() {
        Path directory;
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                1, 1, "--maxmemory", "100mb", "--repl-diskless-sync-delay", "0")) {
            directory = cluster.directory();
            assertThat(directory).isDirectory();
            List<EmbeddedNode> nodes = cluster.nodes();
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(1);
            assertThat(nodes).containsExactly(primary, replica);
            int port = primary.port();
            String address = primary.address();
            assertThat(address).isEqualTo("127.0.0.1:" + port).isEqualTo(primary.toString());
            NodeId id = primary.id();
            ClusterView view = replica.view();
            assertThat(view.myself().primary()).isEqualTo(id);
            assertThat(view.owner(0)).isEqualTo(view.node(id));
            SlotSet slots = view.ownedBy(view.owner(0));
            assertThat(slots.size()).isEqualTo(ClusterView.SLOTS);
            assertThat(slots).hasToString("0-16383");
            assertThat(view.nodes()).hasSize(2).extracting(each -> each.id().hex())
                    .containsExactlyInAnyOrder(id.hex(), replica.id().hex());
            try (Jedis client = JedisClients.connection(port)) {
                assertThat(client.set("key", "value")).isEqualTo("OK");
                assertThat(client.configGet("maxmemory")).containsEntry("maxmemory", "104857600");
            }
            replica.stop();
            assertThat(replica.isRunning()).isFalse();
            replica.start();
            assertThat(replica.isRunning()).isTrue();
            cluster.awaitOk();
        }
        assertThat(directory).doesNotExist();
    }

    @Test
    void clustersStartWithoutReplicasAndWithoutSlots() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); EmbeddedCluster loose = EmbeddedCluster.unformed(2)) {
            assertThat(cluster.node(0).view().ok()).isTrue();
            assertThat(loose.nodes()).hasSize(2).noneMatch(node -> node.view().ok());
        }
    }

    /** A compiled program refers to each method by its exact parameter and return types. */
    @Test
    void aCompiledProgramLinks() throws ReflectiveOperationException {
        Class<?> cluster = EmbeddedCluster.class;
        Class<?> node = EmbeddedNode.class;
        MethodHandles.Lookup program = MethodHandles.publicLookup();
        List<MethodHandle> methods = List.of(
                program.findStatic(cluster, "start", methodType(cluster, int.class, String[].class)),
                program.findStatic(cluster, "startWithReplicas", methodType(cluster, int.class, int.class, String[].class)),
                program.findStatic(cluster, "unformed", methodType(cluster, int.class, String[].class)),
                program.findVirtual(cluster, "awaitOk", methodType(void.class)),
                program.findVirtual(cluster, "nodes", methodType(List.class)),
                program.findVirtual(cluster, "node", methodType(node, int.class)),
                program.findVirtual(cluster, "directory", methodType(Path.class)),
                program.findVirtual(cluster, "close", methodType(void.class)),
                program.findVirtual(node, "port", methodType(int.class)),
                program.findVirtual(node, "address", methodType(String.class)),
                program.findVirtual(node, "isRunning", methodType(boolean.class)),
                program.findVirtual(node, "id", methodType(NodeId.class)),
                program.findVirtual(node, "view", methodType(ClusterView.class)),
                program.findVirtual(node, "start", methodType(void.class)),
                program.findVirtual(node, "stop", methodType(void.class)),
                program.findStatic(cluster, "start", methodType(cluster, ClusterPlan.class)),
                program.findStatic(cluster, "unformed", methodType(cluster, ClusterPlan.class)),
                program.findVirtual(ClusterPlan.class, "withVoters", methodType(ClusterPlan.class)),
                program.findVirtual(ClusterPlan.class, "withWitness", methodType(ClusterPlan.class)),
                program.findVirtual(node, "isInSync", methodType(boolean.class)),
                program.findVirtual(node, "awaitsWriteQuorumOf", methodType(boolean.class, node)),
                program.findVirtual(node, "awaitsReplicas", methodType(boolean.class)),
                program.findVirtual(node, "pause", methodType(void.class)),
                program.findVirtual(node, "resume", methodType(void.class)));
        assertThat(methods).filteredOn(MethodHandle::isVarargsCollector).hasSize(3);
        assertThat(AutoCloseable.class).isAssignableFrom(cluster);
    }
}
