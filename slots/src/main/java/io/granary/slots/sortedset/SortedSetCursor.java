package io.granary.slots.sortedset;

import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.ScoreEntry;
import io.granary.slots.tree.ScoreTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Iterates over members of a sorted set in either direction. The set must not change meanwhile. */
public final class SortedSetCursor {

    private final MemorySegment memory;
    private final boolean descending;
    private final PackedElement member = new PackedElement();

    /** The tree of a large set, else null. */
    private final @Nullable ScoreTree tree;

    private final long first;

    /** Members that expire before this time are passed over. */
    private final long visibleFromMs;

    private boolean begun;
    private long element;
    private long left;

    /**
     * Iterates over a large set, which the tree shows.
     *
     * @param first the rank of the first member to return
     * @param count the number of members to return; the set must have this many
     * @param visibleFromMs members that expire before this time are passed over; 0 if there are none
     */
    SortedSetCursor(ScoreTree tree, long first, long count, boolean descending, long visibleFromMs) {
        this.memory = tree.entry().memory();
        this.tree = tree;
        this.first = first;
        this.left = count;
        this.descending = descending;
        this.visibleFromMs = visibleFromMs;
    }

    /** Iterates over a listpack in the same way. */
    SortedSetCursor(
            MemorySegment memory, long listpack, long first, long count, boolean descending, long visibleFromMs) {
        this.memory = memory;
        this.tree = null;
        this.first = first;
        this.left = count;
        this.descending = descending;
        this.visibleFromMs = visibleFromMs;
        this.element = count == 0 ? 0 : Listpack.skip(memory, Listpack.first(listpack), (int) first * PackedOrder.STEP);
    }

    /** The number of remaining members. */
    long left() {
        return left;
    }

    /** Moves to the next member. The first call moves to the first member. Returns false after the last member. */
    public boolean next() {
        if (left == 0) {
            return false;
        }
        left--;
        do {
            move();
        } while (visibleFromMs > 0 && expiryMs() != ExpiringMembers.NO_EXPIRY && expiryMs() < visibleFromMs);
        return true;
    }

    private void move() {
        if (tree != null) {
            step(tree);
        } else {
            if (begun) {
                element = descending
                        ? Listpack.previous(memory, Listpack.previous(memory, element))
                        : Listpack.skip(memory, element, PackedOrder.STEP);
            }
            member.read(memory, element);
        }
        begun = true;
    }

    private void step(ScoreTree members) {
        if (!begun) {
            members.at(first);
        } else if (descending) {
            members.previous();
        } else {
            members.next();
        }
        ScoreEntry entry = members.entry();
        member.read(memory, entry.memberOffset(), entry.memberLength());
    }

    /** The present member. It is valid until {@link #next}, like its score. */
    public PackedElement member() {
        return member;
    }

    public double score() {
        return tree != null ? tree.entry().score() : PackedScore.ofMember(memory, element);
    }

    /** The expiry of the present member as unix time in milliseconds, or {@link ExpiringMembers#NO_EXPIRY}. */
    public long expiryMs() {
        return tree != null ? tree.entry().expiryMs() : PackedScore.expiryMs(memory, Listpack.next(memory, element));
    }
}
