package io.granary.modules.search.storage;

import static io.granary.slots.memory.Layouts.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SweepTest {

    private static final int DOCUMENTS = 300_000;
    private static final int ENTRY_BYTES = 24;

    private final NativeMemory region = NativeMemory.reserve(1 << 28, MemoryOptions.TEST);
    private final Heap heap = new Heap(region);
    private final IndexMemory memory = new IndexMemory(heap);
    private final Random random = new Random(5);
    private final BitSet alive = new BitSet();

    @AfterEach
    void free() {
        memory.close();
        assertThat(heap.usedBytes()).as("bytes after the index is closed").isZero();
        region.close();
    }

    /** Runs a sweep to its end. New documents come between its steps. */
    private void sweep(Consumer<Sweep> parts, Runnable meanwhile) {
        DocumentSet present = new DocumentSet(0);
        alive.stream().forEach(present::add);
        Sweep sweep = new Sweep(present, Math.max(0, alive.length()));
        parts.accept(sweep);
        while (sweep.step()) {
            meanwhile.run();
        }
    }

    private void remove(int from, int to, double share) {
        for (int document = from; document < to; document++) {
            if (random.nextDouble() < share) {
                alive.clear(document);
            }
        }
    }

    @Test
    @Tag("system")
    void aColumnKeepsTheEntriesOfTheOtherDocuments() {
        DocumentColumn column = new DocumentColumn(memory, ENTRY_BYTES);
        for (int document = 0; document < DOCUMENTS; document++) {
            set(column.make(document), document);
            alive.set(document);
        }
        long full = memory.bytes();
        for (double share : new double[] {0.1, 0.5, 0.9}) {
            remove(0, DOCUMENTS / 2, share);
            remove(DOCUMENTS / 2, DOCUMENTS - 1, share / 10);
            sweep(sweep -> column.sweep(sweep), () -> {
                int document = alive.length();
                set(column.make(document), document);
                alive.set(document);
            });
            alive.stream().forEach(document -> assertThat(column.segment().get(LONG, column.at(document))).isEqualTo(document));
        }
        assertThat(memory.bytes()).as("bytes for %d of %d documents", alive.cardinality(), DOCUMENTS).isLessThan(full * 2 / 3);
        alive.clear(0, DOCUMENTS * 2 / 3);
        sweep(sweep -> column.sweep(sweep), () -> { });
        assertThat(column.segment().get(LONG, column.at(DOCUMENTS / 3))).as("entry of a document that is gone").isZero();
        assertThat(memory.bytes()).isLessThan(full * 2 / 5);
    }

    private void set(long entry, int document) {
        memory.segment().set(LONG, entry, document);
    }

    @Test
    @Tag("system")
    void listsLoseTheDocumentsThatAreGone() {
        Postings postings = new Postings(memory);
        List<Long> lists = new ArrayList<>();
        List<BitSet> expected = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            lists.add(memory.allocate(Postings.BYTES));
            expected.add(new BitSet());
        }
        Runnable add = () -> {
            int document = alive.length();
            alive.set(document);
            for (int i = 0; i < lists.size(); i++) {
                if (random.nextInt(1 << (i * 3)) == 0) {
                    postings.add(lists.get(i), document);
                    expected.get(i).set(document);
                }
            }
        };
        for (int i = 0; i < DOCUMENTS; i++) {
            add.run();
        }
        long full = memory.bytes();
        for (int round = 0; round < 3; round++) {
            remove(0, alive.length() - 1, 0.4);
            List<Integer> changed = new ArrayList<>();
            sweep(sweep -> postings.sweep(sweep, lists::size, lists::get, changed::add), add);
            assertThat(changed).containsExactly(0, 1, 2, 3, 4);
            for (int i = 0; i < lists.size(); i++) {
                DocumentSet found = new DocumentSet(0);
                postings.addTo(found, lists.get(i));
                expected.get(i).and(alive);
                assertThat(documents(found)).as("list %d", i).isEqualTo(expected.get(i));
                assertThat(postings.count(lists.get(i))).isEqualTo(expected.get(i).cardinality());
            }
        }
        assertThat(memory.bytes()).isLessThan(full / 2);
        alive.clear();
        alive.set(DOCUMENTS * 2);
        sweep(sweep -> postings.sweep(sweep, lists::size, lists::get, _ -> { }), () -> { });
        assertThat(lists).allMatch(list -> postings.count(list) == 0);
        postings.add(lists.getFirst(), DOCUMENTS * 2 + 1);
        DocumentSet found = new DocumentSet(0);
        postings.addTo(found, lists.getFirst());
        assertThat(documents(found)).isEqualTo(only(DOCUMENTS * 2 + 1));
    }

    private static BitSet only(int document) {
        BitSet set = new BitSet();
        set.set(document);
        return set;
    }

    private static BitSet documents(DocumentSet set) {
        BitSet documents = new BitSet();
        for (int document = set.next(0); document != DocumentSet.END; document = set.next(document + 1)) {
            documents.set(document);
        }
        return documents;
    }

    @Test
    void entriesMoveUp() {
        DocumentEntries entries = new DocumentEntries(memory, Long.BYTES);
        Runnable add = () -> {
            int document = alive.length();
            alive.set(document);
            for (int i = 0; i < document % 3; i++) {
                memory.segment().set(LONG, entries.add(document), document * 10L + i);
            }
        };
        for (int i = 0; i < DOCUMENTS / 10; i++) {
            add.run();
        }
        for (int round = 0; round < 3; round++) {
            remove(0, alive.length() - 1, 0.4);
            sweep(sweep -> entries.sweep(sweep), add);
            List<Long> expected = alive.stream().boxed()
                    .flatMap(document -> IntStream.range(0, document % 3).mapToObj(i -> document * 10L + i)).toList();
            List<Long> found = new ArrayList<>();
            for (int i = 0; i < entries.count(); i++) {
                found.add(memory.segment().get(LONG, entries.data(i)));
                assertThat(entries.document(i)).isEqualTo((int) (found.getLast() / 10));
            }
            assertThat(found).isEqualTo(expected);
        }
    }
}
