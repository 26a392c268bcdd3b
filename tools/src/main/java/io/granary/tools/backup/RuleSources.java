package io.granary.tools.backup;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.SeriesLinks;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The series with compaction rules that a restoration has sent, until their rules have been read back. For one thread. */
final class RuleSources {

    private static final int UNVERIFIED_MAX = 1000;

    /** @param inFile the number of the database in the file */
    private record Place(Address owner, TargetDatabase database, int inFile) {}

    private record Source(Place place, LoadedKey key, long expiryMs, List<String> destinations) {}

    private final TargetNodes nodes;
    private final MissingRules missing;
    private final Map<LoadedKey, Source> sent = new HashMap<>();
    private final List<Source> arrived = new ArrayList<>();

    /** @param missing gets the rules that the cluster does not show */
    RuleSources(TargetNodes nodes, MissingRules missing) {
        this.nodes = nodes;
        this.missing = missing;
    }

    /** Precedes the loading of the key. */
    void expect(TargetDatabase database, LoadedKey key, RdbEntry entry, List<Rule> rules) {
        Place place = new Place(nodes.owner(database, key.name()).address(), database, entry.database());
        sent.put(key, new Source(place, key, entry.expiryMs(), rules.stream().map(Rule::destination).toList()));
    }

    /** Ignores the keys that are not expected. */
    void arrived(LoadedKey key) {
        Source source = sent.isEmpty() ? null : sent.get(key);
        if (source != null) {
            arrived.add(source);
        }
    }

    boolean isFull() {
        return sent.size() >= UNVERIFIED_MAX;
    }

    /** Reads the rules back. A node shows only those whose keys refer to each other. No key may be under way. */
    void verify() throws IOException {
        for (List<Source> sources : arrived.stream().collect(Collectors.groupingBy(Source::place)).values()) {
            verify(sources.getFirst().place, sources);
        }
        arrived.clear();
        sent.clear();
    }

    private void verify(Place place, List<Source> sources) throws IOException {
        Map<String, Links> shown;
        try {
            shown = SeriesLinks.read(nodes.connection(place.database, sources.getFirst().key.name())::callAll,
                    sources.stream().map(source -> source.key.text()).toList());
        } catch (ErrorReply refused) {
            throw TargetNodes.failure(place.owner, refused);
        }
        for (Source source : sources) {
            boolean expired = source.expiryMs != RdbEntry.NONE && source.expiryMs <= System.currentTimeMillis();
            for (String destination : source.destinations) {
                if (!expired && shown.getOrDefault(source.key.text(), Links.NONE).ruleFor(destination) == null) {
                    missing.add(place.inFile, source.key.text(), destination);
                }
            }
        }
    }
}
