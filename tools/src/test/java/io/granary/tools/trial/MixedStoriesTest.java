package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Writer;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.trial.Trials.Handover;
import io.granary.tools.trial.Trials.Takeover;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Three shards in which each primary and its replica are of different make: ours take over from redis-server and the other
 * way round, killed and by hand, and hold the same data afterwards.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MixedStoriesTest extends ClusterStories {

    private static final int SECONDS = 60;
    private static final int CUTS = 4;
    private static final int WRITES_BETWEEN_CUTS = 100;

    private TrialNode redis;
    private TrialNode ours;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        Program server = RedisTools.server();
        List<Program> programs = List.of(server, granary, server, granary, server, granary);
        return TrialCluster.start(
                programs, NodePorts.next(programs.size()), folder, SHORT_NODE_TIMEOUT_MS, "--enable-debug-command", "yes");
    }

    @Override
    protected void prepare() {
        redis = cluster.nodes().get(0);
        ours = cluster.nodes().get(1);
    }

    @BeforeEach
    void settle() throws IOException {
        cluster.awaitSettled();
    }

    @Test
    @Order(1)
    void oursTakesOverFromRedis() throws IOException {
        takesOverFromKilled(redis);
    }

    @Test
    @Order(2)
    void redisTakesOverFromOurs() throws IOException {
        takesOverFromKilled(ours);
    }

    private void takesOverFromKilled(TrialNode victim) throws IOException {
        TrialNode replica = cluster.replicaOf(victim);
        assertThat(replica.program()).isNotEqualTo(victim.program());
        Takeover story = Trials.kill(cluster, victim);
        System.out.println(victim.program().name() + " killed: " + story);
        assertThat(story.loss().promised()).isPositive();
        assertThat(story.loss().broken()).isZero();
        assertThat(cluster.ownerOf(victim)).isSameAs(replica);
        assertEqualData(victim, replica);
    }

    @Test
    @Order(3)
    void aShardIsHandedOverToAndFro() throws IOException {
        TrialNode first = cluster.ownerOf(redis);
        TrialNode second = cluster.replicaOf(first);
        for (int i = 0; i < 2; i++) {
            TrialNode primary = cluster.ownerOf(first);
            Handover story = Trials.handover(cluster, primary);
            System.out.println("handed over by " + primary.program().name() + ": " + story);
            assertThat(story.loss().lost()).isZero();
            assertThat(cluster.ownerOf(first)).isSameAs(primary == first ? second : first);
            assertEqualData(first, second);
        }
    }

    /** By now one of these shards is led by redis-server, and one by ours. */
    @Test
    @Order(4)
    void aLinkThatIsCutAgainAndAgainGoesOnWhereItWas() throws IOException {
        TrialNode one = cluster.ownerOf(redis);
        TrialNode other = cluster.ownerOf(ours);
        assertThat(one.program()).isNotEqualTo(other.program());
        goesOnThroughCuts(one, cluster.replicaOf(one));
        goesOnThroughCuts(other, cluster.replicaOf(other));
    }

    private void goesOnThroughCuts(TrialNode primary, TrialNode replica) throws IOException {
        long full = primary.info("stats").number("sync_full");
        try (Writer writer = Trials.startWriter(TrialCluster.tagOf(primary), cluster, primary)) {
            for (int i = 0; i < CUTS; i++) {
                int before = writer.count();
                assertThat(Deadline.inSeconds(SECONDS).await(() -> writer.count() > before + WRITES_BETWEEN_CUTS
                        && replica.info("replication").text("master_link_status").equals("up"))).isTrue();
                assertThat(primary.ask("CLIENT", "KILL", "TYPE", "replica")).isEqualTo("1");
            }
            writer.stop();
            assertEqualData(primary, replica);
            assertThat(Loss.of(writer, primary).lost()).isZero();
        }
        assertThat(primary.info("stats").number("sync_full")).isEqualTo(full);
    }

    /** What replicas of our own are told of moves would be errors to those of Redis. */
    @Test
    @Order(5)
    void aReplicaOfRedisFollowsWhileSlotsMoveToItsPrimary() throws IOException {
        TrialNode source = ledByUs(redis);
        TrialNode target = ledByUs(ours);
        new SlotOwners(cluster).awaitAgreement();
        TrialNode replica = cluster.replicaOf(target);
        assertThat(replica.program()).isEqualTo(RedisTools.server());
        int slot = TrialCluster.view(source).stream().filter(NodeEntry::myself).findFirst().orElseThrow()
                .slots().getFirst().first();
        String key = TrialCluster.tagOf(slot);
        source.ask("SET", key, "moved");
        long errors = Files.readString(replica.log()).lines().filter(line -> line.contains("sending an error")).count();
        source.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.ask("CLUSTER", "MYID"));
        assertThat(Deadline.inSeconds(SECONDS).await(() -> source.ask("DBSIZE").equals("0")
                || !source.ask("CLUSTER", "COUNTKEYSINSLOT", slot).equals("1"))).as("the slot has gone").isTrue();
        assertEqualData(target, replica);
        assertThat(target.ask("GET", key)).isEqualTo("moved");
        assertThat(Files.readString(replica.log()).lines().filter(line -> line.contains("sending an error")).count())
                .as(replica.lastWords()).isEqualTo(errors);
    }

    /** The node of ours in a shard, which leads it from now on. */
    private TrialNode ledByUs(TrialNode any) throws IOException {
        TrialNode leader = cluster.ownerOf(any);
        if (leader.program().equals(RedisTools.server())) {
            leader = cluster.replicaOf(leader);
            Trials.handOver(leader);
            cluster.awaitSettled();
        }
        return leader;
    }

    /** Both follow one history to its end, and hold the same. */
    private static void assertEqualData(TrialNode one, TrialNode other) throws IOException {
        assertThat(Deadline.inSeconds(SECONDS).await(() -> one.info("replication").number("master_repl_offset")
                == other.info("replication").number("master_repl_offset"))).as("one history").isTrue();
        assertThat(one.ask("DBSIZE")).isNotEqualTo("0");
        assertThat(one.ask("DEBUG", "DIGEST")).isEqualTo(other.ask("DEBUG", "DIGEST"));
    }
}
