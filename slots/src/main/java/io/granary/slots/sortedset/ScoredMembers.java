package io.granary.slots.sortedset;

import io.granary.resp.Request;
import io.granary.slots.command.PackedScan;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.ScoreTree;
import io.granary.slots.tree.Trees;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The sorted set in a record, as commands read it. The rank of a member is its position in the order of the scores, counted from 0.
 *
 * <p>On a replica, expired members remain until the primary removes them. The client does not see them: they have no rank, and do not
 * count. If very many have expired at once, they have a rank and count until most of them are removed. Otherwise each command would look
 * for all of them, and keep the replica from removing them.
 */
public abstract class ScoredMembers implements ExpiringMembers {

    private static final long[] NONE = {};

    /** The most invisible members that a command looks for. */
    static final int HIDDEN_MAX = 1 << 14;

    final SlotStore store;
    final MemorySegment memory;
    final long hash;
    final Trees trees;

    /** Members that expire before this time are invisible to the client; 0 if it sees all of them. */
    final long visibleFromMs;

    long record;

    /** The element of the member that {@link #find} has found last in a listpack. */
    long found;

    private double score;
    private long expiryMs = NO_EXPIRY;

    /** The ranks of the invisible members among all, in ascending order. Null if they were not needed yet. */
    private long @Nullable [] hidden;

    /** @param hash the keyed hash of the key */
    ScoredMembers(SlotStore store, long record, long hash, Trees trees, long visibleFromMs) {
        this.store = store;
        this.memory = store.memory();
        this.record = record;
        this.hash = hash;
        this.trees = trees;
        this.visibleFromMs = visibleFromMs;
    }

    @Override
    public final long record() {
        return record;
    }

    @Override
    public final long hash() {
        return hash;
    }

    /** The encoding without regard to expiries: listpack or skiplist. */
    final Encoding encoding() {
        return Encoding.of(store.encoding(record)).scored(false);
    }

    final boolean isLarge() {
        return store.isLarge(record);
    }

    /** Whether a member expires. */
    final boolean expires() {
        return Encoding.of(store.encoding(record)).expires();
    }

    final long start() {
        return store.valueOffset(record);
    }

    final ScoreTree members() {
        ScoreTree members = trees.sortedSet();
        members.open(store, store.head(record));
        return members;
    }

    final PackedOrder order() {
        return new PackedOrder(memory, start());
    }

    @Override
    public final long size() {
        if (!isLarge()) {
            return Listpack.count(memory, start()) / PackedOrder.STEP - hidden().length;
        }
        ScoreTree members = members();
        return members.size() - (mayHide() ? members.countExpired(visibleFromMs) : 0);
    }

    /** As {@link #size}, but does not count expired members even if they are very many. */
    final long visibleSize() {
        return isLarge() && visibleFromMs > 0 && expires() ? members().size() - members().countExpired(visibleFromMs) : size();
    }

    @Override
    public final boolean isEmpty() {
        return isLarge() ? members().size() == 0 : Listpack.count(memory, start()) == 0;
    }

    // -- invisible members

    private boolean mayHide() {
        return visibleFromMs > 0 && expires() && (!isLarge() || members().countExpired(visibleFromMs) <= HIDDEN_MAX);
    }

    private boolean isVisible(long memberExpiryMs) {
        return memberExpiryMs == NO_EXPIRY || memberExpiryMs >= visibleFromMs;
    }

    private long[] hidden() {
        long[] ranks = hidden;
        if (ranks == null) {
            ranks = mayHide() ? ranksOfExpired() : NONE;
            hidden = ranks;
        }
        return ranks;
    }

    private long[] ranksOfExpired() {
        if (isLarge()) {
            ScoreTree members = members();
            long[] ranks = new long[Math.toIntExact(members.countExpired(visibleFromMs))];
            Arrays.setAll(ranks, members::rankOfExpired);
            Arrays.sort(ranks);
            return ranks;
        }
        long[] ranks = new long[(int) (Listpack.count(memory, start()) / PackedOrder.STEP)];
        int count = 0;
        int rank = 0;
        for (long at = Listpack.first(start()); !Listpack.isEnd(memory, at); at = Listpack.skip(memory, at, PackedOrder.STEP)) {
            if (!isVisible(PackedScore.expiryMs(memory, Listpack.next(memory, at)))) {
                ranks[count++] = rank;
            }
            rank++;
        }
        return Arrays.copyOf(ranks, count);
    }

    /** Called after a change, which may have changed the ranks of invisible members. */
    final void changed() {
        hidden = null;
    }

    /** The number of visible members before a rank among all members. */
    private long visibleBefore(long rank) {
        long[] ranks = hidden();
        if (ranks.length == 0) {
            return rank;
        }
        int below = Arrays.binarySearch(ranks, rank);
        return rank - (below < 0 ? -1 - below : below);
    }

    /** The rank among all members of the visible member with a rank. */
    private long rankAmongAll(long rank) {
        long among = rank;
        for (long invisible : hidden()) {
            if (invisible > among) {
                break;
            }
            among++;
        }
        return among;
    }

    // -- searching

