package io.granary.slots.keyspace;

import io.granary.slots.SlotSet;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.compression.Dictionary;
import io.granary.slots.keyspace.Compression.State;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The dictionary of each slot in one set of databases, and the slots whose values may still have another one. */
final class SlotDictionaries {
    private final Dictionaries dictionaries;
    private final int slots;
    private final BitSet unwalked = new BitSet(0);

    /** Null until a slot is compressed. A reader without the slot's lock may get an earlier entry. */
    private @Nullable Dictionary @Nullable [] bySlot;

    /** Null after a change. */
    private @Nullable List<State> states = List.of();

    private volatile int compressedSlots;
    private volatile int slotsToWalk;

    /** The growth of the values that the walk has converted since the last change of a state, and its minimum so far. */
    private long grownBytes;
    private long leastGrownBytes;

    /** See {@link Compression#isLocal}. */
    volatile boolean local;

    SlotDictionaries(Dictionaries dictionaries, int slots) {
        this.dictionaries = dictionaries;
        this.slots = slots;
    }

    /** Null if the slot is not compressed. */
    @Nullable Dictionary of(int slot) {
        @Nullable Dictionary[] all = bySlot;
        return all == null ? null : all[slot];
    }

    boolean isAnyCompressed() {
        return compressedSlots > 0;
    }

    synchronized List<State> states() {
        if (states == null) {
            Map<Dictionary, BitSet> users = new LinkedHashMap<>();
            for (int slot = 0; slot < slots; slot++) {
                Dictionary dictionary = of(slot);
                if (dictionary != null) {
                    users.computeIfAbsent(dictionary, _ -> new BitSet()).set(slot);
                }
            }
            states = users.entrySet().stream().map(each -> new State(each.getKey().content(), SlotSet.of(each.getValue()))).toList();
        }
        return states;
    }

    synchronized void set(int slot, @Nullable Dictionary dictionary, boolean hasKeys) {
        Dictionary before = of(slot);
        if (Objects.equals(before, dictionary)) {
            return;
        }
        if (bySlot == null) {
            bySlot = new Dictionary[slots];
        }
        if (hasKeys) {
            requestWalk(slot);
            resetGrowth();
        }
        bySlot[slot] = dictionary;
        states = null;
        if (dictionary != null) {
            dictionaries.retain(dictionary.number());
            compressedSlots++;
        }
        if (before != null) {
            dictionaries.release(before.number());
            compressedSlots--;
        }
    }

    /** Releases the dictionaries of databases that are no longer used. */
    void clear() {
        for (int slot = 0; slot < slots && isAnyCompressed(); slot++) {
            set(slot, null, false);
        }
    }

    // -- walks

    /** A slot whose walk has begun gets another one. */
    synchronized void requestWalk(int slot) {
        if (!unwalked.get(slot)) {
            unwalked.set(slot);
            slotsToWalk++;
        }
    }

    /** Returns a slot that needs a walk, or -1. It counts among {@link #slotsToWalk} until {@link #endWalk}. */
    synchronized int beginWalk() {
        int slot = unwalked.nextSetBit(0);
        if (slot >= 0) {
            unwalked.clear(slot);
        }
        return slot;
    }

    synchronized void endWalk() {
        slotsToWalk--;
        if (slotsToWalk == 0) {
            resetGrowth();
        }
    }

    private void resetGrowth() {
        grownBytes = 0;
        leastGrownBytes = 0;
    }

    /** @param bytes negative if the values have shrunk */
    synchronized void addGrowth(long bytes) {
        grownBytes += bytes;
        leastGrownBytes = Math.min(leastGrownBytes, grownBytes);
    }

    synchronized long grownBytes() {
        return grownBytes;
    }

    /** The growth since its minimum. */
    synchronized long regrownBytes() {
        return grownBytes - leastGrownBytes;
    }

    int slotsToWalk() {
        return slotsToWalk;
    }
}
