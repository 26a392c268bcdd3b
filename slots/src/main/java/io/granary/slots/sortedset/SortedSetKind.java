package io.granary.slots.sortedset;

import io.granary.resp.DoubleText;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ExpiringValue;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.members.ExpiringMembers;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;

/** The sorted set type, as the rest of the server uses it. */
public final class SortedSetKind implements ValueKind {

    private static final int STEP = PackedOrder.STEP;

    @Override
    public ValueType type() {
        return ValueType.SORTED_SET;
    }

    @Override
    public int together(Encoding encoding) {
        return 2;
    }

    @Override
    public long size(SlotStore store, long record) {
        return new SortedSetValue(store, record, 0, store.newTrees()).size();
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        Encoding encoding = Listpack.count(bytes, offset) / STEP <= limits.sortedSetEntries()
                && longestMember(bytes, offset) <= limits.sortedSetValueBytes() ? Encoding.LISTPACK : Encoding.SKIPLIST;
        return encoding.scored(expires(bytes, offset));
    }

    /** Whether a member of a packed set expires. */
    private static boolean expires(MemorySegment bytes, long listpack) {
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            if (PackedScore.expires(bytes, Listpack.next(bytes, at))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return encoding.expires() ? FeatureLevel.V0_7_0 : FeatureLevel.REDIS;
    }

    @Override
    public ExpiringValue expiring(SlotStore store, long record, Trees trees) {
        return new SortedSetValue(store, record, store.hash(record), trees);
    }

    @Override
    public void arrived(SlotStore store, long record, long hash) {
        if (Encoding.of(store.encoding(record)).expires()) {
            new SortedSetValue(store, record, hash, store.newTrees()).noteExpiries();
        }
    }

    static int longestMember(MemorySegment bytes, long listpack) {
        int longest = 0;
        PackedElement member = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            longest = Math.max(longest, member.read(bytes, at).length());
        }
        return longest;
    }

    @Override
    public long grow(SlotStore store, long record, long hash) {
        SortedSetValue set = new SortedSetValue(store, record, hash, store.newTrees());
        set.growIfTooLarge();
        return set.record();
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        PackedScore score = new PackedScore();
        trees.sortedSet().readLeaf(leaf, entry -> {
            into.add(entry.memory(), entry.memberOffset(), entry.memberLength());
            score.add(entry.score(), entry.expiryMs(), into);
        });
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        SortedSetValue set = new SortedSetValue(store, record, hash, store.newTrees());
        PackedElement member = new PackedElement();
        // Each new member of a packed set costs a walk over all others.
        boolean grows = Listpack.bytes(bytes, listpack) > PackedValue.BYTES_MAX;
        boolean mayDescend = true;
        long at = Listpack.first(listpack);
        while (!Listpack.isEnd(bytes, at)) {
            if (mayDescend && set.isLarge() && set.encoding() == Encoding.SKIPLIST) {
                mayDescend = false;
                at = set.addDescending(bytes, at);
                continue;
            }
            set.put(member.read(bytes, at), PackedScore.ofMember(bytes, at), PackedScore.expiryMs(bytes, Listpack.next(bytes, at)), limits);
            if (grows && !set.isLarge() && set.encoding() == Encoding.SKIPLIST) {
                grows = false;
                set.grow();
            }
            at = Listpack.skip(bytes, at, STEP);
        }
        return set.record();
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        effects.request(store, record, 2 + (int) Listpack.count(bytes, listpack), "ZADD");
        PackedElement member = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            effects.arg(DoubleText.of(PackedScore.ofMember(bytes, at))).argCopy(member.read(bytes, at));
        }
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.skip(bytes, at, STEP)) {
            long expiryMs = PackedScore.expiryMs(bytes, Listpack.next(bytes, at));
            if (expiryMs != ExpiringMembers.NO_EXPIRY) {
                effects.request(store, record, 6, "ZPEXPIREAT").arg(expiryMs).arg("MEMBERS").arg(1).argCopy(member.read(bytes, at));
            }
        }
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        SortedSetCursor cursor = new SortedSetValue(store, record, 0, store.newTrees()).cursor();
        MemorySegment text = Arena.ofAuto().allocate(DoubleText.BYTES_MAX);
        while (cursor.next()) {
            PackedElement member = cursor.member();
            byte[] score = DoubleText.ofDigits(digest.canonical(cursor.score())).getBytes(StandardCharsets.US_ASCII);
            MemorySegment.copy(score, 0, text, ValueLayout.JAVA_BYTE, 0, score.length);
            digest.part(member.bytes(), member.offset(), member.length());
            digest.part(text, 0, score.length);
            if (cursor.expiryMs() != ExpiringMembers.NO_EXPIRY) {
                digest.expires(cursor.expiryMs());
            }
            digest.endElement();
        }
    }
}
