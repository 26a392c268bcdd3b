package io.granary.persistence.rdb;

import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.ValueType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides between two keys of the same name in one RDB.
 *
 * <p>Up to release 0.3.0, GEORADIUS could store its result in the slot of its source, although the name belongs to another slot. No client
 * could read such a misplaced key, but snapshots contain it beside the real one. It is a sorted set without an expiry.
 *
 * <p>If both keys are such sets, their order decides. A node writes its slots in ascending order, so the misplaced key comes too early or
 * too late for its name. This is no proof, because a key that changes during a snapshot also comes early. So callers delete neither key,
 * but give one of them {@linkplain #newName another name}.
 */
public final class MisplacedKeys {

    /** The beginning of the name that a misplaced key gets. */
    public static final String PREFIX = "__granary:misplaced:";

    private static final int SHOWN_BYTES_MAX = 128;

    /** The usual slots of the source. The fault needed a key that is named like a keyword, in the same slot. */
    private final BitSet sourceSlots = new BitSet();

    /** For each slot, the number of its first key in the file, counted from 1. */
    private final long[] firstKeys = new long[Slot.COUNT];
    private long keys;
    private int slot;

    /** The latest key that is in its place, and the latest such key of a different slot. They show how far the writer had come. */
    private final Mark latest = new Mark();
    private final Mark before = new Mark();

    private @Nullable SlotTags tags;
    private long renamed;
    private String example = "";

    private static final class Mark {
        int slot;
        long number;
    }

    public MisplacedKeys() {
        for (String keyword : List.of("STORE", "store", "STOREDIST", "storedist")) {
            sourceSlots.set(Slot.of(keyword.getBytes(StandardCharsets.US_ASCII)));
        }
    }

    /** Whether GEORADIUS may have written a key. */
    public static boolean isSuspect(ValueType type, long expiryMs) {
        return type == ValueType.SORTED_SET && expiryMs == RdbEntry.NONE;
    }

    /** Notes the next key of the file, with the slot of its name. */
    public void next(int slotOfName, boolean suspect) {
        slot = slotOfName;
        keys++;
        if (firstKeys[slot] == 0) {
            firstKeys[slot] = keys;
        }
        if (!suspect || sourceSlots.get(slot)) {
            if (slot != latest.slot) {
                before.slot = latest.slot;
                before.number = latest.number;
            }
            latest.slot = slot;
            latest.number = keys;
        }
    }

    /** Of two suspect keys with the same name, whether the one that was noted last is the real one. */
    public boolean isSecondReal() {
        Mark other = latest.slot == slot ? before : latest;
        return other.slot < slot && (firstKeys[slot] < other.number || sourceSlots.get(other.slot));
    }

    /** A name in the same slot for a misplaced key. Each call returns another one. From any thread. */
    public synchronized byte[] newName(byte[] key) {
        tags = tags == null ? new SlotTags() : tags;
        renamed++;
        byte[] prefix = (PREFIX + "{" + tags.of(Slot.of(key)) + "}:" + renamed + ":").getBytes(StandardCharsets.US_ASCII);
        byte[] name = ByteBuffer.allocate(prefix.length + key.length).put(prefix).put(key).array();
        example = new String(name, 0, Math.min(name.length, SHOWN_BYTES_MAX), StandardCharsets.ISO_8859_1).replaceAll("[^ -~]", "?");
        return name;
    }

    /** What the operator has to know; null if no key has got a new name. */
    public @Nullable String warning() {
        return renamed == 0 ? null : "The RDB has keys twice, because an earlier release has stored them in the wrong slot. "
                + "The surplus keys now have names such as '" + example + "'. Check and delete the keys that match " + PREFIX + "*";
    }
}
