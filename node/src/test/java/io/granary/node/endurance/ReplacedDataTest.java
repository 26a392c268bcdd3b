package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The data that a full sync replaces. A snapshot must not keep them in memory, because a cache would evict its new keys to make room. */
@Tag("system")
class ReplacedDataTest {

    private static final int KEYS = 60;
    private static final int MS_TO_FREE = 1000;

    @Simulated
    void aFullSyncEndsARewrite() {
        syncDuring("BGREWRITEAOF", "AOF rewrite finished");
    }

    @Simulated
    void aFullSyncEndsASave() {
        syncDuring("BGSAVE", "Background saving terminated with success");
    }

    /** The files of the replica have a higher offset than those of its new primary, but of another shard. */
    @Simulated
    void aReplicaThatRestartsBeforeItsFirstSyncIsNotElectedWithTheDataOfItsFormerShard() {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            JvmNode replica = cluster.newReplica("R1", cluster.p1);
            cluster.awaitCountedReplicas();
            assertThat(cluster.p1.ask("SET", "{b}", "x".repeat(10_000))).isEqualTo("OK");
            assertThat(cluster.p2.ask("SET", "{c}", "kept")).isEqualTo("OK");
            assertThat(cluster.p2.accepts("CONFIG", "SET", "rdb-key-save-delay", "500000")).isTrue();
            int index = Simulation.lines().size();
            assertThat(cluster.follows(replica, cluster.p2)).isTrue();
            Simulation.awaitLogged("Full resync from master", index);
            Pause.ms(100);

            DurableCluster.fail(List.of(cluster.p2, replica), true);
            cluster.startAllBut(List.of());

            cluster.awaitWhole();
            assertThat(cluster.p2.ask("GET", "{c}")).isEqualTo("kept");
        }
    }

    private static void syncDuring(String snapshot, String success) {
        try (DurableCluster cluster = new DurableCluster(1000)) {
            JvmNode replica = cluster.newReplica("R1", cluster.p1);
            cluster.awaitCountedReplicas();
            cluster.await("R1 has its files", () -> isIdle(replica));
            for (int i = 0; i < KEYS; i++) {
                assertThat(cluster.p1.ask("SETRANGE", "{b}" + i, "99999", "x")).isEqualTo("100000");
            }
            long oneCopy = usedMemory(replica);
            assertThat(replica.accepts("CONFIG", "SET", "rdb-key-save-delay", "100000")).isTrue();
            assertThat(replica.ask(snapshot)).contains("started");
            Pause.ms(100);

            int index = Simulation.lines().size();
            assertThat(cluster.p1.accepts("DEBUG", "CHANGE-REPL-ID")).isTrue();
            assertThat(cluster.p1.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
            Simulation.awaitLogged("REPLICA sync: Finished with success", index);
            Pause.ms(MS_TO_FREE);

            assertThat(usedMemory(replica)).isLessThan(oneCopy * 5 / 4);
            Simulation.awaitLogged(success, index);
        }
    }

    private static boolean isIdle(JvmNode node) {
        String info = node.ask("INFO", "persistence");
        return info.contains("aof_rewrite_in_progress:0") && info.contains("aof_rewrite_scheduled:0");
    }

    private static long usedMemory(JvmNode node) {
        return Long.parseLong(node.ask("INFO", "memory").replaceFirst("(?s).*?used_memory:(\\d+).*", "$1"));
    }
}
