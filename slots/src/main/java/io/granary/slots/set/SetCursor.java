package io.granary.slots.set;

import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.FieldTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Iterates over the members of a set that the client sees. The set must not change meanwhile. */
public final class SetCursor {

    private final MemorySegment memory;
    private final long start;
    private final int integers;
    private final PackedElement member = new PackedElement();

    /** The tree of a large set, else null. The set itself uses another tree, because both may be in use at the same time. */
    private final @Nullable FieldTree tree;
    /** The set if some members may be invisible, else null. */
    private final @Nullable SetValue hiding;

    private final int step;
    private int index;
    private long element;
    private long expiryMs = ExpiringMembers.NO_EXPIRY;

    public SetCursor(SetValue set) {
        this(set, set.hasExpiries() ? set : null);
    }

    private SetCursor(SetValue set, @Nullable SetValue hiding) {
        this.hiding = hiding;
        step = set.step();
        memory = set.memory();
        tree = set.isLarge() ? set.open(set.newTree()) : null;
        if (tree != null) {
            tree.rewind();
        }
        start = tree != null ? 0 : set.start();
        integers = set.isIntegerSet() ? IntegerSet.count(memory, start) : -1;
        element = Listpack.first(start);
    }

    /** Iterates over all members, also over expired ones. */
    static SetCursor ofAll(SetValue set) {
        return new SetCursor(set, null);
    }

    /** Moves to the next member. The first call moves to the first member. Returns false after the last member. */
    public boolean next() {
        boolean more = step();
        while (more && hiding != null && !hiding.isVisible(expiryMs)) {
            more = step();
        }
        return more;
    }

    private boolean step() {
        if (tree != null) {
            boolean more = tree.next();
            if (more) {
                SetValue.read(tree.entry(), member);
                expiryMs = tree.entry().expiryMs();
            }
            return more;
        }
        if (integers >= 0) {
            if (index == integers) {
                return false;
            }
            member.read(IntegerSet.get(memory, start, index++));
            return true;
        }
        if (Listpack.isEnd(memory, element)) {
            return false;
        }
        member.read(memory, element);
        if (step > 1) {
            expiryMs = SetValue.expiry(memory, Listpack.next(memory, element));
        }
        element = Listpack.skip(memory, element, step);
        return true;
    }

    /** The present member. It is valid until {@link #next}. */
    public PackedElement member() {
        return member;
    }

    /** The expiry of the present member as unix time in milliseconds, or {@link ExpiringMembers#NO_EXPIRY}. */
    long expiryMs() {
        return expiryMs;
    }
}
