package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.gossip.ReplicationStatus;
import io.granary.node.condition.NodeCondition;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.ReceivedFile;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The replication history of a node's data when the node changes its role. */
class DatasetTest {

    private static final String OWN = "1".repeat(40);
    private static final ReplicationPoint FILE = new ReplicationPoint("f".repeat(40), 1000, 3);

    private final Keyspace keyspace =
            new Keyspace(NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), 4, false, 1);
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final ReplicationLog history = new ReplicationLog(() -> allocator, () -> 16 * 1024, ReplicationIds.of(OWN), false);
    private final NodeCondition condition = new NodeCondition();
    private final List<String> told = new ArrayList<>();
    private int names;
    /** Null outside a cluster. */
    private ClusterView cluster;
    private final HistoryIds ids = new HistoryIds(this::name, () -> cluster, () -> history.ids().id());
    private final Dataset dataset =
            new Dataset(keyspace, history, condition, new ObsoleteFiles(NodeLog.silent(),
                    TestFaults.threads()), ids, Clock.SYSTEM, NodeLog.silent());

    /** A new replication ID: c000..., c111... and so on. */
    private String name() {
        return "c" + Integer.toString(names++).repeat(39);
    }

    private static String given(int index) {
        return "c" + Integer.toString(index).repeat(39);
    }

    @BeforeEach
    void listen() {
        dataset.onHistoryChange(told::add);
    }

    @AfterEach
    void close() {
        history.close();
        keyspace.close();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    private void write() {
        history.append("PING\r\n".getBytes(StandardCharsets.US_ASCII));
    }

    private void putKey() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment key = arena.allocateFrom("key");
            keyspace.store(0, 0).putString(key, 0, 3, keyspace.hash(key, 0, 3), key, 0, 3, 0, -1);
        }
    }

    @Test
    void aPrimaryGoesOnBehindItsFileUnderANameOfItsOwn() {
        dataset.restore(FILE, false);
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()).renamed(given(0), 1000));
        assertThat(history.offset()).isEqualTo(1000);
        assertThat(dataset.synced()).isTrue();
    }

    @Test
    void aReplicaGoesOnInTheHistoryOfItsFile() {
        dataset.restore(FILE, true);
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()));
        assertThat(history.offset()).isEqualTo(1000);
        assertThat(history.database()).isEqualTo(3);
        assertThat(history.active()).isFalse();
        assertThat(dataset.synced()).isTrue();
    }

    /** The primary may become a replica, and the stream of the file's history then goes on in that database. */
    @Test
    void theNextFileOfAPrimaryNamesTheDatabaseOfItsLastFile() {
        dataset.restore(FILE, false);
        assertThat(history.databaseInFile()).isNegative();
        assertThat(history.lastDatabaseInFile()).isEqualTo(3);
    }

    @Test
    void aPrimaryThatChangedNothingBecomesAReplicaInTheHistoryOfItsFile() {
        dataset.restore(FILE, false);
        assertThat(dataset.demoted()).isTrue();
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()));
        assertThat(history.database()).isEqualTo(3);
        dataset.tellOfFilesHistory();
        assertThat(told).containsExactly("this node goes on with the history of its file");
    }

    @Test
    void aPrimaryThatHasWrittenBecomesAReplicaInItsOwnHistory() {
        dataset.restore(FILE, false);
        write();
        assertThat(dataset.demoted()).isFalse();
        assertThat(history.ids().id()).isEqualTo(given(0));
        assertThat(history.active()).isFalse();
        assertThat(dataset.synced()).isTrue();
    }

    @Test
    void aHistoryThatWasGivenUpIsNotThatOfTheFileAnyMore() {
        dataset.restore(FILE, false);
        history.giveUp(given(8));
        assertThat(dataset.demoted()).isFalse();
        assertThat(history.ids().id()).isEqualTo(given(8));
    }

    @Test
    void whatWasWrittenOnceIsNotForgottenByTheNextChangeOfTheRole() {
        dataset.restore(FILE, false);
        write();
        dataset.demoted();
        dataset.promoted(ReplicationStatus.NO_EPOCH);
        assertThat(dataset.demoted()).isFalse();
        assertThat(history.ids().id()).isEqualTo(given(1));
    }

    @Test
    void aPrimaryWithoutHistoryHasNothingToGoOnWithAsAReplica() {
        assertThat(dataset.demoted()).isFalse();
        assertThat(history.hasHistory()).isFalse();
        assertThat(dataset.synced()).isFalse();
    }

    @Test
    void aPromotionGivesTheHistoryANewNameAndKeepsTheOldOne() {
        dataset.restore(FILE, true);
        dataset.promoted(ReplicationStatus.NO_EPOCH);
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()).renamed(given(0), 1000));
        assertThat(history.active()).isTrue();
        dataset.tellOfNewName();
        assertThat(told).hasSize(1);
    }

    @Test
    void eachElectionBeginsAHistoryInItsEpoch() {
        cluster = HistoryIdsTest.primary("a", 1);
        dataset.restore(FILE, true);
        dataset.promoted(5);
        String promoted = history.ids().id();
        assertThat(epoch()).isEqualTo(5);
        dataset.reelected(9);
        assertThat(epoch()).isEqualTo(9);
        assertThat(history.ids().continues(promoted, history.offset() + 1)).isTrue();
        assertThat(told).hasSize(1);
    }

    @Test
    void oldFilesKeepTheirEpochUntilThePrimaryServesThem() {
        cluster = HistoryIdsTest.primary("a", 7);
        ReplicationPoint file = new ReplicationPoint(ids.from(500, 3), 1000, 0);
        dataset.startedBehind();
        dataset.replay(FILE.id(), file.offset());
        dataset.restore(file, false);
        assertThat(epoch()).isEqualTo(3);
        dataset.serveBehind(false);
        assertThat(epoch()).isEqualTo(7);
        assertThat(history.ids().previousId()).isEqualTo(file.id());
        assertThat(history.ids().continues(FILE.id(), file.offset() + 1)).isTrue();
    }

    @Test
    void wholeFilesContinueInThePresentEpoch() {
        cluster = HistoryIdsTest.primary("a", 7);
        dataset.restore(new ReplicationPoint(ids.from(500, 3), 1000, 0), false);
        assertThat(epoch()).isEqualTo(7);
    }

    @Test
    void aReplicaThatLeavesItsHistoryKeepsTheEpochOfItsData() {
        cluster = HistoryIdsTest.primary("a", 7);
        condition.replica(true);
        String id = ids.from(500, 3);
        dataset.restore(new ReplicationPoint(id, 1000, 0), true);
        dataset.changeId();
        assertThat(history.ids().knows(id)).isFalse();
        assertThat(epoch()).isEqualTo(3);
    }

    @Test
    void anAliasProvesARollbackIfTheFileLacksTheIdThatItHasReplaced() {
        assertThat(dataset.hasLost(restartAfterANewIdWithoutWrites(), 1200)).isTrue();
    }

    @Test
    void anAliasRecordsAForcedPromotionIfTheFileLacksTheIdThatItHasReplaced() {
        dataset.forced();
        assertThat(dataset.hasLost(restartAfterANewIdWithoutWrites(), 2500)).isFalse();
    }

    /** The node leaves a history at offset 1,000. Its append-only file names only the IDs that have writes. Returns the first of them. */
    private String restartAfterANewIdWithoutWrites() {
        cluster = HistoryIdsTest.primary("a", 7);
        String first = new HistoryIds(this::name, () -> cluster, () -> OWN).from(500, 3);
        dataset.restore(new ReplicationPoint(first, 1000, 0), false);
        dataset.changeId();
        String alias = history.ids().id();

        ids.followBranch();
        history.follow(ReplicationIds.of(alias).inheriting(first + "=1001"), 2000);
        dataset.promoted(8);
        return first;
    }

    private long epoch() {
        return dataset.epochOf(history.ids().id(), history.offset());
    }

    @Test
    void aPromotionWithoutHistoryIsNothingToTellOf() {
        dataset.promoted(ReplicationStatus.NO_EPOCH);
        dataset.tellOfNewName();
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(OWN));
        assertThat(told).isEmpty();
    }

    @Test
    void dataThatCannotBeLoadedAreGoneWithTheirHistoryUntilTheNodeLeads() {
        putKey();
        dataset.restore(FILE, true);
        dataset.lose();
        assertThat(keyspace.size(0)).isZero();
        assertThat(dataset.present()).isFalse();
        assertThat(dataset.synced()).isFalse();
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(given(0)));
        assertThat(history.hasHistory()).isFalse();
        assertThat(told).containsExactly("this node has no data");
        dataset.promoted(ReplicationStatus.NO_EPOCH);
        assertThat(dataset.present()).isTrue();
    }

    @Test
    void aLinkThatCountsNoMoreChangesNothing() {
        putKey();
        dataset.restore(FILE, true);
        ReceivedFile.Content content = new ReceivedFile.Content(0, 0, FILE, SlotSet.EMPTY);
        assertThat(dataset.claim(() -> false, null, content, new Handshake.Step.FullSync(given(9), 5))).isFalse();
        assertThat(dataset.goesOn(() -> false, given(9))).isFalse();
        assertThat(keyspace.size(0)).isEqualTo(1);
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()));
        assertThat(told).isEmpty();
    }

    @Test
    void thePrimarysNewNameIsToldOnToThoseWhoFollowHere() {
        dataset.restore(FILE, true);
        assertThat(dataset.goesOn(() -> true, null)).isTrue();
        assertThat(told).isEmpty();
        assertThat(dataset.goesOn(() -> true, given(9))).isTrue();
        assertThat(history.ids()).isEqualTo(ReplicationIds.of(FILE.id()).renamed(given(9), 1000));
        assertThat(told).containsExactly("the master's history has a new name");
    }
}
