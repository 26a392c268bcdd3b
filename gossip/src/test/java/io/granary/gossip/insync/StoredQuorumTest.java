package io.granary.gossip.insync;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.FakeReplicas;
import io.granary.gossip.InSyncRecord;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.machine.Peer;
import io.granary.gossip.machine.Peer.Subject;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** When a primary proposes a set, and which writes it may acknowledge meanwhile. The test plays the voters. */
final class StoredQuorumTest {

    private static final long TERM = 5;

    private final Subject primary = Subject.fresh();
    private final FakeReplicas log = new FakeReplicas();
    private final Map<NodeId, Intact> copies = new HashMap<>();
    private final NodeId me = primary.gossip.myself();
    private final NodeId first = replica('a');
    private final NodeId second = replica('b');
    private StoredQuorum quorum;
    private InSyncRecord latest;

    private NodeId replica(char digit) {
        Peer replica = new Peer(primary, digit);
        replica.primary = me;
        replica.ping();
        primary.pass(100);
        copies.put(replica.id, Intact.YES);
        return replica.id;
    }

    private InSyncState state() {
        InSyncRecord stored = latest.term() == TERM ? latest : null;
        return new InSyncState(latest, copies, Map.of(), Set.of(), 0, false, new InSyncState.Mandate(true, TERM, stored, false));
    }

    private void inherit(Set<NodeId> members, NodeId... set) {
        log.term = log.term == 0 ? TERM : log.term;
        latest = new InSyncRecord(primary.view.myself().shard(), TERM - 1, 7, members, Set.of(set), new LogPosition(TERM - 1, 50));
        quorum = new StoredQuorum(log, null);
        update();
    }

    private void lead(Set<NodeId> members, NodeId... set) {
        inherit(members, set);
        catchUp(first);
        store();
    }

    private void update() {
        quorum.update(primary.view, state());
    }

    private long catchUp(NodeId replica) {
        log.acknowledged.put(replica, log.offset);
        update();
        return log.acknowledged.get(replica);
    }

    private InSyncRecord store() {
        assertThat(log.submitted).hasSize(1);
        latest = ((Input.Proposed) log.submitted.removeFirst()).record();
        update();
        return latest;
    }

    @Test
    void noWriteIsAcknowledgedBeforeARecordOfTheTermIsStored() {
        inherit(Set.of(me, first), me, first);
        long confirmed = catchUp(first);
        assertThat(quorum.commitOffset()).isZero();

        assertThat(store().floor()).isEqualTo(new LogPosition(TERM, confirmed));
        assertThat(quorum.commitOffset()).isEqualTo(confirmed);
    }

    @Test
    void theFloorIsAnEntryOfTheNewTerm() {
        log.term = TERM - 1;
        inherit(Set.of(me, first), me, first);
        catchUp(first);
        log.term = TERM;
        update();
        assertThat(log.submitted).isEmpty();

        catchUp(first);
        assertThat(store().floor().term()).isEqualTo(TERM);
    }

    @Test
    void aSetIsProposedOnlyWhenItsMajorityHasTheFloor() {
        inherit(Set.of(me, first, second), me, first, second);
        assertThat(log.submitted).isEmpty();
        log.syncedOffset = log.offset - 1;
        catchUp(second);
        assertThat(log.submitted).as("proposals before the primary's own sync").isEmpty();

        log.syncedOffset = log.offset;
        update();
        assertThat(store().set()).containsOnly(me, first, second);
    }

    @Test
    void writesNeedBothSetsUntilTheNewOneIsStored() {
        lead(Set.of(me, first, second), me, first);
        long ofOldSet = quorum.commitOffset();
        log.silent.add(first);
        catchUp(second);
        long ofNewSet = catchUp(second);
        assertThat(quorum.commitOffset()).isEqualTo(ofOldSet).isLessThan(ofNewSet);

        log.silent.clear();
        log.offset += 100;
        catchUp(first);
        assertThat(quorum.commitOffset()).as("a proposal is never withdrawn").isEqualTo(ofNewSet);
        assertThat(store().set()).containsOnly(me, second);
    }

    @Test
    void twoMembersMayHaveASetOfOne() {
        lead(Set.of(me, first), me, first);
        log.silent.add(first);
        update();

        assertThat(store().members()).containsOnly(me, first);
        assertThat(quorum.commitOffset()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void theSetFollowsTheLiveNodes() {
        lead(Set.of(me, first, second), me, first);
        log.silent.add(first);
        update();

        assertThat(store().set()).containsOnly(me);
    }

    @Test
    void aMemberKeepsThePositionOfItsExclusionUntilItRejoins() {
        LogPosition inheritedFloor = new LogPosition(TERM - 1, 50);
        lead(Set.of(me, first, second), me, first);
        log.silent.add(first);
        update();
        InSyncRecord alone = store();
        assertThat(alone.excludedAt(second)).isEqualTo(inheritedFloor);
        assertThat(alone.excludedAt(first)).isEqualTo(alone.floor());

        catchUp(second);
        catchUp(second);
        assertThat(store().exclusions()).containsExactly(Map.entry(first, alone.floor()));

        log.silent.add(second);
        update();
        assertThat(store().excludedAt(second)).isEqualTo(latest.floor());
    }

    @Test
    void minReplicasToWriteKeepsASecondCopy() {
        log.minReplicas = 1;
        lead(Set.of(me, first, second), me, first);
        log.silent.add(first);
        update();

        assertThat(log.submitted).isEmpty();
        assertThat(quorum.awaits(first)).isTrue();
    }

    @Test
    void aReplicaJoinsAnActivePrimaryOnlyWhenItIsIntact() {
        lead(Set.of(me, first), me, first);
        copies.put(second, Intact.NO);
        catchUp(second);
        assertThat(quorum.awaits(second)).isFalse();

        copies.put(second, Intact.YES);
        update();
        assertThat(quorum.awaits(second)).isTrue();
    }
}
