package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.simulation.Simulated;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * A replica continues with a partial sync exactly if its history is the beginning of its primary's. Where histories diverge, all writes
 * have the same length. So the offsets of the two nodes fit, and only the replication IDs can tell the difference.
 */
class PartialSyncTest {

    private final List<Peer> running = new ArrayList<>();

    @AfterEach
    void stop() {
        running.forEach(Peer::close);
    }

    @Simulated
    void theFormerPrimaryAndASiblingContinueAfterAPromotion() {
        Peer old = start();
        Peer promoted = replicaOf(old);
        Peer sibling = replicaOf(old);
        write(old, "a", promoted, sibling);

        promoted.lead();
        write(promoted, "b");

        requirePartialSync(sibling, promoted);
        requirePartialSync(old, promoted);
    }

    @Simulated
    void nodesWithAWriteThatThePromotedReplicaLacksNeedAFullSync() {
        Peer old = start();
        Peer promoted = replicaOf(old);
        Peer sibling = replicaOf(old);
        write(old, "a", promoted, sibling);

        promoted.lead();
        old.ask("SELECT", "1");
        promoted.ask("SELECT", "1");
        write(old, "b", sibling);
        write(promoted, "c");
        write(promoted, "d");

        requireFullSync(sibling, promoted);
        requireFullSync(old, promoted);
    }

    /** One node has stopped before the first promotion, the other one has gone on. */
    @Simulated
    void aHistoryKeepsItsEndThroughTwoPromotions() {
        Peer old = start();
        Peer first = replicaOf(old);
        Peer second = replicaOf(first);
        Peer behind = replicaOf(old);
        write(old, "a", first, second, behind);
        disconnect(behind);

        first.lead();
        old.ask("SELECT", "1");
        first.ask("SELECT", "1");
        write(old, "b");
        write(first, "c", second);
        second.lead();
        write(second, "d");

        requirePartialSync(behind, second);
        requireFullSync(old, second);
    }

    @Simulated
    void twoReplicasThatWereBothPromotedHaveDifferentHistories() {
        Peer old = start();
        Peer one = replicaOf(old);
        Peer other = replicaOf(old);
        write(old, "a", one, other);

        one.lead();
        other.lead();
        write(one, "b");
        write(other, "c");

        requireFullSync(other, one);
    }

    @Simulated
    void aReplicaIsAheadOfAPrimaryThatStartsFromAnOlderFile(@TempDir Path folder) {
        Peer replica = start();
        try (Peer primary = Peer.start(Kind.GRANARY, "--dir", folder.toString())) {
            replica.follow(primary.port());
            write(primary, "a", replica);
            primary.save();
            primary.ask("SELECT", "1");
            write(primary, "b", replica);
        }

        Peer restarted = start("--dir", folder.toString());
        restarted.ask("SELECT", "1");
        write(restarted, "c");

        requireFullSync(replica, restarted);
    }

    /** The log does not have the writes from the time without a backlog, and its offset has not grown by them. */
    @Simulated
    void aReplicaNeedsAFullSyncAfterTheBacklogWasFreed() {
        Peer primary = start("--repl-backlog-ttl", "1");
        Peer replica = replicaOf(primary);
        write(primary, "a", replica);
        disconnect(replica);
        await().until(() -> primary.info("replication").get("repl_backlog_active").equals("0"));

        write(primary, "b");
        replicaOf(primary);

        requireFullSync(replica, primary);
    }

    /** The stream of the new primary is in database 1, and a replica passes it on without a SELECT of its own. */
    @Simulated
    void theReplicaOfAReplicaGetsTheNewDataAfterAFullSync() {
        Peer old = start();
        Peer middle = replicaOf(old);
        Peer last = replicaOf(middle);
        write(old, "a", middle, last);
        Peer other = start();
        other.ask("SELECT", "1");
        write(other, "b");

        requireFullSync(middle, other);
        write(other, "c", middle, last);
        Peer late = replicaOf(middle);
        write(other, "d", last, late);

        assertThat(last.data()).isEqualTo(other.data()).isEqualTo(late.data());
    }

    private Peer start(String... directives) {
        running.add(Peer.start(Kind.GRANARY, directives));
        return running.getLast();
    }

    private Peer replicaOf(Peer primary) {
        Peer replica = start();
        replica.follow(primary.port());
        replica.awaitSame(primary);
        return replica;
    }

    /** The replica keeps its history, but reaches no primary. */
    private static void disconnect(Peer replica) {
        replica.follow(NodePorts.next());
    }

    /** Writes a key, and waits until these replicas have it. */
    private static void write(Peer primary, String key, Peer... replicas) {
        assertThat(primary.text("SET", key, "1")).isEqualTo("OK");
        for (Peer replica : replicas) {
            replica.awaitSame(primary);
        }
    }

    private static void requirePartialSync(Peer replica, Peer primary) {
        assertThat(fullSyncs(replica, primary)).isZero();
    }

    private static void requireFullSync(Peer replica, Peer primary) {
        assertThat(fullSyncs(replica, primary)).isOne();
    }

    /** Lets a node follow a primary until it has the same data. Returns the number of full syncs that this took. */
    private static long fullSyncs(Peer replica, Peer primary) {
        long before = primary.count("sync_full");
        replica.follow(primary.port());
        replica.awaitSame(primary);
        assertThat(replica.data()).isEqualTo(primary.data());
        return primary.count("sync_full") - before;
    }
}
