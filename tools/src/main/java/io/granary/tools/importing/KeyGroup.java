package io.granary.tools.importing;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.node.config.Latin1;
import io.granary.tools.loader.LoadedKey;
import java.util.List;
import java.util.stream.Stream;

/**
 * Keys that move together: one key, or a time series with the destinations of its rules. A server that deletes one of these keys also
 * deletes their rule.
 *
 * @param keys the source comes first, and then the destinations in the order of the rules
 * @param rules without their open buckets
 */
record KeyGroup(List<LoadedKey> keys, List<Rule> rules) {

    /** A series with all its destinations, without their attributes. */
    static KeyGroup of(Links source) {
        return new KeyGroup(Stream.concat(Stream.of(source.key()), source.rules().stream().map(Rule::destination))
                .map(name -> new LoadedKey(Latin1.bytes(name))).toList(), source.rules());
    }

    List<String> names() {
        return keys.stream().map(LoadedKey::text).toList();
    }
}
