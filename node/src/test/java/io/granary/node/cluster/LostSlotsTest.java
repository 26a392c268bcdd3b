package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.changes.UnitLog;
import io.granary.node.changes.UnreadLog;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.OwnChanges;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node deletes the keys of a slot that another node has won, and no other keys. */
final class LostSlotsTest {

    private static final NodeView ME = node('a', NodeFlag.MYSELF);
    private static final NodeView PEER = node('b', NodeFlag.PRIMARY);

    @TempDir
    private Path folder;

    private final NodeCondition condition = new NodeCondition();

    private final NativeMemory memory = NativeMemory.reserve(1 << 28, MemoryOptions.DEFAULT);
    private final Keyspace keyspace = new Keyspace(memory, new KeyHash(1, 2), 1, true, 16);
    private final NodeView[] owners = new NodeView[Slot.COUNT];

    @AfterEach
    void free() {
        keyspace.close();
        memory.close();
    }

    @Test
    void onlyASlotOfAnotherNodeLosesItsKeys() {
        int lost = put("lost");
        int back = put("back");
        int importing = put("importing");
        int other = put("other");
        owners[lost] = PEER;
        owners[back] = ME;
        owners[importing] = PEER;
        owners[other] = PEER;
        ClusterView view = MadeUpView.of(
                ME, List.of(ME, PEER), owners, Map.of(), Map.of(importing, PEER), true, 1, 2);
        lostSlots(view, new UnreadLog()).dropNow(new int[] {lost, back, importing});
        assertThat(keysIn(lost)).isZero();
        assertThat(keysIn(back)).as("ours again").isOne();
        assertThat(keysIn(importing)).as("on its way back").isOne();
        assertThat(keysIn(other)).as("not named").isOne();
    }

    @Test
    void aDeletionThatComesLateLetsBeWhatIsOnItsWayHereAgain() {
        int arriving = put("arriving");
        int lost = put("lost");
        owners[arriving] = PEER;
        owners[lost] = PEER;
        keyspace.hidden().add(SlotSet.of(arriving));
        try (LostSlots slots = lostSlots(
                MadeUpView.of(ME, List.of(ME, PEER), owners, Map.of(), Map.of(), true, 1, 2), new UnreadLog())) {
            slots.resume();
            slots.drop(new int[] {arriving, lost});
            await().until(() -> keysIn(lost) == 0);
            assertThat(keysIn(arriving)).isOne();
            await().until(() -> slots.deleted() == 1);
        }
    }

