package io.granary.slots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.tier.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sets of slots, beside {@link BitSet}, which says what is right. */
@Tag("seeded")
class SlotSetTest {

    private static final int ROUNDS = 300;
    private static final int RUNS = 6;

    private final long seed = Seeds.first();
    private final Random random = new Random(seed);

    /** Some runs of neighbouring slots, which begin and end anywhere, mostly near the borders of words. */
    private BitSet some() {
        BitSet bits = new BitSet();
        for (int i = random.nextInt(RUNS); i > 0; i--) {
            int first = Math.clamp(
                    random.nextInt(Slot.COUNT / Long.SIZE) * Long.SIZE + random.nextInt(3) - 1L, 0, Slot.COUNT - 1);
            int end = Math.min(Slot.COUNT, first + 1 + random.nextInt(random.nextBoolean() ? 3 : 5000));
            bits.set(first, end);
        }
        return bits;
    }

    @Test
    void whatIsJoinedSharedAndTakenAwayIsAsOfBits() {
        for (int i = 0; i < ROUNDS; i++) {
            BitSet left = some();
            BitSet right = some();
            SlotSet one = SlotSet.of(left);
            SlotSet other = SlotSet.of(right);
            BitSet shared = (BitSet) left.clone();
            shared.and(right);
            BitSet rest = (BitSet) left.clone();
            rest.andNot(right);
            BitSet joined = (BitSet) left.clone();
            joined.or(right);
            assertThat(one.and(other)).as("seed %d", seed).isEqualTo(SlotSet.of(shared.stream()));
            assertThat(one.minus(other)).as("seed %d", seed).isEqualTo(SlotSet.of(rest.stream()));
            assertThat(one.plus(other)).as("seed %d", seed).isEqualTo(SlotSet.of(joined.stream()));
            assertThat(one.intersects(other)).as("seed %d", seed).isEqualTo(!shared.isEmpty());
            assertThat(one.containsAll(other)).as("seed %d", seed).isEqualTo(joined.equals(left));
        }
    }

    @Test
    void itsSlotsAreThoseOfTheBits() {
        for (int i = 0; i < ROUNDS; i++) {
            BitSet bits = some();
            SlotSet set = SlotSet.of(bits);
            assertThat(set.toBitSet()).as("seed %d", seed).isEqualTo(bits);
            assertThat(set.toArray()).as("seed %d", seed).isEqualTo(bits.stream().toArray());
            assertThat(set.size()).as("seed %d", seed).isEqualTo(bits.cardinality());
            assertThat(set.isEmpty()).as("seed %d", seed).isEqualTo(bits.isEmpty());
            for (int slot = random.nextInt(100); slot < Slot.COUNT; slot += 1 + random.nextInt(100)) {
                assertThat(set.contains(slot)).as("slot %d, seed %d", slot, seed).isEqualTo(bits.get(slot));
                assertThat(set.next(slot)).as("slot %d, seed %d", slot, seed).isEqualTo(bits.nextSetBit(slot));
            }
        }
    }

    @Test
    void rangesAreTheFewestAndAscending() {
        SlotSet set = SlotSet.of(5, 0, 1, 2, 16383, 16382, 64, 63);
        assertThat(set.ranges()).containsExactly(
                new SlotRange(0, 2), new SlotRange(5, 5), new SlotRange(63, 64), new SlotRange(16382, 16383));
        assertThat(set).hasToString("0-2 5 63-64 16382-16383");
        assertThat(SlotSet.ALL.ranges()).containsExactly(new SlotRange(0, 16383));
        assertThat(SlotSet.EMPTY.ranges()).isEmpty();
        for (int i = 0; i < ROUNDS; i++) {
            BitSet bits = some();
            List<SlotRange> runs = new ArrayList<>();
            for (int first = bits.nextSetBit(0); first >= 0; first = bits.nextSetBit(runs.getLast().last() + 1)) {
                runs.add(new SlotRange(first, bits.nextClearBit(first) - 1));
            }
            assertThat(SlotSet.of(bits).ranges()).as("seed %d", seed).isEqualTo(runs);
            assertThat(SlotSet.of(runs)).as("seed %d", seed).isEqualTo(SlotSet.of(bits));
        }
    }

    @Test
    void aConditionKeepsThoseThatMeetIt() {
        SlotSet slots = SlotSet.of(3, 64, 65, 16383);
        assertThat(slots.filter(slot -> slot == 64)).isEqualTo(SlotSet.of(64));
        assertThat(slots.filter(_ -> true)).isEqualTo(slots);
        assertThat(slots.filter(_ -> false)).isEqualTo(SlotSet.EMPTY);
    }

    @Test
    void itsWordsAreACopy() {
        SlotSet set = SlotSet.of(0, 65, 16383);
        long[] words = set.toWords();
        assertThat(words).hasSize(256).startsWith(1, 2).endsWith(Long.MIN_VALUE);
        words[0] = 0;
        assertThat(set.contains(0)).isTrue();
    }

    @Test
    void onTheBusTheLowestBitOfTheFirstByteIsSlot0() {
        ByteBuffer bytes = ByteBuffer.allocate(1 + SlotSet.BYTES);
        SlotSet set = SlotSet.of(0, 9, 16383);
        set.write(bytes, 1);
        assertThat(bytes.array()).hasSize(2049).startsWith(0, 1, 2, 0).endsWith(0x80);
        assertThat(SlotSet.read(bytes, 1)).isEqualTo(set);
    }

    @Test
    void aRangeKnowsItsBounds() {
        assertThat(new SlotRange(3, 3)).hasToString("3");
        assertThat(new SlotRange(3, 9).size()).isEqualTo(7);
        for (int[] wrong : List.of(new int[] {-1, 3}, new int[] {4, 3}, new int[] {0, 16384})) {
            assertThatThrownBy(() -> new SlotRange(wrong[0], wrong[1])).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
