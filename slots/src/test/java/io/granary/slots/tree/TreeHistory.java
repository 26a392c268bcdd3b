package io.granary.slots.tree;

import io.granary.slots.memory.Heap;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rare states that one tree has reached. This class compares the inner nodes before and after each added or removed element, so the
 * trees need no counters for tests. It knows a node by its address, and therefore notes nothing while a snapshot runs.
 */
final class TreeHistory {

    /** An upper node has inner nodes as its children. A node that has become small joins its neighbour on one side. */
    enum State {
        TWO_LEVELS,
        FOUR_LEVELS,
        ROOT_REMOVED,
        JOINED_LEFT,
        JOINED_RIGHT,
        UPPER_JOINED_LEFT,
        UPPER_JOINED_RIGHT,
        KEY_PASSED_ONE_LEVEL,
        KEY_PASSED_TWO_LEVELS
    }

    /** @param left the previous node of the same height, or 0 */
    private record Inner(int height, List<Long> children, String firstKey, long left) {}

    final Set<State> reached = EnumSet.noneOf(State.class);

    private Map<Long, Inner> nodes = Map.of();
    private long head;
    private int leaves;
    private int height;

    /** Looks at the tree after a step. If it has gained or lost a leaf, checks its inner nodes: the next step might hide a fault. */
    void observe(Heap heap, ValueHead tree) {
        if (tree.offset() == head && tree.leaves() == leaves) {
            return;
        }
        // Each element of a vector set is a leaf, so these trees are only checked when their height changes.
        if (tree.kind() != TreeKind.ELEMENTS.code || tree.height() != height) {
            TreeCheck.innerNodes(heap, tree);
            Map<Long, Inner> now = tree.isNoted() ? Map.of() : read(heap.memory().segment(), tree);
            if (tree.offset() == head && tree.leaves() < leaves) {
                noteRemoval(now);
                note(State.ROOT_REMOVED, tree.height() < height);
            }
            nodes = now;
        }
        head = tree.offset();
        leaves = tree.leaves();
        height = tree.height();
        note(State.TWO_LEVELS, height >= 2);
        note(State.FOUR_LEVELS, height >= 4);
    }

    private void note(State state, boolean happened) {
        if (happened) {
            reached.add(state);
        }
    }

    private void noteRemoval(Map<Long, Inner> now) {
        List<Long> orphans = nodes.keySet().stream().filter(node -> !now.containsKey(node))
                .flatMap(node -> nodes.get(node).children.stream()).toList();
        int newKeys = 0;
        for (Map.Entry<Long, Inner> node : now.entrySet()) {
            Inner after = node.getValue();
            Inner before = nodes.getOrDefault(node.getKey(), after);
            if (!Collections.disjoint(after.children, orphans)) {
                note(after.height == 1 ? State.JOINED_LEFT : State.UPPER_JOINED_LEFT, after.left != before.left);
                note(after.height == 1 ? State.JOINED_RIGHT : State.UPPER_JOINED_RIGHT, after.left == before.left);
            } else if (after.children.equals(before.children) && !after.firstKey.equals(before.firstKey)) {
                newKeys++;
            }
        }
        note(State.KEY_PASSED_ONE_LEVEL, newKeys >= 1);
        note(State.KEY_PASSED_TWO_LEVELS, newKeys >= 2);
    }

    private static Map<Long, Inner> read(MemorySegment memory, ValueHead tree) {
        TreeKind kind = TreeKind.of(tree.kind());
        Map<Long, Inner> nodes = new LinkedHashMap<>();
        List<Long> level = List.of(tree.root());
        for (int height = tree.height(); height > 0; height--) {
            List<Long> below = new ArrayList<>();
            long left = 0;
            for (long node : level) {
                List<Long> children = new ArrayList<>();
                for (int i = 0; i < Node.children(memory, node); i++) {
                    children.add(Node.child(memory, Node.entry(node, i, kind.entryBytes)));
                }
                String key = TreeModel.text(memory, Node.entry(node, 0, kind.entryBytes) + Node.KEY, kind.keyBytes);
                nodes.put(node, new Inner(height, children, key, left));
                below.addAll(children);
                left = node;
            }
            level = below;
        }
        return nodes;
    }
}
