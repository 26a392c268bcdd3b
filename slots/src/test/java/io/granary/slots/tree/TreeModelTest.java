package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * All structures, in random order of operations, between the steps of snapshots that are completed or aborted. Each is the
 * plain collection beside it at any time, a snapshot is that collection at its cut, and no byte is lost.
 */
@Tag("either")
class TreeModelTest {

    private static final int WAVES = 3;

    /** In how many operations a value grows, before it shrinks in as many. */
    private static final int WAVE = Tier.size(2_500, 5_000);

    /** In system, one sorted set is enough for full-sized nodes, because these models are the slowest. */
    private static final Set<Structure> FURTHER_SORTED_SETS =
            Set.of(Structure.SORTED_SET_WITH_MANY_SCORES, Structure.SORTED_SET_WITH_FEW_SCORES, Structure.SORTED_SET_WITH_ONE_SCORE);

    /** Each structure with four children to a node, and with as many as fit. */
    static Stream<Arguments> structures() {
        if (Tier.current() == Tier.VERIFY) {
            return Stream.of(Arguments.of(Structure.HASH, 4));
        }
        return Stream.concat(Stream.of(Structure.values()).map(each -> Arguments.of(each, 4)),
                Stream.of(Structure.values()).filter(each -> Tier.current() != Tier.SYSTEM || !FURTHER_SORTED_SETS.contains(each))
                        .map(each -> Arguments.of(each, Integer.MAX_VALUE)));
    }

    @ParameterizedTest
    @MethodSource("structures")
    @Tag("seeded")
    void aTreeIsWhatThePlainCollectionIsAlsoInSnapshots(Structure structure, int childrenMax) {
        for (long seed : Seeds.of(1, 5)) {
            try (TestSlot slot = new TestSlot(NativeMemory.BYTES_MAX, childrenMax)) {
                // untouched memory, so that the references need all their bytes
                new Heap(slot.memory).allocate(slot.memory.size() / 4 * 3);
                play(structure.model(slot, new Random(seed)));
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static void play(TreeModel model) {
        ModelSnapshot snapshot = new ModelSnapshot(model);
        for (int wave = 0; wave < WAVES; wave++) {
            for (int i = 0; i < WAVE; i++) {
                operate(model, snapshot, model.random, wave % 2 == 0);
            }
            snapshot.finish();
            model.check();
            model.replaceByCopy();
        }
        model.end();
        assertThat(snapshot.completed).as("snapshots").isGreaterThan(2);
        snapshot.removeValueMeanwhile();
    }

    private static void operate(TreeModel model, ModelSnapshot snapshot, Random random, boolean growing) {
        if (random.nextInt(50) > 0) {
            model.operate(growing);
        } else if (!snapshot.running) {
            if (random.nextInt(5) == 0) {
                model.check();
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

    /** The region is so small that operations fail at all places where they allocate. */
    @ParameterizedTest
    @MethodSource("structures")
    void anOperationWithoutMemoryChangesNothing(Structure structure, int childrenMax) {
        Random random = new Random(7);
        try (TestSlot slot = new TestSlot(16 << 20, childrenMax)) {
            TreeModel model = structure.model(slot, random);
            for (int i = 0; i < 2_000; i++) {
                model.operate(true);
            }
            ModelSnapshot snapshot = new ModelSnapshot(model);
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
                            model.check();
                        }
                    }
                }
                for (int i = 0; i < ballast.size(); i++) {
                    slot.heap().free(ballast.get(i));
                }
                snapshot.finish();
                model.check();
            }
            assertThat(failed).isGreaterThan(20);
            snapshot.removeValueMeanwhile();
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
