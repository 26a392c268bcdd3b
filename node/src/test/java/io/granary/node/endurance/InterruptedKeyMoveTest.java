package io.granary.node.endurance;

import static io.granary.node.endurance.DurableCluster.SLOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** The histories of a move key by key that one outage of {@link ProtocolSweepTest} does not reach. The slot moves from P1 to P2. */
@Tag("system")
class InterruptedKeyMoveTest {

    private static final String KEY = "{b}key";
    private static final int SOME = 5;
    private static final int SHORT_MS = 200;
    private static final int LONG_MS = 12_000;

    private DurableCluster cluster;
    private JvmNode p1;
    private JvmNode r1;
    private JvmNode p2;
    private KeyWriters writers;
    private KeyByKeyMove move;

    private void start(String... directives) throws IOException {
        cluster = new DurableCluster(Sweep.NODE_TIMEOUT_MS, directives);
        p1 = cluster.p1;
        p2 = cluster.p2;
        r1 = cluster.newReplica("R1", p1);
        cluster.awaitCountedReplicas();
        writers = new KeyWriters(cluster);
        move = new KeyByKeyMove(cluster, p1, p2);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void aReplicaThatJoinsDuringTheMoveRedirectsToTheMovedKeys() throws IOException {
        start();
        assertThat(move.opens() && move.moves(SOME)).isTrue();
        handOverTo(cluster.newReplica("N", p1));
        finish();
    }

    @Simulated
    void theSlotStaysOpenOverTwoFailovers() throws IOException {
        start();
        assertThat(move.opens() && move.moves(SOME)).isTrue();
        handOverTo(r1);
        handOverTo(p1);
        finish();
    }

    @Simulated
    void aKeyThatMayBeOnBothSidesChangesOnlyAfterItHasMoved() throws IOException {
        start();
        tryToDeleteAKeyThatIsOnBothSides();
    }

    @Simulated
    void aKeyThatMayBeOnBothSidesChangesOnlyAfterItHasMovedWithoutAWriteQuorum() throws IOException {
        start("--cluster-promise", "off");
        tryToDeleteAKeyThatIsOnBothSides();
    }

    /** After a DEL at the source, clients would be redirected to the copy. */
    private void tryToDeleteAKeyThatIsOnBothSides() throws IOException {
        assertThat(p1.accepts("SET", KEY, "first") && move.opens() && p1.accepts("SET", KEY, "value")).isTrue();
        p2.ask("CLIENT", "PAUSE", "500", "WRITE");
        assertThat(move.migrate(List.of(KEY))).startsWith("IOERR");

        assertThat(p1.ask("DEL", KEY)).startsWith("TRYAGAIN");
        assertThat(p1.ask("EVAL", "return redis.call('DEL', KEYS[1])", "1", KEY)).startsWith("TRYAGAIN");
        handOverTo(r1);
        assertThat(move.opens()).isTrue();
        assertThat(r1.ask("DEL", KEY)).startsWith("TRYAGAIN");
        assertThat(r1.ask("GET", KEY)).isEqualTo("value");
        finish();
        assertThat(p2.ask("DEL", KEY)).isEqualTo("1");
    }

    /** The source has checked its lease, but its keys arrive only after its successor has completed the move. */
    @Simulated
    void theLateKeysOfAReplacedSourceChangeNothing() throws IOException {
        start();
        assertThat(p1.accepts("SET", KEY, "old") && move.opens()).isTrue();
        try (Connection source = Connection.to(p1.port()); Connection late = Connection.to(p2.port())) {
            byte[] payload = ((Frame.Bulk) source.ask("DUMP", KEY)).bytes();
            handOverTo(r1);
            finish();
            assertThat(p2.ask("DEL", KEY)).isEqualTo("1");

            assertThat(late.ask(List.of("RESTORE-ASKING".getBytes(), KEY.getBytes(), "0".getBytes(), payload)).text())
                    .startsWith("ERR The source of this slot was replaced");
        }
        assertThat(p2.ask("EXISTS", KEY)).isEqualTo("0");
    }

    /** Otherwise the tool would go on at the successor, where the slot is closed, and the target's claim would delete new keys there. */
    @Simulated
    void aReplacedSourceDoesNotConfirmThatTheSlotIsOpen() throws IOException {
        start();
        cluster.isolate(p1);
        cluster.await("R1 is elected", () -> r1.view().myself().isPrimary());

        assertThat(KeyByKeyMove.sets(p1, "MIGRATING", p2)).isFalse();

        cluster.heal(p1);
        cluster.await("P1 follows R1", () -> !p1.view().myself().isPrimary());
        finish();
    }

    /** After a crash, the source's shard would leave the slot to a target that does not know of its claim. */
    @Simulated
    void theTargetTellsItsClaimOnlyWhenItIsOnDisk() throws IOException {
        start();
        assertThat(move.opens() && move.moves(Integer.MAX_VALUE)).isTrue();
        p2.disk().hang(false);

        assertThat(KeyByKeyMove.sets(p2, "NODE", p2)).isFalse();

        assertThat(p2.view().isMine(DurableCluster.SLOT)).isTrue();
        assertThat(r1.view().isOfMyShard(DurableCluster.SLOT)).isTrue();
        p2.disk().recover();
        cluster.await("R1 knows the claim", () -> !r1.view().isOfMyShard(DurableCluster.SLOT));
        writers.checkWholeCluster();
    }

    /** Its replica may take over without the slot, which the source has then given up. */
    @Simulated
    void aTargetThatWaitsForItsReplicaClaimsNothing() throws IOException {
        start();
        JvmNode r2 = cluster.newReplica("R2", p2);
        cluster.awaitCountedReplicas();
        assertThat(move.opens() && move.moves(Integer.MAX_VALUE)).isTrue();
        DurableCluster.failUnsynced(List.of(p2, r2));
        p2.start();

        assertThat(KeyByKeyMove.sets(p2, "NODE", p2)).isFalse();

        assertThat(p1.view().isMine(DurableCluster.SLOT)).isTrue();
        r2.start();
        finish();
    }

    @Simulated
    void aReplacedTargetGetsNoNewEpoch() throws IOException {
        start();
        JvmNode r2 = cluster.newReplica("R2", p2);
        cluster.awaitCountedReplicas();
        handOverTo(r1);
        assertThat(move.opens() && move.moves(Integer.MAX_VALUE)).isTrue();
        long epoch = p2.view().myself().configEpoch();
        cluster.isolate(p2);
        cluster.await("R2 is elected", () -> r2.view().myself().isPrimary());

        assertThat(KeyByKeyMove.sets(p2, "NODE", p2)).isFalse();
        assertThat(p2.view().myself().configEpoch()).isEqualTo(epoch);
        cluster.heal(p2);
        cluster.await("P2 follows R2", () -> !p2.view().myself().isPrimary());
        finish();
    }

    /** redis-cli --cluster fix gives the slot away before its keys. A source that followed the new owner would lose them. */
    @Simulated
    void aSourceKeepsTheKeysOfItsLastSlotIfTheTargetClaimsTooEarly() throws IOException {
        start();
        JvmNode source = cluster.newMember("N");
        cluster.await("N has a slot", () -> cluster.movesTo(source));
        move = new KeyByKeyMove(cluster, source, p2);
        assertThat(move.opens() && move.moves(SOME) && KeyByKeyMove.sets(p2, "NODE", p2)).isTrue();
        Pause.ms(LONG_MS);

        assertThat(source.view().migrating()).containsOnlyKeys(SLOT);
        assertThat(source.accepts("CLUSTER", "SETSLOT", Integer.toString(SLOT), "STABLE")).isTrue();
        Pause.ms(Sweep.NODE_TIMEOUT_MS);
        assertThat(KeyByKeyMove.sets(source, "IMPORTING", p2) && move.moves(Integer.MAX_VALUE)).isTrue();
        assertThat(source.accepts("CLUSTER", "SETSLOT", Integer.toString(SLOT), "STABLE")).isTrue();
        cluster.await("N follows P2", () -> !source.view().myself().isPrimary());
        writers.checkWholeCluster();
    }

    @Simulated
    void aSourceWithoutKeysClosesTheSlotByItself() throws IOException {
        start();
        assertThat(move.opens() && move.moves(Integer.MAX_VALUE) && KeyByKeyMove.sets(p2, "NODE", p2)).isTrue();
        cluster.await("P1 has heard the claim", () -> !p1.view().isMine(SLOT));
        Pause.ms(SHORT_MS);
        assertThat(p1.view().migrating()).isEmpty();
        writers.checkWholeCluster();
    }

    /** A repair would take the old keys to the target. */
    @Simulated
    void aReplacedSourceGivesUpItsKeysIfItsSuccessorHasLeftTheShard() throws IOException {
        JvmNode source = interruptMoveOfLastSlot(true);
        finishAtSuccessor();
        source.start();
        awaitDemotionOf(source);
    }

    @Simulated
    void aReplacedSourceGivesUpItsKeysIfItHearsItsSuccessorOnlyAfterASecondStart() throws IOException {
        JvmNode source = interruptMoveOfLastSlot(true);
        DurableCluster.fail(List.of(finishAtSuccessor()), false);
        source.start();
        cluster.await("N has lost the slot", () -> !source.view().isMine(SLOT));
        Pause.ms(2 * Sweep.NODE_TIMEOUT_MS);
        assertThat(new KeyByKeyMove(cluster, source, p2).moves(SOME)).as("N sends old values").isFalse();
        DurableCluster.fail(List.of(source), false);
        cluster.startAllBut(List.of());
        cluster.await("N has no keys", () -> source.ask("DBSIZE").equals("0"));
        writers.checkWholeCluster();
    }

    @Simulated
    void aReplacedSourceGivesUpItsKeysIfItsSuccessorWasRemoved() throws IOException {
        JvmNode source = interruptMoveOfLastSlot(true);
        JvmNode successor = finishAtSuccessor();
        DurableCluster.fail(List.of(successor), false);
        assertThat(cluster.forgets(successor)).isTrue();
        source.start();
        awaitDemotionOf(source);
    }

    @Simulated
    void aSourceThatWasOnlyAbsentKeepsItsKeysIfTheTargetClaimsTooEarly() throws IOException {
        assertThatAnEarlyClaimLeavesTheKeysOf(interruptMoveOfLastSlot(false));
    }

    @Simulated
    void aSourceKeepsItsKeysIfItsReplicaHasLeftWithoutAnElection() throws IOException {
        JvmNode source = interruptMoveOfLastSlot(false);
        assertThat(cluster.follows(cluster.nodes().getLast(), cluster.p3)).isTrue();
        assertThatAnEarlyClaimLeavesTheKeysOf(source);
    }

    private void assertThatAnEarlyClaimLeavesTheKeysOf(JvmNode source) {
        cluster.await("P2 claims the slot", () -> KeyByKeyMove.sets(p2, "NODE", p2));
        source.start();
        Pause.ms(LONG_MS);
        assertThat(source.view().myself().isPrimary()).isTrue();
        assertThat(source.ask("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(SLOT))).isNotEqualTo("0");
    }

    /** Returns the successor RN, which has joined the shard of P2. */
    private JvmNode finishAtSuccessor() {
        JvmNode successor = cluster.nodes().getLast();
        cluster.await("RN is elected", () -> successor.view().isMine(SLOT));
        move = new KeyByKeyMove(cluster, successor, p2);
        cluster.await("the move ends", () -> !successor.view().myself().isPrimary() || move.ends());
        cluster.await("RN follows P2", () -> !successor.view().myself().isPrimary());
        return successor;
    }

    private void awaitDemotionOf(JvmNode source) throws IOException {
        cluster.await("N follows P2", () -> !source.view().myself().isPrimary());
        writers.checkWholeCluster();
    }

    /** Returns the source N, which is down. Its replica RN is the newest node. */
    private JvmNode interruptMoveOfLastSlot(boolean failover) throws IOException {
        start();
        JvmNode source = cluster.newMember("N");
        cluster.await("N has a slot", () -> cluster.movesTo(source));
        JvmNode replica = cluster.newReplica("RN", source);
        cluster.awaitCountedReplicas();
        assertThat(replica.accepts("CONFIG", "SET", "cluster-replica-no-failover", failover ? "no" : "yes")).isTrue();
        move = new KeyByKeyMove(cluster, source, p2);
        assertThat(move.opens() && move.moves(SOME)).isTrue();
        DurableCluster.fail(List.of(source), false);
        return source;
    }

    @Simulated
    void aTargetWithoutSlotsThatLosesItsDataIsReplaced() throws IOException {
        start();
        JvmNode target = cluster.newMember("N");
        cluster.newReplica("RN", target);
        cluster.awaitCountedReplicas();
        move = new KeyByKeyMove(cluster, p1, target);
        assertThat(move.opens() && move.moves(SOME)).isTrue();
        target.loseData();
        target.start();
        finish();
    }

    private void handOverTo(JvmNode replica) {
        cluster.await(replica + " is in sync", () -> !replica.view().myself().isPrimary() && replica.isInSync());
        Pause.ms(Sweep.NODE_TIMEOUT_MS);
        assertThat(replica.accepts("CLUSTER", "FAILOVER")).isTrue();
        cluster.await(replica + " leads",
                () -> cluster.nodes().stream().allMatch(node -> node.view().owner(SLOT).id().equals(replica.id())));
    }

    private void finish() throws IOException {
        cluster.await("no key is hidden", writers::findsEachKey);
        cluster.await("the move ends", move::ends);
        writers.checkWholeCluster();
    }
}
