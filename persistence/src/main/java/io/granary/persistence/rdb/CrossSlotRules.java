package io.granary.persistence.rdb;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.Words;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the compaction rules that a cluster cannot keep, because their keys have different slots. A rule counts only if its source and its
 * destination refer to each other: a file may still have the reference to a deleted key. Not thread-safe.
 */
public final class CrossSlotRules {

    /** The name with which an operator gives up such rules. */
    public static final String LEAVE_OUT = "rules";

    /** With more rules whose other key is unknown, all further ones count as active. */
    private static final int UNMATCHED_MAX = 10_000;
    private static final int SHOWN_MAX = 3;
    private static final int SHOWN_CHARS_MAX = 128;

    /** The hashes tell apart the names that are shown alike. */
    private record Pair(int database, String shown, int sourceHash, int destinationHash) {}

    private final Set<Pair> ofSources = new HashSet<>();
    private final Set<Pair> ofDestinations = new HashSet<>();
    private final List<String> examples = new ArrayList<>();
    private long count;

    public static boolean crosses(String source, String destination) {
        return Slot.of(source.getBytes(StandardCharsets.ISO_8859_1)) != Slot.of(destination.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Adds a key of an RDB, which may have any type. */
    public void add(RdbEntry entry) {
        if (entry.value().type() == ValueType.TIME_SERIES) {
            NativeBytes bytes = entry.value().bytes();
            add(entry.database(), new Series(new Words(bytes.segment(), 0, bytes.length())).links());
        }
    }

    public void add(int database, Links links) {
        String source = links.source();
        if (source != null) {
            add(database, source, links.key(), false);
        }
        links.rules().forEach(rule -> add(database, links.key(), rule.destination(), true));
    }

    private void add(int database, String source, String destination, boolean atSource) {
        if (!crosses(source, destination)) {
            return;
        }
        Pair pair = new Pair(database, shown(source) + " -> " + shown(destination), source.hashCode(), destination.hashCode());
        Set<Pair> own = atSource ? ofSources : ofDestinations;
        if ((atSource ? ofDestinations : ofSources).remove(pair) || (atSource && own.size() == UNMATCHED_MAX)) {
            if (count++ < SHOWN_MAX) {
                examples.add(pair.shown);
            }
        } else if (own.size() < UNMATCHED_MAX) {
            own.add(pair);
        }
    }

    private static String shown(String key) {
        return key.substring(0, Math.min(key.length(), SHOWN_CHARS_MAX)).replaceAll("[^ -~]", "?");
    }

    /** The rules and the remedy, for the operator; null if there are none. */
    public @Nullable String finding() {
        return count == 0 ? null : "compaction rules whose keys would be in different slots: " + count + ", such as "
                + String.join(", ", examples)
                + ". RENAME their keys so that they share a hash tag, or add --standalone-server 1, which keeps all keys in one slot";
    }
}
