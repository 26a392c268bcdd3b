package io.granary.node.shared;

import io.granary.node.shared.SharedState.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The definitions of the search indexes that cover the whole cluster. All nodes have them, whatever {@code cluster-shared} says: each node
 * indexes the keys of its own slots.
 */
public final class SharedIndexes {

    private static final long POLL_MS = 2;
    /** How long a change waits for nodes that do not answer. */
    private static final long TIMEOUT_MS = 2000;
    /** How often a change is made again. */
    private static final int TRIES = 10;

    private final Sharing sharing;
    private final BooleanSupplier differs;
    private volatile Definitions present = new Definitions(Map.of(), Map.of(), Map.of(), Map.of());
    private volatile Consumer<Definitions> listener = _ -> { };
    private String applied = "";

    /**
     * @param indexes by name: the arguments of FT.CREATE behind the name
     * @param aliases the names of indexes
     * @param synonyms by index: the name of a group and a word, then the next group and word, and so on
     * @param dictionaries the words of the dictionaries for FT.SPELLCHECK
     */
    public record Definitions(
            Map<String, List<String>> indexes, Map<String, String> aliases, Map<String, List<String>> synonyms,
            Map<String, List<String>> dictionaries) {

        /** As equals, for which the JVM would generate code at each start. */
        private boolean isSame(Definitions other) {
            return indexes.equals(other.indexes) && aliases.equals(other.aliases) && synonyms.equals(other.synonyms)
                    && dictionaries.equals(other.dictionaries);
        }
    }

    /** @param differs whether a node that can be reached has another document, or has not told yet which one it has */
    SharedIndexes(Sharing sharing, BooleanSupplier differs) {
        this.sharing = sharing;
        this.differs = differs;
    }

    /** The definitions that this node has applied. */
    public Definitions present() {
        return present;
    }

    /** Sets what is told of the definitions now and after each change. */
    public synchronized void onChange(Consumer<Definitions> told) {
        listener = told;
        told.accept(present);
    }

    /** Tells the listener of the definitions in the document, if they have changed. */
    synchronized void apply() {
        SharedDocument document = sharing.document();
        if (document.version().equals(applied)) {
            return;
        }
        Map<String, List<String>> indexes = document.contents(SharedKind.INDEX);
        Map<String, String> aliases = new TreeMap<>();
        document.contents(SharedKind.ALIAS).forEach((alias, index) -> {
            if (indexes.containsKey(index.getFirst())) {
                aliases.put(alias, index.getFirst());
            }
        });
        Definitions latest = new Definitions(
                indexes, aliases, document.contents(SharedKind.SYNONYMS), document.contents(SharedKind.DICTIONARY));
        applied = document.version();
        if (!latest.isSame(present)) {
            present = latest;
            listener.accept(latest);
        }
    }

    /**
     * Stores an index, or removes it with its aliases and synonyms. Waits for the other nodes. Not for an event loop.
     *
     * @param arguments null to remove it
     */
    public void put(String index, @Nullable List<String> arguments) throws InterruptedException {
        if (arguments == null) {
            List<Change> aliases = new ArrayList<>();
            present.aliases().forEach((alias, of) -> {
                if (of.equals(index)) {
                    aliases.add(new Change(alias, List.of()));
                }
            });
            sharing.record(SharedKind.ALIAS, aliases);
            sharing.change(SharedKind.SYNONYMS, index, _ -> List.of());
        }
        sharing.record(SharedKind.INDEX, List.of(new Change(index, arguments == null ? List.of() : arguments)));
        apply();
        awaitOthers();
    }

    /**
     * Stores an alias, or removes it. Waits for the other nodes. Not for an event loop.
     *
     * @param index null to remove the alias
     */
    public void putAlias(String alias, @Nullable String index) throws InterruptedException {
        sharing.record(SharedKind.ALIAS, List.of(new Change(alias, index == null ? List.of() : List.of(index))));
        apply();
        awaitOthers();
    }

    /** As {@link #changeSynonyms} for the arguments of FT.CREATE. They are empty if the index was removed meanwhile. */
    public void changeIndex(String index, UnaryOperator<List<String>> change) throws InterruptedException {
        change(SharedKind.INDEX, index, change);
    }

    /**
     * Changes the synonyms of an index, and waits for the other nodes. Not for an event loop.
     *
     * @param change has no effect on a list that it has changed already
     */
    public void changeSynonyms(String index, UnaryOperator<List<String>> change) throws InterruptedException {
        change(SharedKind.SYNONYMS, index, change);
    }

    /** As {@link #changeSynonyms} for the words of a dictionary. Without words, there is no dictionary. */
    public void changeDictionary(String name, UnaryOperator<List<String>> change) throws InterruptedException {
        change(SharedKind.DICTIONARY, name, change);
    }

    /**
     * If two nodes change a list at the same time, the later change wins. The other node sees this when both have met, and repeats its own.
     */
    private void change(SharedKind kind, String name, UnaryOperator<List<String>> change) throws InterruptedException {
        for (int i = 0; i < TRIES && sharing.change(kind, name, change); i++) {
            apply();
            awaitOthers();
        }
    }

    /** Waits until the nodes that can be reached have the definitions of this one, but not for ever. */
    private void awaitOthers() throws InterruptedException {
        for (long left = TIMEOUT_MS; left > 0 && differs.getAsBoolean(); left -= POLL_MS) {
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
    }
}
