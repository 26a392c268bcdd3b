package io.granary.slots.keyspace;

import io.granary.slots.roster.PackedNames;

/** A client that waits until a key has data for it: BLPOP and similar commands. Its keys and its demand never change. */
public interface KeyWaiter {

    /** The keys that the client waits for. They belong to one store. */
    PackedNames keys();

    Demand demand();

    /** Whether a pass need not visit the client, which has disconnected and only awaits its removal. */
    default boolean isSkipped() {
        return false;
    }
}
