package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * All structures, in random order of operations, between the steps of snapshots that are completed or aborted. Each is the
 * plain collection beside it at any time, a snapshot is that collection at its cut, and no byte is lost.
 */
class TreeModelTest {

    private static final int OPERATIONS = Tier.size(7_500, 15_000);

    /** In how many operations a value grows, before it shrinks in as many. */
    private static final int WAVE = OPERATIONS / 3;

    private interface Maker {

        TreeModel make(TestSlot slot, Random random);
    }

    private record Structure(String name, Maker maker) {

        @Override
        public String toString() {
            return name;
        }
    }

    private static long mix(long bits) {
        long mixed = (bits ^ bits >>> 32) * 0x9E3779B97F4A7C15L;
        return mixed ^ mixed >>> 29;
    }

    private static final FieldHash HASH = (bytes, offset, length) -> {
        long hash = length;
        for (int i = 0; i < length; i++) {
            hash = mix(hash * 31 + bytes.get(Layouts.BYTE, offset + i));
        }
        return hash;
    };

    /** Many fields have the same position. */
    private static final FieldHash WEAK_HASH =
            (bytes, offset, length) -> HASH.of(bytes, offset, length) & 0xFF000000000000FFL;

    static Stream<Structure> structures() {
        return Stream.of(
                new Structure("hash", (slot, random) -> new FieldTreeModel(slot, random, TreeKind.HASH, HASH, 8_000)),
                new Structure("set", (slot, random) -> new FieldTreeModel(slot, random, TreeKind.SET, HASH, 8_000)),
                new Structure("hash with collisions",
                        (slot, random) -> new FieldTreeModel(slot, random, TreeKind.HASH, WEAK_HASH, 2_000)),
                new Structure("sorted set", (slot, random) -> new ScoreTreeModel(slot, random, HASH, 8_000, 1_000)),
                new Structure("sorted set with many scores",
                        (slot, random) -> new ScoreTreeModel(slot, random, HASH, 8_000, 8_000)),
                new Structure("sorted set with few scores",
                        (slot, random) -> new ScoreTreeModel(slot, random, HASH, 8_000, 3)),
                new Structure("sorted set with one score",
                        (slot, random) -> new ScoreTreeModel(slot, random, HASH, 3_000, 1)),
                new Structure("stream", (slot, random) -> new IdTreeModel(slot, random, HASH)),
                new Structure("bytes", ByteTreeModel::new),
                new Structure("array", IndexTreeModel::new),
                new Structure("list", (slot, random) -> new PlaceTreeModel(slot, random, -1)),
                new Structure("list of small nodes", (slot, random) -> new PlaceTreeModel(slot, random, 3)));
    }

    /** A snapshot of a value that is under way. */
    private static final class Snapshot {

        private final CutNotes notes;
        private final TreeWalk walk;
        private final RemovedTrees removed;
        private final TreeModel model;
        private Object atTheCut;
        private Object collected;
        private boolean aborted;
        private boolean running;
        private int completed;

        Snapshot(TreeModel model, RemovedTrees removed) {
            this.model = model;
            this.removed = removed;
            this.notes = new CutNotes(model.slot.memory);
            this.walk = new TreeWalk(model.slot.memory, notes);
        }

        void begin() {
            atTheCut = model.copy();
            collected = model.empty();
            aborted = false;
            notes.add(model.head, model.bytes("key"), 0, 3, 1, 2, 3, 4, 5, true, 6);
            assertThat(walk.begin()).isTrue();
            assertThat(text(walk.note())).isEqualTo("key 1 2 3 4 5 true 6");
            running = true;
        }

        private static String text(CutNote note) {
            return TreeModel.text(note.memory(), note.keyOffset(), note.keyLength()) + " " + note.database() + " "
                    + note.slot() + " " + note.expiryMs() + " " + note.accessClock() + " " + note.kind() + " " + note.isBlessed()
                    + " " + note.limit();
        }

        void abort() {
            aborted = true;
        }

        /** Reads, passes and frees; {@code between} is run while the cells that were read still belong to the snapshot. */
        void step(long bytes, Runnable between) {
            walk.read(bytes, (leaf, elements) -> {
                if (!aborted && walk.isBelow()) {
                    model.collectBelow(collected, leaf, elements);
                } else if (!aborted) {
                    model.collect(collected, leaf, elements);
                }
            });
            between.run();
            boolean more = walk.pass();
            between.run();
            model.slot.snapshotBytes -= walk.free(model.slot.heap());
            if (!more) {
                end();
            }
        }

        private void end() {
            walk.end(removed);
            running = false;
            assertThat(model.slot.snapshotBytes).isZero();
            assertThat(notes.isEmpty()).isTrue();
            if (!aborted) {
                assertThat(collected).isEqualTo(atTheCut);
                completed++;
            }
        }
    }

