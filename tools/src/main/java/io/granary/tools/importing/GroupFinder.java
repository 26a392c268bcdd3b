package io.granary.tools.importing;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.CrossSlotRules;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.loader.AttributeReader;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.SeriesLinks;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Finds out which keys of a server have to move together, and reads all that their payloads lack. For one thread. */
final class GroupFinder {

    private final Source source;
    private final AttributeReader attributes;
    private final boolean readsRules;
    private final boolean sharded;

    /**
     * The result for some keys.
     *
     * @param crossing those of them that have a rule with a key of another slot. The groups lack these rules
     */
    record Groups(List<KeyGroup> groups, Set<String> crossing) {}

    /**
     * Creates a finder for any database.
     *
     * @param readsRules false if the server has no time series, or the operator does without their rules
     * @param sharded whether the target spreads its keys over slots
     */
    GroupFinder(Source source, AttributeReader attributes, boolean readsRules, boolean sharded) {
        this.source = source;
        this.attributes = attributes;
        this.readsRules = readsRules;
        this.sharded = sharded;
    }

    /**
     * Watches some keys and the destinations of their rules. The result omits each destination whose source is not among the keys, because
     * it moves when the scan finds that source.
     *
     * @param clockMs as for {@link Source#watch}
     */
    Groups watch(List<String> names, LongSupplier clockMs) throws IOException {
        // Redis counts TS.INFO as a change of the series, so no key may get this command once it is watched
        List<String> series = readsRules ? series(names) : List.of();
        Map<String, Links> links = SeriesLinks.read(source::callAndWatch, series);
        Set<String> watched = Set.copyOf(series);
        List<String> feeders = links.values().stream().flatMap(each -> Stream.ofNullable(each.source()))
                .filter(name -> !watched.contains(name)).distinct().toList();
        Map<String, Links> sources = new HashMap<>(links);
        sources.putAll(SeriesLinks.read(source.connection()::callAll, feeders));
        List<LoadedKey> keys = source.watch(names, clockMs);
        if (readsRules && !watched.containsAll(series(names))) {
            throw new IOException("a client has created a time series at the source during its move. Stop the clients, and repeat this");
        }
        List<String> further = links.values().stream().flatMap(each -> rulesWithinSlot(each).stream()).map(Rule::destination).toList();
        Iterator<LoadedKey> destinations = source.watch(further, clockMs).iterator();

        Groups found = new Groups(new ArrayList<>(), new HashSet<>());
        for (LoadedKey key : keys) {
            Links own = links.getOrDefault(key.text(), Links.NONE);
            List<Rule> rules = rulesWithinSlot(own);
            String feeder = own.source();
            boolean isDestination = feeder != null && sources.getOrDefault(feeder, Links.NONE).ruleFor(own.key()) != null;
            boolean fedFromAnotherSlot = isDestination && crosses(Objects.requireNonNull(feeder), own.key());
            List<LoadedKey> members = new ArrayList<>(List.of(key));
            rules.forEach(_ -> members.add(destinations.next()));
            if (fedFromAnotherSlot || rules.size() < own.rules().size()) {
                found.crossing.add(own.key());
            }
            if (!isDestination || fedFromAnotherSlot || !rules.isEmpty()) {
                found.groups.add(new KeyGroup(members, rules));
            }
        }
        attributes.read(source.connection()::callAll, found.groups.stream().flatMap(group -> group.keys().stream()).toList());
        return found;
    }

    private List<String> series(List<String> keys) throws IOException {
        List<Frame> types = source.connection().callAll(keys.stream().map(key -> new Object[] {"TYPE", Latin1.bytes(key)}).toList());
        List<String> series = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            if (ErrorReply.check(types.get(i)).text().equals(ValueType.TIME_SERIES.text())) {
                series.add(keys.get(i));
            }
        }
        return series;
    }

    private List<Rule> rulesWithinSlot(Links links) {
        return links.rules().stream().filter(rule -> !crosses(links.key(), rule.destination())).toList();
    }

    private boolean crosses(String one, String other) {
        return sharded && CrossSlotRules.crosses(one, other);
    }
}
