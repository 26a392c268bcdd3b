package io.granary.tools.backup;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.loader.Refusals;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether one of the compaction rules that a cluster lacks is active in an RDB. A source may still refer to a destination that
 * was deleted or has expired, and such a rule is no loss. The class reads the file only if it was given a rule. For one thread.
 */
final class MissingRules implements RdbVisitor {

    private static final int UNCONFIRMED_MAX = 10_000;

    /** Reads the whole file. */
    @FunctionalInterface
    interface Pass {
        void run(RdbVisitor visitor) throws IOException;
    }

    private record Pair(int database, String source, String destination) {}

    private final Pass file;
    private final Set<Pair> unconfirmed = new HashSet<>();
    private @Nullable String example;

    MissingRules(Pass file) {
        this.file = file;
    }

    /** The links of a key; none unless it is a series. */
    static Links linksOf(RdbEntry entry) {
        return entry.value().type() == ValueType.TIME_SERIES ? SeriesEditor.of(entry.value().bytes()).links() : Links.NONE;
    }

    /** @param database its number in the file */
    void add(int database, String source, String destination) throws IOException {
        if (example == null && unconfirmed.add(new Pair(database, source, destination)) && unconfirmed.size() == UNCONFIRMED_MAX) {
            confirm();
        }
    }

    /** An active rule as {@code source -> destination}; null if none of the added ones is active. */
    @Nullable String example() throws IOException {
        confirm();
        return example;
    }

    private void confirm() throws IOException {
        if (!unconfirmed.isEmpty()) {
            file.run(this);
            unconfirmed.clear();
        }
    }

    @Override
    public void value(RdbEntry entry) {
        Links links = linksOf(entry);
        String source = links.source();
        if (example == null && source != null && unconfirmed.contains(new Pair(entry.database(), source, links.key()))
                && (entry.expiryMs() == RdbEntry.NONE || entry.expiryMs() > System.currentTimeMillis())) {
            example = Refusals.shown(Latin1.bytes(source)) + " -> " + Refusals.shown(Latin1.bytes(links.key()));
        }
    }

    /** {@link KeySender} names the key. */
    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        return true;
    }
}