    /** Finds a member that the client sees. Afterwards, {@link #score} and {@link #rank} return its data until the set changes. */
    @Override
    public final boolean find(MemorySegment member, long offset, int length) {
        if (isLarge()) {
            ScoreTree members = members();
            if (!members.find(member, offset, length)) {
                return false;
            }
            score = members.entry().score();
            expiryMs = members.entry().expiryMs();
            return isVisible(expiryMs);
        }
        found = Listpack.find(memory, Listpack.first(start()), PackedOrder.STEP, member, offset, length);
        if (found < 0) {
            return false;
        }
        long element = Listpack.next(memory, found);
        score = PackedScore.read(memory, element);
        expiryMs = PackedScore.expiryMs(memory, element);
        return isVisible(expiryMs);
    }

    /** As the other method, for the member in an argument. */
    public final boolean find(Request request, int arg) {
        return find(request.bytes(), request.offset(arg), request.length(arg));
    }

    /** The score of the found member. */
    public final double score() {
        return score;
    }

    @Override
    public final long expiryMs() {
        return expiryMs;
    }

    /** The rank of the found member. */
    final long rank() {
        return visibleBefore(isLarge() ? members().rank() : order().rank(found));
    }

    /** The number of members with a lower score. Members with the same score count if {@code orEqual} is true. */
    public final long countBelow(double than, boolean orEqual) {
        return visibleBefore(isLarge() ? members().countBelow(than, orEqual) : order().countBelow(than, orEqual));
    }

    /** The number of different scores that are lower. The same score counts if {@code orEqual} is true. */
    final long differentBelow(double than, boolean orEqual) {
        long different = isLarge() ? members().differentBelow(than, orEqual) : order().differentBelow(than, orEqual);
        double last = Double.NaN;
        for (long invisible : hidden()) {
            double next = scoreAmongAll(invisible);
            if (next != last && (next < than || (orEqual && next == than)) && countBelow(next, true) == countBelow(next, false)) {
                different--;
            }
            last = next;
        }
        return different;
    }

    private double scoreAmongAll(long rank) {
        if (isLarge()) {
            ScoreTree members = members();
            members.at(rank);
            return members.entry().score();
        }
        return PackedScore.ofMember(memory, start() + order().place((int) rank, 0));
    }

    /** Whether all members have the same score, so that they are in the order of their bytes. The set must not be empty. */
    final boolean hasOneScore() {
        if (isLarge()) {
            return members().hasOneScore();
        }
        return PackedScore.ofMember(memory, Listpack.first(start()))
                == PackedScore.read(memory, Listpack.previous(memory, Listpack.end(memory, start())));
    }

    /**
     * The number of members below some bytes, if the members are in the order of their bytes. Equal members count if {@code orEqual} is
     * true. The search halves the ranks, so its result does not depend on the form of the set even if the members have another order.
     */
    final long countBelow(MemorySegment member, long offset, int length, boolean orEqual) {
        if (isLarge() && hasOneScore()) {
            return visibleBefore(members().countBelow(member, offset, length, orEqual));
        }
        PackedOrder packed = isLarge() ? null : order();
        long low = 0;
        long high = packed == null ? members().size() : Listpack.count(memory, start()) / PackedOrder.STEP;
        while (low < high) {
            long middle = (low + high) >>> 1;
            int difference = packed == null
                    ? compareInTree(middle, member, offset, length) : packed.compare((int) middle, member, offset, length);
            if (difference < 0 || (orEqual && difference == 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return visibleBefore(low);
    }

    private int compareInTree(long rank, MemorySegment member, long offset, int length) {
        ScoreTree members = members();
        members.at(rank);
        return Layouts.compare(memory, members.entry().memberOffset(), members.entry().memberLength(), member, offset, length);
    }

    /** Iterates over all members from the lowest score on. No other method of the set may be called meanwhile. */
    public final SortedSetCursor cursor() {
        return cursor(0, size(), false);
    }

    /** As {@link #cursor()}, for the members with a score of at least {@code min} and less than {@code behind}. */
    public final SortedSetCursor betweenScores(double min, double behind) {
        long first = countBelow(min, false);
        return cursor(first, Math.max(first, countBelow(behind, false)) - first, false);
    }

    /** As {@link #cursor()}, but through {@code count} members from a rank on. The set must have as many. */
    public final SortedSetCursor cursor(long first, long count, boolean descending) {
        boolean all = hidden().length == 0;
        long from = all ? first : rankAmongAll(first);
        long fromMs = all ? 0 : visibleFromMs;
        return isLarge()
                ? new SortedSetCursor(members(), from, count, descending, fromMs)
                : new SortedSetCursor(memory, start(), from, count, descending, fromMs);
    }

    /** Receives members with their scores. */
    @FunctionalInterface
    interface Visitor {
        void visit(PackedElement member, double score);
    }

    /** Visits at least {@code count} members of a skiplist from a cursor on. Returns the next cursor, or 0 at the end. */
    final long scan(long from, long count, Visitor visitor) {
        PackedElement member = new PackedElement();
        if (!isLarge()) {
            return PackedScan.scan(store, record, PackedOrder.STEP, from, count, element -> {
                long itsScore = Listpack.next(memory, element);
                if (isVisible(PackedScore.expiryMs(memory, itsScore))) {
                    visitor.visit(member.read(memory, element), PackedScore.read(memory, itsScore));
                }
            });
        }
        return members().scan(from, count, entry -> {
            if (isVisible(entry.expiryMs())) {
                visitor.visit(member.read(entry.memory(), entry.memberOffset(), entry.memberLength()), entry.score());
            }
        });
    }
}