    @Test
    void aFaultInADeletionEndsTheNode() {
        int lost = put("lost");
        owners[lost] = PEER;
        ClusterView view = MadeUpView.of(ME, List.of(ME, PEER), owners, Map.of(), Map.of(), true, 1, 2);
        Shutdown shutdown = new Shutdown();
        Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, shutdown, condition::halt);
        try (LostSlots slots = new LostSlots(
                keyspace, () -> view, new UnreadLog(), new OwnChanges(condition), Configuration.of().flag("lazyfree-lazy-server-del"),
                unfinished(), () -> {
                    throw new IllegalStateException("the log is broken");
                }, _ -> true, () -> () -> true, NodeLog.silent(), faults.threads())) {
            slots.resume();
            slots.drop(new int[] {lost});
            await().until(shutdown::isFailed);
        }
    }

    /** Otherwise the next process would take the keys for the only copy, and refuse to import the slot again. */
    @Test
    void whatIsNotDeletedWhenTheNodeEndsIsDeletedByTheNextProcess() {
        int lost = put("lost");
        owners[lost] = PEER;
        ClusterView view = MadeUpView.of(ME, List.of(ME, PEER), owners, Map.of(), Map.of(), true, 1, 2);
        condition.delays().pause(PausePurpose.SHUTDOWN, false, Long.MAX_VALUE);
        try (LostSlots ending = lostSlots(view, new UnreadLog())) {
            ending.resume();
            ending.drop(new int[] {lost});
        }
        condition.delays().resume(PausePurpose.SHUTDOWN);
        assertThat(keysIn(lost)).isOne();
        try (LostSlots next = lostSlots(view, new UnreadLog())) {
            next.resume();
            await().until(() -> keysIn(lost) == 0 && !Files.exists(folder.resolve("nodes.conf.lost")));
        }
    }

    /** The last process has noted the slot, but has not stored the end of its grant. This process has not stored it either. */
    @Test
    void aSlotKeepsItsKeysAndItsNoteUntilTheNodesFileSaysThatItIsLost() {
        int granted = put("granted");
        int lost = put("lost");
        owners[granted] = PEER;
        owners[lost] = PEER;
        UnfinishedDeletions last = unfinished();
        last.expect(SlotSet.of(granted, lost));
        last.save();
        UnfinishedDeletions unfinished = unfinished();
        unfinished.expect(SlotSet.of(granted));
        ClusterView view = MadeUpView.of(ME, List.of(ME, PEER), owners, Map.of(), Map.of(), true, 1, 2);
        try (LostSlots slots = lostSlots(view, new UnreadLog(), unfinished)) {
            slots.resume();
            await().until(() -> !unfinished().contains(lost));
            assertThat(keysIn(granted)).isOne();
            assertThat(unfinished().contains(granted)).isTrue();
            slots.drop(new int[] {granted});
            await().until(() -> keysIn(granted) == 0);
        }
    }

    @Test
    void replicasAreToldOfEveryKeyThatGoes() {
        int lost = put("{lost}:0");
        for (int i = 1; i < 200; i++) {
            put("{lost}:" + i);
        }
        owners[lost] = PEER;
        ClusterView view = MadeUpView.of(ME, List.of(ME, PEER), owners, Map.of(), Map.of(), true, 1, 2);
        List<String> told = new ArrayList<>();
        lostSlots(view, new UnitLog() {
            @Override
            public boolean active() {
                return true;
            }

            @Override
            public long append(Effects unit) {
                StringBuilder text = new StringBuilder();
                unit.write(0, (bytes, offset, length) -> text.append(new String(
                        bytes.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.US_ASCII)));
                told.add(text.toString());
                return told.size();
            }

            @Override
            public void wake() {}
        }).dropNow(new int[] {lost});
        assertThat(keysIn(lost)).isZero();
        assertThat(told.removeFirst()).contains("LOST-SLOT");
        assertThat(told).hasSize(200).doesNotHaveDuplicates()
                .contains("*2\r\n$3\r\nDEL\r\n$8\r\n{lost}:7\r\n");
    }

    private LostSlots lostSlots(ClusterView view, UnitLog units) {
        return lostSlots(view, units, unfinished());
    }

    private UnfinishedDeletions unfinished() {
        return new UnfinishedDeletions(new FileDisk(), folder.resolve("nodes.conf"), NodeLog.silent());
    }

    private LostSlots lostSlots(ClusterView view, UnitLog units, UnfinishedDeletions unfinished) {
        return new LostSlots(
                keyspace, () -> view, units, new OwnChanges(condition), Configuration.of().flag("lazyfree-lazy-server-del"),
                unfinished, () -> 0, _ -> true, () -> () -> true, NodeLog.silent(), TestFaults.threads());
    }

    private int put(String key) {
        byte[] bytes = key.getBytes(StandardCharsets.US_ASCII);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment segment = arena.allocate(bytes.length);
            segment.copyFrom(MemorySegment.ofArray(bytes));
            int slot = Slot.of(bytes);
            keyspace.lock(slot).lock();
            try {
                keyspace.store(0, slot).putString(
                        segment, 0, bytes.length, keyspace.hash(segment, 0, bytes.length), segment, 0, bytes.length,
                        Encoding.RAW.code, -1);
            } finally {
                keyspace.lock(slot).unlock();
            }
            return slot;
        }
    }

    private long keysIn(int slot) {
        keyspace.lock(slot).lock();
        try {
            return keyspace.storeIfPresent(0, slot).size();
        } finally {
            keyspace.lock(slot).unlock();
        }
    }

    private static NodeView node(char digit, NodeFlag flag) {
        String id = String.valueOf(digit).repeat(NodeId.LENGTH);
        return new NodeView(new NodeId(id), "10.0.0.1", 1, 0, 2, "", "", "", id, Set.of(flag), null, 0, 0, 1, true, 0);
    }
}
