package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Freed memory keeps its content here, as on a real node: a path that still leads through freed nodes must not be followed. */
class EmptiedTreeTest {

    private static final int ELEMENTS = 40_000;
    private static final int ELEMENTS_PER_LEAF = 8;
    private static final int SMALL_REGION_BYTES = 16 << 20;

    private static MemorySegment text(int number) {
        return Layouts.nativeCopy(("element " + number).getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    @Tag("system")
    void aListKeepsItsOtherElementsWhileItIsEmptiedFromTheFront() {
        try (TestSlot slot = new TestSlot(1L << 28, new MemoryOptions(false, false))) {
            PlaceTree list = new PlaceTree(slot.memory);
            list.limit(ELEMENTS_PER_LEAF);
            list.create(slot);
            for (int i = 0; i < ELEMENTS; i++) {
                MemorySegment element = text(i);
                list.insert(0, element, 0, (int) element.byteSize());
            }
            for (int i = ELEMENTS - 1; i >= 0; i--) {
                list.at(0);
                MemorySegment element = text(i);
                assertThat(list.element().isEqual(element, 0, (int) element.byteSize())).as("element %d", i).isTrue();
                list.remove(0, 1);
            }
            assertThat(list.size()).isZero();
        }
    }

    @Test
    void theFieldsOfAHashWithASingleLeafExpire() {
        try (TestSlot slot = new TestSlot(SMALL_REGION_BYTES)) {
            FieldTree hash = new FieldTree(slot.memory, TreeKind.HASH, TreeModel::usualHash);
            hash.create(slot);
            for (int i = 1; i <= 3; i++) {
                hash.put(text(i), 0, (int) text(i).byteSize(), text(i), 0, 1, i * 10_000L);
            }
            assertThat(hash.expire(10_000, 9, _ -> {})).isZero();
            assertThat(hash.expire(20_001, 9, _ -> {})).isEqualTo(2);
            assertThat(hash.deadlineMs()).isEqualTo(31_000);
        }
    }

    @Test
    void aStreamThatHadNoMemoryForItsSecondLeafCanBeEmptied() {
        try (TestSlot slot = new TestSlot(SMALL_REGION_BYTES)) {
            IdTree stream = new IdTree(slot.memory, (_, _, _) -> 0);
            stream.create(slot);
            stream.addLeaf(1, 0, 10, 1);
            assertThatThrownBy(() -> stream.addLeaf(2, 0, SMALL_REGION_BYTES, 1)).isInstanceOf(MemoryExhaustedException.class);
            stream.seekFirst();
            stream.removeLeaf();

            stream.seekFirst();
            assertThat(stream.hasLeaf()).isFalse();
        }
    }
}
