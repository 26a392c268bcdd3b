package io.granary.slots.keyspace;

import io.granary.slots.roster.PackedNames;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a blocked client waits for. At each key, the clients with equal demands stand in one line ({@link BlockingKeys}). */
public final class Demand {

    private final ValueType type;
    private final boolean endsWithoutValue;
    private final @Nullable Object terms;
    /** The keys that all clients with this demand wait for. Empty without terms. */
    private final PackedNames keys;
    /** Computed once, because a client may wait for thousands of keys. */
    private final int hash;

    /**
     * @param endsWithoutValue whether the wait also ends when a key is removed or gets another type
     * @param terms null for a client that takes elements of any value of the type. Otherwise, what decides beside the keys whether the
     *     client finds data, such as its consumer group
     * @param keys all keys of the client
     */
    public Demand(ValueType type, boolean endsWithoutValue, @Nullable Object terms, PackedNames keys) {
        this.type = type;
        this.endsWithoutValue = endsWithoutValue;
        this.terms = terms;
        this.keys = terms == null ? PackedNames.EMPTY : keys;
        hash = Objects.hash(type.code, terms, this.keys);
    }

    ValueType type() {
        return type;
    }

    boolean endsWithoutValue() {
        return endsWithoutValue;
    }

    /** Whether no client with this demand finds data if one of them has found none. */
    boolean hasTerms() {
        return terms != null;
    }

    @Override
    public boolean equals(Object other) {
        return this == other || (other instanceof Demand demand && hash == demand.hash && type == demand.type
                && endsWithoutValue == demand.endsWithoutValue && Objects.equals(terms, demand.terms) && keys.equals(demand.keys));
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
