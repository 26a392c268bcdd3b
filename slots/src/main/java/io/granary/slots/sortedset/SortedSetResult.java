package io.granary.slots.sortedset;

import io.granary.resp.DoubleText;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;

/** The result of a sorted set operation. It stays outside of the keyspace until it is stored or replied. */
public final class SortedSetResult implements AutoCloseable {

    private static final int HASH = 1;

    /** A larger result is built as a tree, because each new member of a packed set costs a walk over all others. */
    private static final int PACKED_MEMBERS_MAX = 24;

    /** The number of members in one ZADD for replicas. */
    private static final long REPEATED_TOGETHER = 1024;

    private final SlotCall call;
    private final SlotStore workbench;
    private final GrowingResult growth;
    private SortedSetValue set;
    private int longest;
    private boolean signedZero;

    /** The least size that the members would have if they were packed. */
    private long packedBytes;
    private boolean repeatsMembers;

    public SortedSetResult(SlotCall call) {
        this.call = call;
        workbench = call.workbench();
        growth = GrowingResult.inPlace(call);
        MemorySegment empty = call.scratch(Listpack.EMPTY_BYTES);
        Listpack.writeEmpty(empty, 0);
        set = newSet(0, empty, Encoding.SKIPLIST.kind(ValueType.SORTED_SET));
    }

    /** The length of its key tells one set of the workbench from another. */
    private SortedSetValue newSet(int keyLength, MemorySegment listpack, int kind) {
        long record = workbench.insert(listpack, 0, keyLength, HASH, listpack, 0, Listpack.bytes(listpack, 0), kind, SlotCall.NO_EXPIRY);
        // separate trees, because the trees of the call show the sources meanwhile
        return new SortedSetValue(workbench, record, HASH, workbench.newTrees());
    }

    /** Sets the score and the expiry of a member. The score must not be NaN. */
    public void put(PackedElement member, double score, long expiryMs) {
        put(set.find(member.bytes(), member.offset(), member.length()), member, score, expiryMs);
    }

    private void put(boolean present, PackedElement member, double score, long expiryMs) {
        growth.add(member.length());
        longest = Math.max(longest, member.length());
        signedZero |= Double.compare(score, -0.0) == 0;
        packedBytes += present ? 0 : 4 + (member.isInteger() ? 0 : member.length());
        set.put(present, member, score, expiryMs, CollectionLimits.NONE);
        if (!set.isLarge() && set.size() == PACKED_MEMBERS_MAX + 1) {
            set.grow();
        }
    }

    /** Packs a tree again if it fits into a record, so that the stored set is as small as one from ZADD. */
    private void pack(long bytesMax) {
        try (NativeBytes packed = new NativeBytes()) {
            ListpackBuilder members = new ListpackBuilder(packed);
            for (SortedSetCursor cursor = set.cursor(); cursor.next(); ) {
                PackedElement member = cursor.member();
                members.add(member.bytes(), member.offset(), member.length());
                call.trees().packedScore().add(cursor.score(), cursor.expiryMs(), members);
                if (packed.length() >= bytesMax) {
                    return;
                }
            }
            members.end();
            SortedSetValue tree = set;
            set = newSet(1, packed.segment(), workbench.kind(tree.record()));
            free(tree);
            set.noteExpiries();
        }
    }

    /** Adds a member. If it already exists, combines its old score with the new one, and it keeps the earlier one of the expiries. */
    void merge(PackedElement member, double score, long expiryMs, ScoreAggregate aggregate) {
        if (set.find(member.bytes(), member.offset(), member.length())) {
            put(true, member, aggregate.of(set.score(), score), ExpiringMembers.earlier(set.expiryMs(), expiryMs));
        } else {
            put(false, member, score, expiryMs);
        }
    }

    /** Adds all members of a cursor. */
    void addAll(SortedSetCursor cursor) {
        while (cursor.next()) {
            put(cursor.member(), cursor.score(), cursor.expiryMs());
        }
    }

    void reply(boolean withScores) {
        new MemberReply(call, withScores).all(set.cursor());
    }

    /** Replicates the stored members in place of the command, which a replica may not know, or may answer with other members. */
    public void repeatMembers() {
        repeatsMembers = call.recording();
    }

    private void repeatMembers(int keyArg) {
        call.rewriteAsDeletion(keyArg, false);
        SortedSetCursor cursor = set.cursor();
        for (long left = set.size(); left > 0; left -= REPEATED_TOGETHER) {
            int members = (int) Math.min(left, REPEATED_TOGETHER);
            Effects effects = call.rewrite(2 + 2 * members).arg("ZADD").arg(call.request(), keyArg);
            for (int i = 0; i < members && cursor.next(); i++) {
                effects.arg(DoubleText.of(cursor.score())).argCopy(cursor.member());
            }
        }
        SortedSetCursor expiring = set.cursor();
        while (set.expires() && expiring.next()) {
            if (expiring.expiryMs() != ExpiringMembers.NO_EXPIRY) {
                SortedSetMembers.repeatExpiry(call, keyArg, expiring.member(), expiring.expiryMs());
            }
        }
    }

    /** Stores the set in a key, and replaces any old value. If the set is empty, removes the key. Replies the size. */
    public void store(int keyArg, String event) {
        long size = set.size();
        if (repeatsMembers) {
            GrowingResult.inBuffer(call).add(packedBytes + size * Double.BYTES);
        }
        CollectionLimits limits = call.settings().limits();
        boolean listpack = size > 0 && size <= limits.sortedSetEntries() && longest <= limits.sortedSetValueBytes();
        // zeros lose their sign only while the set is packed
        long bytesMax = listpack && signedZero ? Integer.MAX_VALUE : PackedValue.BYTES_MAX;
        if (set.isLarge() && packedBytes <= bytesMax) {
            pack(bytesMax);
        }
        long previous = call.lookupWrite(keyArg);
        if (repeatsMembers && (size > 0 || previous != SlotStore.NONE)) {
            repeatMembers(keyArg);
        }
        if (listpack) {
            set.callListpack(signedZero);
            set.growIfTooLarge();
        }
        call.storeResult(keyArg, previous, set.record(), size, event);
        if (repeatsMembers && size > 0) {
            call.repeatNotes(keyArg, call.find(call.store(), keyArg));
        }
    }

    @Override
    public void close() {
        free(set);
    }

    /** Frees a tree at once, because many event loops could make them faster than housekeeping frees them. */
    private void free(SortedSetValue temporary) {
        if (temporary.isLarge()) {
            temporary.members().destroy();
            workbench.forget(temporary.record());
        }
        workbench.remove(temporary.record(), HASH);
    }
}
