package io.granary.tools.backup;

import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.NodeReport;
import java.io.IOException;

/** Adds up the memory that the chosen keys of RDBs will take at the owners of their slots. */
final class KeyCensus implements RdbVisitor {

    /** A server may pack a collection more tightly than a file does. */
    private static final double CERTAIN_OF_COLLECTION = 0.8;

    /** About what a server needs for a key beside its name and its value. */
    private static final int KEY_BYTES = 24;

    private final NodeReport[] owners;
    private final Demand demand;
    private final long nowMs = System.currentTimeMillis();
    private KeyChoice choice = KeyChoice.ALL;
    private long allBytes;
    private double leastBytes;

    /** @param owners the owner of each slot */
    KeyCensus(NodeReport[] owners, Demand demand) {
        this.owners = owners;
        this.demand = demand;
    }

    /** Adds the chosen keys of a file. */
    void add(RdbReader file, KeyChoice chosen) throws IOException {
        choice = chosen;
        file.read(this);
    }

    /** The share of the demand that the keys take at least. */
    double certainShare() {
        return leastBytes == 0 ? 1 : leastBytes / allBytes;
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        byte[] former = entry.key().toArray();
        if (choice.contains(entry.database(), former) && (entry.expiryMs() == RdbEntry.NONE || entry.expiryMs() > nowMs)) {
            byte[] key = choice.renamed(former);
            int database = choice.database(entry.database());
            long bytes = bytes(key, entry);
            demand.add(owners[KeyChoice.slot(database, key)].address(), KeyChoice.forClients(database), key, bytes);
            allBytes += bytes;
            leastBytes += (bytes - KEY_BYTES) * (entry.value().type() == ValueType.STRING ? 1 : CERTAIN_OF_COLLECTION);
        }
    }

    /** About how much memory a key takes. */
    static long bytes(byte[] key, RdbEntry entry) throws IOException {
        entry.value().gather();
        return KEY_BYTES + key.length + entry.value().bytes().length();
    }

    /** {@link KeySender} names the key. */
    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        return true;
    }
}
