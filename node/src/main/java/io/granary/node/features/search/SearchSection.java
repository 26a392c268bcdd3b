package io.granary.node.features.search;

import io.granary.modules.search.index.Indexes;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.shared.SharedIndexes;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;

/** {@code INFO search}. It visits all slots, so only its name shows it. */
record SearchSection(Keyspace keyspace, SharedIndexes ofCluster) implements InfoSection {

    @Override
    public String heading() {
        return "Search";
    }

    @Override
    public boolean shownByDefault() {
        return false;
    }

    @Override
    public boolean shownWithAll() {
        return false;
    }

    @Override
    public void write(InfoWriter out) {
        long count = ofCluster.present().indexes().size();
        for (int slot = 0; slot < keyspace.slots(); slot++) {
            SlotStore store = keyspace.storeIfPresent(0, slot);
            count += store != null && store.follower() instanceof Indexes indexes ? indexes.count() : 0;
        }
        out.field("search_number_of_indexes", count);
    }
}
