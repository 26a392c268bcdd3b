package io.granary.tools.backup;

import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.files.MemoryForecast;
import io.granary.tools.loader.TargetDatabase;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Adds up the memory that the chosen keys of RDBs will take at the owners of their slots. */
final class KeyCensus implements RdbVisitor {

    /** A server may pack a collection more tightly than a file does. */
    private static final double CERTAIN_OF_COLLECTION = 0.8;

    /** About what a server needs for a key beside its name and its value. */
    private static final int KEY_BYTES = 24;

    private final NodeReport[] owners;
    private final Demand demand;
    /** Null if no owner compresses. */
    private final @Nullable MemoryForecast forecast;
    private final long nowMs = System.currentTimeMillis();
    private KeyChoice choice = KeyChoice.ALL;
    private long allBytes;
    private double leastBytes;

    /** @param owners the owner of each slot */
    KeyCensus(NodeReport[] owners, Demand demand, boolean compressed) {
        forecast = compressed ? new MemoryForecast() : null;
        this.owners = owners;
        this.demand = demand;
    }

    /** Selects the keys that count in the next file. */
    void choose(KeyChoice chosen) {
        choice = chosen;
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
            long bytes = bytes(key, read(entry));
            demand.add(owners[KeyChoice.slot(database, key)].address(), TargetDatabase.inFile(database).index(), key, bytes);
            allBytes += bytes;
            leastBytes += (bytes - KEY_BYTES) * (entry.value().type() == ValueType.STRING ? 1 : CERTAIN_OF_COLLECTION);
        }
    }

    /** Returns the length of the value. */
    private long read(RdbEntry entry) throws IOException {
        long length = 0;
        do {
            if (forecast != null) {
                forecast.add(entry, length == 0);
            }
            length += entry.value().bytes().length();
        } while (entry.value().nextPart());
        return length;
    }

    /** As {@link #certainShare}, at owners that compress. */
    double compressedShare() {
        return forecast == null ? certainShare() : (double) forecast.leastCompressedBytes() / Math.max(1, allBytes);
    }

    /** About how much memory a key takes. */
    private static long bytes(byte[] key, long valueLength) {
        return KEY_BYTES + key.length + valueLength;
    }

    /** {@link KeySender} names the key. */
    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        return true;
    }
}
