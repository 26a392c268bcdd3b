package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

/** One snapshot of a model after another. Each must read what the plain collection was at its cut. */
final class ModelSnapshot {

    private final CutNotes notes;
    private final TreeWalk walk;
    private final RemovedTrees removed;
    private final TreeModel model;
    private Object atTheCut;
    private Object collected;
    private boolean aborted;
    boolean running;
    int completed;

    ModelSnapshot(TreeModel model) {
        this.model = model;
        this.removed = new RemovedTrees(model.slot.heap());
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

    void finish() {
        while (running) {
            step(1 << 20, () -> {});
        }
    }

    /** A value that is removed while a snapshot reads it is freed when it has been read, and completely. */
    void removeValueMeanwhile() {
        TestSlot slot = model.slot;
        assertThat(slot.heap().usedBytes()).isEqualTo(slot.bytes);
        begin();
        step(10_000, () -> {});
        removed.add(model.head);
        while (running) {
            assertThat(removed.isEmpty()).isTrue();
            step(1 << 20, () -> {});
        }
        while (removed.step()) {
            assertThat(slot.heap().usedBytes()).isPositive();
        }
        assertThat(slot.heap().usedBytes()).isZero();
    }

    private void end() {
        walk.end(removed);
        running = false;
        assertThat(model.slot.snapshotBytes).isZero();
        assertThat(notes.isEmpty()).isTrue();
        if (!aborted) {
            assertThat(collected instanceof StringBuilder text ? text.toString() : collected).isEqualTo(atTheCut);
            completed++;
        }
    }
}
