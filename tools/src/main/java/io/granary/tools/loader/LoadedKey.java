package io.granary.tools.loader;

import io.granary.persistence.rdb.RdbEntry;
import io.granary.slots.keyspace.CollectionLimit;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A key on its way into a cluster, without its value. */
public final class LoadedKey {

    /** Stands for an expiry, an idle time or a frequency that the key does not have. */
    public static final int NONE = RdbEntry.NONE;

    private final byte[] name;
    private long expiryMs = NONE;
    private long idleSeconds = NONE;
    private int frequency = NONE;
    private boolean replaces;
    private boolean blessed;
    private @Nullable CollectionLimit limit;
    private long memoryBytes;

    public LoadedKey(byte[] name) {
        this.name = name;
    }

    /** A key of an RDB, possibly under another name. */
    public LoadedKey(byte[] name, RdbEntry entry) {
        this(name);
        expiryMs = entry.expiryMs();
        idleSeconds = entry.idleSeconds();
        frequency = entry.frequency();
        blessed = entry.isBlessed();
    }

    public byte[] name() {
        return name;
    }

    /** The name with one character for each byte. */
    public String text() {
        return new String(name, StandardCharsets.ISO_8859_1);
    }

    /** Unix time, or {@link #NONE}. */
    long expiryMs() {
        return expiryMs;
    }

    public void expireAt(long unixMs) {
        // a time of 0 would stand for no expiry
        expiryMs = Math.max(1, unixMs);
    }

    /** Whether the key overwrites one with its name. */
    boolean replaces() {
        return replaces;
    }

    public void replaces(boolean overwrites) {
        replaces = overwrites;
    }

    void bless() {
        blessed = true;
    }

    public void limit(CollectionLimit cap) {
        limit = cap;
    }

    /** About how much memory the key takes; 0 if only the length of its payload is known. */
    long memoryBytes() {
        return memoryBytes;
    }

    public void memoryBytes(long bytes) {
        memoryBytes = bytes;
    }

    Object[] restore(MemorySegment payload) {
        List<Object> words = new ArrayList<>(List.of("RESTORE", name, expiryMs == NONE ? 0 : expiryMs, payload));
        if (expiryMs != NONE) {
            words.add("ABSTTL");
        }
        if (replaces) {
            words.add("REPLACE");
        }
        if (idleSeconds != NONE) {
            words.addAll(List.of("IDLETIME", idleSeconds));
        } else if (frequency != NONE) {
            words.addAll(List.of("FREQ", frequency));
        }
        return words.toArray();
    }

    /** The commands that give the key its attributes. */
    Map<SideState, Object[]> attributes() {
        if (!blessed && limit == null) {
            return Map.of();
        }
        Map<SideState, Object[]> commands = new EnumMap<>(SideState.class);
        if (blessed) {
            commands.put(SideState.BLESS, new Object[] {"BLESS", "SET", name, "NO-EVICT"});
        }
        if (limit != null) {
            commands.put(SideState.LIMIT, new Object[] {"LIMIT", name, limit.word(), limit.most()});
        }
        return Collections.unmodifiableMap(commands);
    }
}
