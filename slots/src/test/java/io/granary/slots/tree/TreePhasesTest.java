package io.granary.slots.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
import io.granary.slots.tree.TreeHistory.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Leads each kind of tree through states that random operations hardly reach. Elements in their order fill all nodes. A node in a removed
 * range then cannot join its full neighbour, so it is emptied, and passes its key on. Nodes that are thinned out one after the other join
 * the neighbour that is already thin.
 */
@Tag("seeded")
@Tag("system")
class TreePhasesTest {

    static final List<Structure> STRUCTURES = List.of(Structure.HASH, Structure.SET, Structure.SORTED_SET, Structure.STREAM,
            Structure.BYTES, Structure.ARRAY, Structure.LIST_OF_SMALL_NODES, Structure.VECTOR_SET);

    private static final int LEAVES_OF_DEEP_TREE = 45;

    private final Map<TreeKind, TreeHistory> histories = new EnumMap<>(TreeKind.class);
    private final BitSet present = new BitSet();
    private TreeModel model;
    private ModelSnapshot snapshot;
    private boolean inSnapshots;

    @AfterEach
    void close() {
        model.slot.close();
    }

    @ParameterizedTest
    @FieldSource("STRUCTURES")
    void aDeepTreeKeepsItsStructure(Structure structure) {
        create(structure, 4);
        play(LEAVES_OF_DEEP_TREE, EnumSet.allOf(State.class));
    }

    @ParameterizedTest
    @FieldSource("STRUCTURES")
    void aSnapshotReadsADeepTreeAsItWasBeforeEachPhase(Structure structure) {
        create(structure, 4);
        inSnapshots = true;
        play(LEAVES_OF_DEEP_TREE, EnumSet.of(State.FOUR_LEVELS, State.ROOT_REMOVED));
        assertThat(snapshot.completed).isGreaterThan(10);
    }

    @ParameterizedTest
    @FieldSource("STRUCTURES")
    void aTreeWithFullSizedNodesKeepsItsStructure(Structure structure) {
        create(structure, Integer.MAX_VALUE);
        play(4 * TreeKind.of(TreeCheck.trees(model.slot.heap(), model.head).getFirst().kind()).childrenMax(),
                EnumSet.of(State.TWO_LEVELS, State.ROOT_REMOVED, State.JOINED_LEFT, State.JOINED_RIGHT, State.KEY_PASSED_ONE_LEVEL));
    }

    private void create(Structure structure, int childrenMax) {
        model = structure.model(new TestSlot(1L << 28, childrenMax), new Random(Seeds.first()));
        snapshot = new ModelSnapshot(model);
    }

    private void play(int leaves, Set<State> states) {
        List<Integer> all = IntStream.range(0, leaves * model.numberedPerLeaf()).boxed().toList();
        List<Integer> most = all.stream().filter(number -> number % (4 * model.numberedPerLeaf()) != 0).toList();
        List<Integer> shuffled = new ArrayList<>(all);
        Collections.shuffle(shuffled, model.random);

        phase("fill", all, true);
        phase("thin out from the beginning", most, false);
        phase("drain", all, false);
        phase("fill again", all, true);
        phase("thin out from the end", most.reversed(), false);
        phase("drain from the end", all.reversed(), false);
        phase("fill a third time", all, true);
        phase("remove a range at the beginning", all.subList(0, all.size() / 3), false);
        phase("remove a range in the middle", all.subList(all.size() * 2 / 5, all.size() * 4 / 5), false);
        phase("refill from the end", all.reversed(), true);
        assertReached(states);
        model.replaceByCopy();
        phase("remove from the copy at random", shuffled.subList(0, all.size() * 9 / 10), false);
        model.replaceByCopy();
        phase("refill the second copy at random", shuffled.subList(0, all.size() / 3), true);
        snapshot.removeValueMeanwhile();
    }

    /** Adds the elements that are missing, or removes those that are present. */
    private void phase(String name, List<Integer> numbers, boolean adds) {
        try {
            if (inSnapshots) {
                snapshot.begin();
            }
            for (int number : numbers) {
                if (present.get(number) != adds) {
                    step(number, adds);
                }
            }
            snapshot.finish();
            model.check();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + Seeds.first() + ", phase: " + name, e);
        }
    }

    private void step(int number, boolean adds) {
        int rank = present.get(0, number).cardinality();
        if (adds) {
            model.addNumbered(number, rank);
        } else {
            model.removeNumbered(number, rank);
        }
        present.set(number, adds);
        for (ValueHead tree : TreeCheck.trees(model.slot.heap(), model.head)) {
            histories.computeIfAbsent(TreeKind.of(tree.kind()), _ -> new TreeHistory()).observe(model.slot.heap(), tree);
        }
        if (snapshot.running && model.random.nextInt(2 * model.numberedPerLeaf()) == 0) {
            snapshot.step(1, () -> {});
        }
    }

    private void assertReached(Set<State> states) {
        assertThat(histories).isNotEmpty().allSatisfy((kind, history) -> assertThat(history.reached).as("the states of %s", kind)
                .containsAll(states.stream().filter(state -> isPossible(state, kind)).toList()));
    }

    private static boolean isPossible(State state, TreeKind kind) {
        return switch (state) {
            case TWO_LEVELS, FOUR_LEVELS, ROOT_REMOVED -> true;
            // A vector set loses only its last leaf, so all other nodes stay full.
            case JOINED_LEFT, JOINED_RIGHT, UPPER_JOINED_LEFT, UPPER_JOINED_RIGHT -> kind != TreeKind.ELEMENTS;
            case KEY_PASSED_ONE_LEVEL, KEY_PASSED_TWO_LEVELS -> kind.keyBytes > 0;
        };
    }
}
