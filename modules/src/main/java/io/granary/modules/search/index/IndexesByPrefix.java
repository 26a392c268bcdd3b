package io.granary.modules.search.index;

import io.granary.slots.command.LiteralIndex;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the indexes that may cover a key, so that a write does not pay for the indexes of other tenants. */
final class IndexesByPrefix {

    /** To try so many indexes costs less than a look-up. */
    private static final int FEW = 8;

    /** It has the name of the index, because a sweep or a replacement puts another object in its place. */
    private record Prefix(String index, String text) {}

    /** The same map as that of {@link Indexes}. */
    private final Map<String, Index> indexes;
    private @Nullable LiteralIndex<Prefix> prefixes;

    IndexesByPrefix(Map<String, Index> indexes) {
        this.indexes = indexes;
    }

    /** There are other indexes than before. */
    void indexesHaveChanged() {
        prefixes = null;
    }

    /** As the other method, for the name of a document. */
    Collection<Index> candidates(String key) {
        return indexes.size() <= FEW ? indexes.values() : of(prefixes().candidates(key.getBytes(StandardCharsets.ISO_8859_1)));
    }

    /** The indexes that may cover a key, in the order of their names. The caller has to ask each of them. */
    Collection<Index> candidates(MemorySegment key, long offset, int length) {
        return indexes.size() <= FEW ? indexes.values() : of(prefixes().candidates(key, offset, length));
    }

    private List<Index> of(List<Prefix> found) {
        return found.stream().map(Prefix::index).distinct().sorted().map(indexes::get).filter(Objects::nonNull).toList();
    }

    private LiteralIndex<Prefix> prefixes() {
        if (prefixes == null) {
            prefixes = new LiteralIndex<>(indexes.entrySet().stream().flatMap(index -> index.getValue().definition().prefixes().stream()
                    .distinct().map(text -> new Prefix(index.getKey(), text))).toList(),
                    prefix -> List.of(prefix.text.getBytes(StandardCharsets.ISO_8859_1)));
        }
        return prefixes;
    }
}
