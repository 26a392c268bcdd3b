package io.granary.node.features.source;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The clients that wait until a source has their changes. */
final class Confirmations {

    private final Map<ByteBuffer, List<Awaited>> unconfirmed = new ConcurrentHashMap<>();

    /** A change of a key for whose confirmation a client waits. */
    private record Awaited(long version, Unconfirmed reply) {}

    /** Notes a client that waits until the source has a change. The lock of the key's slot is held. */
    void await(byte[] key, long version, Unconfirmed reply) {
        reply.add();
        unconfirmed.compute(ByteBuffer.wrap(key), (_, before) -> {
            List<Awaited> all = before == null ? new ArrayList<>() : new ArrayList<>(before);
            all.removeIf(change -> change.reply().isOver());
            all.add(new Awaited(version, reply));
            return all;
        });
    }

    /** Whether a client waits to hear of a change. */
    boolean isAwaited(ByteBuffer key, long version) {
        return unconfirmed.getOrDefault(key, List.of()).stream()
                .anyMatch(change -> change.version() <= version && !change.reply().isOver());
    }

    /** Answers the clients that wait for a change or for an earlier one of the same key. */
    void end(ByteBuffer key, long version, @Nullable String refusal) {
        unconfirmed.computeIfPresent(key, (_, all) -> {
            List<Awaited> left = new ArrayList<>(all);
            for (Awaited change : all) {
                if (change.version() <= version) {
                    change.reply().end(refusal);
                    left.remove(change);
                }
            }
            return left.isEmpty() ? null : left;
        });
    }
}
