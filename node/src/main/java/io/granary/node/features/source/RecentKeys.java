package io.granary.node.features.source;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Remembers for a short time that a source has no row for a key. If there are too many keys, the oldest are forgotten. */
final class RecentKeys {

    private static final int KEYS_MAX = 10_000;

    private final long rememberedMs;
    private final SequencedMap<ByteBuffer, Long> untilMs = new LinkedHashMap<>();

    RecentKeys(long rememberedMs) {
        this.rememberedMs = rememberedMs;
    }

    synchronized void add(ByteBuffer key, long nowMs) {
        untilMs.remove(key);
        untilMs.put(key, nowMs + rememberedMs);
        while (untilMs.size() > KEYS_MAX || (!untilMs.isEmpty() && untilMs.firstEntry().getValue() <= nowMs)) {
            untilMs.pollFirstEntry();
        }
    }

    synchronized boolean contains(ByteBuffer key, long nowMs) {
        Long until = untilMs.get(key);
        return until != null && until > nowMs;
    }

    synchronized void remove(ByteBuffer key) {
        untilMs.remove(key);
    }

    synchronized void clear() {
        untilMs.clear();
    }
}
