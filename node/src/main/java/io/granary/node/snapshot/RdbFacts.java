package io.granary.node.snapshot;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.slots.SlotSet;
import io.granary.slots.packed.NativeBytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The auxiliary fields of an RDB that a node uses. Invalid values are treated as missing. */
final class RdbFacts {

    private static final int SHOWN_CHARS_MAX = 64;
    private static final String REPLICATION_ID = "[0-9a-f]{40}";
    private static final String ANCESTOR = REPLICATION_ID + "=\\d{1,18}";
    private static final int ANCESTORS_CHARS_MAX = 2000;
    private static final long NONE = -1;
    private static final int IMPORTS_MAX = 256;
    /** Enough for every second slot. */
    private static final int SLOTS_CHARS_MAX = 100_000;

    private final List<String> imports = new ArrayList<>();
    private SlotSet ownedSlots = SlotSet.EMPTY;
    private String producer = "";
    private @Nullable String replicationId;
    private String ancestors = "";
    private long offset = NONE;
    private long committedOffset;
    private long streamDatabase = NONE;
    private long sourceVersion;
    private long createdSeconds = NONE;
    private long usedMemory = NONE;
    private long storedMemory = NONE;

    void add(String name, NativeBytes value) {
        String text = value.text(SHOWN_CHARS_MAX);
        switch (name) {
            case "redis-ver", "valkey-ver" -> producer = text.replaceAll("[^ -~]", "?");
            case "ctime" -> createdSeconds = number(text);
            case "used-mem" -> usedMemory = number(text);
            case RdbOrigin.STORED_MEMORY -> storedMemory = number(text);
            case "repl-id" -> replicationId = text.matches(REPLICATION_ID) ? text : null;
            case "repl-offset" -> offset = number(text);
            case "repl-stream-db" -> streamDatabase = number(text);
            case RdbOrigin.SOURCE_VERSION -> sourceVersion = Math.max(0, number(text));
            case RdbOrigin.IMPORT -> {
                if (imports.size() < IMPORTS_MAX && value.length() <= SLOTS_CHARS_MAX) {
                    imports.add(value.text(SLOTS_CHARS_MAX));
                }
            }
            case RdbOrigin.ANCESTORS -> ancestors = ancestors(value);
            case RdbOrigin.COMMITTED_OFFSET -> committedOffset = Math.max(0, number(text));
            case RdbOrigin.OWNED_SLOTS -> ownedSlots = slots(value);
            default -> {
                // the field is of no use here
            }
        }
    }

    private static String ancestors(NativeBytes value) {
        String text = value.text(ANCESTORS_CHARS_MAX);
        return value.length() <= ANCESTORS_CHARS_MAX && text.matches(ANCESTOR + "(," + ANCESTOR + ")*") ? text : "";
    }

    private static SlotSet slots(NativeBytes value) {
        try {
            return value.length() <= SLOTS_CHARS_MAX ? SlotSet.parse(value.text(SLOTS_CHARS_MAX)) : SlotSet.EMPTY;
        } catch (IllegalArgumentException _) {
            return SlotSet.EMPTY;
        }
    }

    private static long number(String text) {
        try {
            return text.matches("[0-9]+") ? Long.parseLong(text) : NONE;
        } catch (NumberFormatException _) {
            return NONE;
        }
    }

    /** The highest version of a change for a source; 0 if there is none. */
    long sourceVersion() {
        return sourceVersion;
    }

    /** The Unix time of the snapshot; negative if the writer does not tell it. */
    long createdSeconds() {
        return createdSeconds;
    }

    /** The bytes that the writer has used; negative if it does not tell them. */
    long usedMemory() {
        return isCompressed() ? storedMemory : usedMemory;
    }

    /** As {@link #usedMemory}, if the writer had not compressed its values. */
    long plainMemory() {
        return usedMemory;
    }

    /** Whether the writer had compressed slots. */
    boolean isCompressed() {
        return storedMemory != NONE;
    }

    /** See {@link OpenImports}. */
    List<String> imports() {
        return imports;
    }

    SlotSet ownedSlots() {
        return ownedSlots;
    }

    /** The version of the server that wrote it, or empty. */
    String producer() {
        return producer;
    }

    void forgetReplication() {
        replicationId = null;
    }

    /** The replication ID and offset; null if a part of them is missing. */
    @Nullable ReplicationPoint replication() {
        String id = replicationId;
        return id != null && offset != NONE && streamDatabase >= 0 && streamDatabase <= Integer.MAX_VALUE
                ? new ReplicationPoint(id, offset, (int) streamDatabase, ancestors, committedOffset) : null;
    }
}