    @ParameterizedTest
    @MethodSource("structures")
    @Tag("seeded")
    void aTreeIsWhatThePlainCollectionIsAlsoInSnapshots(Structure structure) {
        for (long seed : Seeds.of(1, 10)) {
            Random random = new Random(seed);
            try (TestSlot slot = new TestSlot(NativeMemory.BYTES_MAX)) {
                // untouched memory, so that the references need all their bytes
                new Heap(slot.memory).allocate(slot.memory.size() / 4 * 3);
                TreeModel model = structure.maker.make(slot, random);
                RemovedTrees removed = new RemovedTrees(slot.heap());
                Snapshot snapshot = new Snapshot(model, removed);
                for (int i = 0; i < OPERATIONS; i++) {
                    try {
                        operate(model, snapshot, random, i);
                    } catch (AssertionError | RuntimeException e) {
                        throw new AssertionError("seed " + seed + ", operation " + i, e);
                    }
                }
                while (snapshot.running) {
                    snapshot.step(1 << 20, () -> {});
                }
                model.compare();
                model.end();
                assertThat(snapshot.completed).as("snapshots, seed %d", seed).isGreaterThan(2);
                replaceByCopy(model, removed);
                removeDuringSnapshot(snapshot, removed);
            }
        }
    }

    private static void replaceByCopy(TreeModel model, RemovedTrees removed) {
        TestSlot slot = model.slot;
        long original = model.head;
        Trees trees = new Trees(slot.memory, HASH);
        model.head = trees.copy(original, slot);
        slot.addBytes(-trees.head(original).bytes());
        removed.add(original);
        while (removed.step()) {
            assertThat(removed.isEmpty()).isFalse();
        }
        model.compare();
        model.operate(true);
    }

    private static void operate(TreeModel model, Snapshot snapshot, Random random, int number) {
        boolean growing = number / WAVE % 2 == 0;
        if (random.nextInt(50) > 0) {
            model.operate(growing);
        } else if (!snapshot.running) {
            if (random.nextInt(5) == 0) {
                model.compare();
            }
            snapshot.begin();
        } else if (random.nextInt(100) == 0) {
            snapshot.abort();
        } else {
            snapshot.step(random.nextInt(60_000), () -> {
                for (int i = random.nextInt(20); i > 0; i--) {
                    model.operate(growing);
                }
            });
        }
    }

    /** A value that is removed while a snapshot reads it is freed when it has been read, and completely. */
    private static void removeDuringSnapshot(Snapshot snapshot, RemovedTrees removed) {
        TestSlot slot = snapshot.model.slot;
        assertThat(slot.heap().usedBytes()).isEqualTo(slot.bytes);
        snapshot.begin();
        snapshot.step(10_000, () -> {});
        removed.add(snapshot.model.head);
        while (snapshot.running) {
            assertThat(removed.isEmpty()).isTrue();
            snapshot.step(1 << 20, () -> {});
        }
        while (removed.step()) {
            assertThat(slot.heap().usedBytes()).isPositive();
        }
        assertThat(slot.heap().usedBytes()).isZero();
    }

    /** The region is so small that operations fail at all places where they allocate. */
    @ParameterizedTest
    @MethodSource("structures")
    void anOperationWithoutMemoryChangesNothing(Structure structure) {
        Random random = new Random(7);
        try (TestSlot slot = new TestSlot(16 << 20)) {
            TreeModel model = structure.maker.make(slot, random);
            for (int i = 0; i < 2_000; i++) {
                model.operate(true);
            }
            RemovedTrees removed = new RemovedTrees(slot.heap());
            Snapshot snapshot = new Snapshot(model, removed);
            int failed = 0;
            for (int round = 0; round < 4; round++) {
                snapshot.begin();
                CellList ballast = new CellList();
                takeAll(slot.heap(), ballast, random);
                for (int i = 0; i < 200; i++) {
                    try {
                        model.operate(random.nextBoolean());
                    } catch (MemoryExhaustedException _) {
                        if (++failed % 20 == 0) {
                            model.compare();
                        }
                    }
                }
                for (int i = 0; i < ballast.size(); i++) {
                    slot.heap().free(ballast.get(i));
                }
                while (snapshot.running) {
                    snapshot.step(1 << 20, () -> {});
                }
            }
            assertThat(failed).isGreaterThan(20);
            removeDuringSnapshot(snapshot, removed);
        }
    }

    /** Leaves room for a few cells here and there. */
    private static void takeAll(Heap heap, CellList ballast, Random random) {
        for (int bytes = 1 << 16; bytes >= 8; bytes = bytes > 1 << 10 ? bytes / 2 : bytes - 8) {
            try {
                while (true) {
                    ballast.add(heap.allocate(bytes));
                }
            } catch (MemoryExhaustedException _) {
                int spare = random.nextInt(3);
                for (int i = 0; i < spare && ballast.size() > 0; i++) {
                    heap.free(ballast.get(ballast.size() - 1));
                    ballast.shortenTo(ballast.size() - 1);
                }
            }
        }
    }
}
