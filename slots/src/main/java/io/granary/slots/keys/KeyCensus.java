package io.granary.slots.keys;

import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import org.jspecify.annotations.Nullable;

/** A walk over a whole database that counts the keys that the caller may read, and chooses one of them. It runs in steps. */
final class KeyCensus implements Progress {

    /** The number of records that are visited before other clients are served. */
    private static final int STEP = 5000;

    private long cursor;
    private long count;
    private byte @Nullable [] chosen;

    private KeyCensus() {}

    /** Continues the earlier steps of the call, or begins a walk. As {@link SlotCall#pause}, it may not return. */
    static KeyCensus take(SlotCall call, @Nullable Progress earlier, boolean chooses) {
        KeyCensus census = earlier instanceof KeyCensus begun ? begun : new KeyCensus();
        KeyFilter filter = new KeyFilter(call, (store, record) -> {
            census.count++;
            // reservoir sampling: each key has the same probability
            if (chooses && call.random().nextLong(census.count) == 0) {
                census.choose(store, record);
            }
        });
        while (true) {
            census.cursor = call.keyspace().scan(call.database(), census.cursor, STEP, -1, filter);
            if (census.cursor == 0) {
                return census;
            }
            call.pause(census);
        }
    }

    private void choose(SlotStore store, long record) {
        HeapRoom.requireIfLong(store.keyLength(record));
        chosen = store.key(record);
    }

    long count() {
        return count;
    }

    /** Null if there is no key. */
    byte @Nullable [] chosen() {
        return chosen;
    }
}
