package io.granary.node.features.search;

import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.index.LinkWriter;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.packed.NativeBytes;
import org.jspecify.annotations.Nullable;

/** The links of all databases whose keys lie in one slot. */
final class StandaloneLinks implements LinkFile.Source {

    private final Keyspace keyspace;
    private int database;
    private @Nullable LinkWriter writer;

    StandaloneLinks(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** The name of a database's part in the file. */
    static String scope(int database) {
        return Integer.toString(database);
    }

    @Override
    public boolean write(NativeBytes into) {
        if (database >= keyspace.databases()) {
            return false;
        }
        if (keyspace.numbers().areDistributed(database) || !writeStep(keyspace.numbers().homeSlot(database), into)) {
            database++;
            writer = null;
        }
        return true;
    }

    /** Returns whether the database has more links. */
    private boolean writeStep(int slot, NativeBytes into) {
        SlotStore present = keyspace.storeIfPresent(database, slot);
        if (present == null || present.follower() == null) {
            return false;
        }
        StripeLock lock = keyspace.lock(slot);
        lock.lock();
        try {
            if (!(keyspace.store(database, slot).follower() instanceof Indexes indexes)) {
                return false;
            }
            LinkWriter links = writer == null ? new LinkWriter(indexes, scope(database)) : writer;
            writer = links;
            return links.step(indexes, into);
        } finally {
            lock.unlock();
        }
    }
}
