package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.slots.memory.NativeMemory;
import java.util.function.LongConsumer;

/**
 * A hashed tree that can find expired entries. Each entry of an inner node contains the earliest expiry below it in seconds, or
 * an earlier time. If an expiry is removed or moved to a later time, the inner nodes do not change. A search that then finds no
 * expired entry in a leaf corrects their times.
 */
abstract class ExpiringTree extends HashedTree {
    /** The value in an inner node if nothing below it expires, as an unsigned number of seconds. */
    private static final long NEVER = 0xFFFFFFFFL;

    private static final int EARLIEST = Node.KEY + Integer.BYTES;

    ExpiringTree(NativeMemory memory, TreeKind kind, FieldHash hash, int form) {
        super(memory, kind, hash, form, FieldLayout.LEAF_BYTES_MAX);
    }

    private static long seconds(long expiryMs) {
        return Math.min(expiryMs / 1000, NEVER - 1);
    }

    private long earliest(long entry) {
        return getInt(memory, entry + EARLIEST) & 0xFFFFFFFFL;
    }

    private void earliest(long entry, long seconds) {
        setInt(memory, entry + EARLIEST, (int) seconds);
    }

    /** The earliest expiry in a leaf in milliseconds, or {@link Long#MAX_VALUE}. */
    private long earliestInLeafMs(long of) {
        long earliest = Long.MAX_VALUE;
        long end = of + used(memory, of);
        long entry = of + LEAF_HEADER_BYTES;
        while (entry < end) {
            int header = FieldLayout.header(memory, entry, form);
            if ((header & FieldLayout.EXPIRES) != 0) {
                earliest = Math.min(earliest, FieldLayout.expiryMs(memory, entry, form));
            }
            entry += FieldLayout.entryBytes(header, form);
        }
        return earliest;
    }

    private long earliestInNode(long node) {
        long earliest = NEVER;
        for (int i = Node.children(memory, node) - 1; i >= 0; i--) {
            earliest = Math.min(earliest, earliest(entry(node, i)));
        }
        return earliest;
    }

    @Override
    final void summarizeLeaf(long entry, long of) {
        long earliestMs = head.expiring() == 0 ? Long.MAX_VALUE : earliestInLeafMs(of);
        earliest(entry, earliestMs == Long.MAX_VALUE ? NEVER : seconds(earliestMs));
    }

    @Override
    final void summarize(long entry, long node) {
        earliest(entry, earliestInNode(node));
    }

    /** Updates the inner nodes after an entry of the current leaf has got a new expiry. */
    final void noteExpiry(long expiryMs) {
        long seconds = seconds(expiryMs);
        for (int level = 0; level < height; level++) {
            long entry = entry(level);
            earliest(entry, Math.min(earliest(entry), seconds));
        }
        long earliestMs = head.earliestExpiryMs();
        if (earliestMs == ValueHead.NO_EXPIRY || expiryMs < earliestMs) {
            head.earliestExpiryMs(expiryMs);
        }
    }

    /**
     * Moves the path to a leaf that probably contains an expired entry, according to the times in the inner nodes. Returns false
     * if there is none.
     */
    final boolean seekExpired(long nowMs) {
        if (head.height() == 0) {
            height = 0;
            leaf = head.root();
            return head.earliestExpiryMs() < nowMs;
        }
        while (!descendToExpired(seconds(nowMs))) {
            // The entries that expired first were removed from this leaf, but the nodes above it still contain the old expiry.
            refresh(leaf);
            if (height == 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Moves the path towards an expired entry. Stops at an inner node if nothing below it has expired, and returns false in this
     * case.
     */
    private boolean descendToExpired(long now) {
        int levels = head.height();
        leaf = head.root();
        for (height = 0; height < levels; height++) {
            int index = Node.children(memory, leaf) - 1;
            while (index >= 0 && earliest(entry(leaf, index)) >= now) {
                index--;
            }
            if (index < 0) {
                return false;
            }
            stepDown(height, index);
        }
        return true;
    }

    /** Visits each leaf that may contain an entry which expires in the second of this time, or earlier. The path does not move. */
    final void forEachExpiringLeaf(long nowMs, LongConsumer visitor) {
        forEachExpiringLeaf(head.root(), head.height(), seconds(nowMs), visitor);
    }

    private void forEachExpiringLeaf(long node, int levels, long second, LongConsumer visitor) {
        if (levels == 0) {
            visitor.accept(node);
            return;
        }
        for (int i = 0; i < Node.children(memory, node); i++) {
            if (earliest(entry(node, i)) <= second) {
                forEachExpiringLeaf(Node.child(memory, entry(node, i)), levels - 1, second, visitor);
            }
        }
    }

    /** Corrects the expiries in the inner nodes above the current leaf. */
    final void refresh() {
        if (height == 0) {
            long earliestMs = earliestInLeafMs(leaf);
            head.earliestExpiryMs(earliestMs == Long.MAX_VALUE ? ValueHead.NO_EXPIRY : earliestMs);
            return;
        }
        ownPath();
        summarizeLeaf(entry(height - 1), leaf);
        height--;
        refresh(nodes[height]);
    }

    /** As above, for a path that ends at an inner node. */
    private void refresh(long last) {
        ownPath();
        long node = last;
        for (int level = height - 1; level >= 0; level--) {
            summarize(entry(level), node);
            node = nodes[level];
        }
        long seconds = earliestInNode(node);
        head.earliestExpiryMs(seconds == NEVER ? ValueHead.NO_EXPIRY : seconds * 1000);
    }
}
