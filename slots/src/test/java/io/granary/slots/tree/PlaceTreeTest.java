package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leaves at the ends of a long list. */
class PlaceTreeTest {

    private static final int SHORT_BYTES = 64;
    /** No leaf has space for such an element beside a short one. */
    private static final int LONG_BYTES = 8150;
    private static final MemorySegment ZEROS = Layouts.nativeCopy(new byte[LONG_BYTES]);

    private final TestSlot slot = new TestSlot(64 << 20);
    private final PlaceTree tree = new PlaceTree(slot.memory);

    PlaceTreeTest() {
        tree.create(slot);
    }

    @AfterEach
    void close() {
        slot.close();
    }

    private void push(boolean left, int bytes) {
        tree.insert(left ? 0 : tree.size(), ZEROS, 0, bytes);
    }

    /** The last leaf is emptied and not removed. If a snapshot still owned it, this would need memory. */
    @Test
    void theRemovalOfAllElementsIsPreparedWithACopyOfTheLastLeaf() {
        for (int i = 0; i < 3; i++) {
            push(false, LONG_BYTES);
        }
        tree.head().cut();

        tree.prepareRemoval(0, tree.size());

        tree.seekLastLeaf();
        assertThat(tree.isOwned(tree.leaf)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLongQueueChangesItsCellsOnlyLeafByLeaf(boolean left) {
        for (int i = 0; i < 5000; i++) {
            push(left, SHORT_BYTES);
        }
        Set<Long> sizes = new HashSet<>();
        for (int i = 0; i < 1000; i++) {
            push(left, SHORT_BYTES);
            tree.remove(left ? tree.size() - 1 : 0, 1);
            sizes.add(slot.bytes);
        }
        assertThat(sizes).hasSizeLessThanOrEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeafGivesUpItsRoomWhenAnotherOneBecomesTheEnd(boolean left) {
        int pairs = 200;
        for (int i = 0; i < pairs; i++) {
            push(left, SHORT_BYTES);
            push(left, LONG_BYTES);
        }
        assertThat(slot.bytes).isLessThan(11L * pairs * (SHORT_BYTES + LONG_BYTES) / 10);
    }
}
