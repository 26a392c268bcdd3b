package io.granary.node.features.following;

import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.ReservedKeys;
import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;

/** The names of the keys in which the nodes store their progress in following a server. */
public final class ReservedNames {

    private ReservedNames() {}

    /** Initialized when the cluster first follows a server. */
    private static final class Tags {
        private static final SlotTags ALL = new SlotTags();
        /** Each step needs its name twice. */
        private static final byte[][] MARKERS = IntStream.range(0, Slot.COUNT).mapToObj(slot -> name("", slot)).toArray(byte[][]::new);
    }

    /** The {@link Marker} of a slot. The caller must not change the array. */
    public static byte[] marker(int slot) {
        return Tags.MARKERS[slot];
    }

    /** The state of the link whose runner is the owner of a slot. */
    public static byte[] link(int slot) {
        return name("link", slot);
    }

    private static byte[] name(String kind, int slot) {
        return (ReservedKeys.FOLLOWING + kind + '{' + Tags.ALL.of(slot) + '}').getBytes(StandardCharsets.US_ASCII);
    }
}
