package io.granary.slots.keyspace;

import io.granary.slots.roster.PackedNames;

/** A client that waits until a key has data for it: BLPOP and similar commands. The results of its methods never change. */
public interface KeyWaiter {

    /** The keys that the client waits for. They belong to one store. */
    PackedNames keys();

    Demand demand();
}
