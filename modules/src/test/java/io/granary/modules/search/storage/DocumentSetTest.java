package io.granary.modules.search.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DocumentSetTest {

    private static final int NUMBERS = 40_000;

    private final Random random = new Random(7);

    private static BitSet bits(DocumentSet set) {
        BitSet bits = new BitSet();
        for (int document = set.next(0); document != DocumentSet.END; document = set.next(document + 1)) {
            bits.set(document);
        }
        return bits;
    }

    /** Some stretches of numbers, so that there are long rows with none and with all. */
    private void fill(DocumentSet set, BitSet bits) {
        for (int i = 0; i < 5; i++) {
            int from = random.nextInt(NUMBERS);
            int length = random.nextInt(NUMBERS / 4);
            for (int document = from; document < from + length; document += 1 + random.nextInt(3)) {
                set.add(document);
                bits.set(document);
            }
        }
    }

    @Test
    @Tag("system")
    void itCombinesSetsAsBitSetsDo() {
        for (int round = 0; round < 200; round++) {
            DocumentSet one = new DocumentSet(random.nextInt(NUMBERS));
            DocumentSet other = new DocumentSet(0);
            BitSet oneBits = new BitSet();
            BitSet otherBits = new BitSet();
            fill(one, oneBits);
            fill(other, otherBits);
            DocumentSet before = one.copy();
            BitSet expected = (BitSet) oneBits.clone();
            switch (round % 4) {
                case 0 -> {
                    one.and(other);
                    expected.and(otherBits);
                }
                case 1 -> {
                    one.or(other);
                    expected.or(otherBits);
                }
                case 2 -> {
                    one.andNot(other);
                    expected.andNot(otherBits);
                }
                default -> {
                    otherBits.stream().forEach(one::remove);
                    expected.andNot(otherBits);
                    one.trim();
                }
            }
            assertThat(bits(one)).as("round %d", round).isEqualTo(expected);
            assertThat(one.count()).isEqualTo(expected.cardinality());
            assertThat(one.isEmpty()).isEqualTo(expected.isEmpty());
            assertThat(bits(before)).as("the copy of round %d", round).isEqualTo(oneBits);
            Scores scores = new Scores(one);
            expected.stream().forEach(document -> scores.add(document, document));
            assertThat(expected.stream().allMatch(document -> scores.of(document) == document)).isTrue();
        }
    }

    @Test
    void aLongRowWithoutDocumentsTakesNearlyNoMemory() {
        DocumentSet set = new DocumentSet(0).add(3).add(1 << 30);
        assertThat(set.next(4)).isEqualTo(1 << 30);
        assertThat(set.count()).isEqualTo(2);
        assertThat(set.contains((1 << 30) + 1)).isFalse();
    }
}
