package io.granary.slots.tree;

import io.granary.slots.memory.Evacuation;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.memory.Reference;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Moves the cells of one large value after another out of closed slabs. It needs only the {@link TreeKind} of a value, not its type. One
 * reference leads to each cell, except to the members of sorted sets ({@link ScoreTree#moveMember}).
 *
 * <p>Between two steps it keeps no address, only the indexes of the children on the way to the next leaf. So writers may do anything with
 * the value meanwhile. The walk then misses some cells, or visits them twice. It leaves out a value that a snapshot still has to read,
 * because the snapshot reads its cells without a lock.
 */
public final class TreeEvacuation {

    private final Evacuation evacuation;
    private final MemorySegment memory;
    private final ValueHead head;
    private final ScoreTree scores;
    private final CellList places = new CellList();

    /** How many trees of the value are complete: first its own, then each one below. */
    private int completeTrees;
    /** For each level of the next tree, the number of complete children. */
    private final int[] complete = new int[TreePath.HEIGHT_MAX];

    public TreeEvacuation(Evacuation evacuation, NativeMemory memory, FieldHash hash) {
        this.evacuation = evacuation;
        this.memory = memory.segment();
        head = new ValueHead(this.memory);
        scores = new ScoreTree(memory, hash);
    }

    /** Moves the head of a value, and returns its address. That of a vector set stays, because clients see it as the ID of the set. */
    public long moveHead(long value) {
        return head.at(value).isNoted() || head.kind() == TreeKind.ELEMENTS.code ? value : evacuation.move(value);
    }

    /** Lets the next step begin with the first cell of a value. */
    public void rewind() {
        completeTrees = 0;
        Arrays.fill(complete, 0);
    }

    /** Moves the cells below a head until the evacuation has to pause. Returns whether the value is complete. Its slot is locked. */
    public boolean step(CellOwner owner, long value) {
        long tree = head.at(value).isNoted() ? 0 : value;
        for (int number = 0; tree != 0; number++) {
            TreeKind kind = TreeKind.of(head.at(tree).kind());
            if (number == completeTrees) {
                if (kind == TreeKind.SORTED_SET) {
                    scores.open(owner, tree);
                }
                if (!moveSubtree(kind, tree + ValueHead.ROOT, 0)) {
                    return false;
                }
                completeTrees++;
            }
            tree = kind.hasTreeBelow() ? follow(tree + ValueHead.BELOW) : 0;
        }
        return true;
    }

    /** Moves the cell that the reference at a place leads to, and all cells below it. Returns false if it has paused. */
    private boolean moveSubtree(TreeKind kind, long place, int level) {
        long cell = follow(place);
        if (level == head.height()) {
            return moveCellsOfLeaf(kind, cell);
        }
        while (complete[level] < Node.children(memory, cell)) {
            if (!moveSubtree(kind, Node.entry(cell, complete[level], kind.entryBytes), level + 1)) {
                return false;
            }
            complete[level]++;
            if (evacuation.mustPause()) {
                return false;
            }
        }
        Arrays.fill(complete, level, complete.length, 0);
        return true;
    }

    /** A step that has paused here visits the whole leaf again. The cells that it has moved then cost little. */
    private boolean moveCellsOfLeaf(TreeKind kind, long leaf) {
        places.shortenTo(0);
        kind.references.addTo(places, memory, leaf);
        for (int i = 0; i < places.size(); i++) {
            long cell = cellAt(places.get(i));
            // Only the thread of the evacuation closes slabs, so a member that is not leaving now does not move.
            boolean isLeavingMember = kind == TreeKind.SORTED_SET && evacuation.isLeaving(cell);
            long moved = isLeavingMember ? scores.moveMember(cell, evacuation) : evacuation.move(cell);
            if (moved != cell) {
                Reference.write(memory, places.get(i), moved);
                if (evacuation.mustPause()) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Moves the cell that the reference at a place leads to, and returns its address. */
    private long follow(long place) {
        long cell = cellAt(place);
        long moved = evacuation.move(cell);
        if (moved != cell) {
            Reference.write(memory, place, moved);
        }
        return moved;
    }

    private long cellAt(long place) {
        return Reference.read(memory, place);
    }
}
