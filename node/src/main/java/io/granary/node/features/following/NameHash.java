package io.granary.node.features.following;

import io.granary.slots.keyspace.KeyHash;
import java.lang.foreign.MemorySegment;
import java.util.UUID;

/**
 * The hash function of {@link KeptNames}. The runner chooses a new secret for each copy, so no client can construct a collision. A runner
 * and an owner may run different releases, so the function never changes.
 */
public final class NameHash {
    private static final long PER_DATABASE = 0x9E3779B97F4A7C15L;

    private final UUID secret;
    private final KeyHash names;

    /** A function with a random secret. */
    public NameHash() {
        this(UUID.randomUUID());
    }

    NameHash(UUID secret) {
        this.secret = secret;
        names = new KeyHash(secret.getMostSignificantBits(), secret.getLeastSignificantBits());
    }

    public UUID secret() {
        return secret;
    }

    /**
     * The hash of a key, which is never 0.
     *
     * @param database as the steps of the copy select it
     */
    public long of(int database, MemorySegment key, long offset, long length) {
        long hash = names.of(key, offset, Math.toIntExact(length)) + database * PER_DATABASE;
        return hash == 0 ? 1 : hash;
    }
}
