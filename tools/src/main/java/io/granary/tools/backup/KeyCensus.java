package io.granary.tools.backup;

import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;

/** Adds up the memory that the chosen keys of an RDB will take at the owners of their slots. */
final class KeyCensus implements RdbVisitor {

    /** About what a server needs for a key beside its name and its value. */
    private static final int KEY_BYTES = 24;

    private final NodeReport[] owners;
    private final KeyChoice choice;
    private final Demand demand;
    private final long nowMs = System.currentTimeMillis();

    /** @param owners the owner of each slot */
    KeyCensus(NodeReport[] owners, KeyChoice choice, Demand demand) {
        this.owners = owners;
        this.choice = choice;
        this.demand = demand;
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        byte[] former = entry.key().toArray();
        if (choice.contains(entry.database(), former) && (entry.expiryMs() == RdbEntry.NONE || entry.expiryMs() > nowMs)) {
            byte[] key = choice.renamed(former);
            int database = choice.database(entry.database());
            demand.add(owners[KeyChoice.slot(database, key)].address(), KeyChoice.forClients(database), key, bytes(key, entry));
        }
    }

    /** About how much memory a key takes. */
    static long bytes(byte[] key, RdbEntry entry) throws IOException {
        entry.value().gather();
        return KEY_BYTES + key.length + entry.value().bytes().length();
    }
}
