package io.granary.tools.backup;

import io.granary.modules.search.index.Catalog;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.LimitField;
import io.granary.persistence.rdb.ModuleNote;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.tools.cluster.ShownName;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import io.granary.tools.loader.TargetDatabase;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/** Passes the side state of the chosen keys of an RDB to a {@link SideStateCheck}, and each key to further visitors. */
final class FileSideState implements RdbVisitor {

    private static final String INDEXES_OF_REDIS = "ft_index0";
    private static final String DICTIONARIES_OF_REDIS = "scdtype00";
    private static final byte[] CATALOG = Latin1.bytes(ReservedKeys.INDEXES);
    private static final String CREATE_FIRST = ". Create them with FT.CREATE first; they will index the keys as these arrive";

    private final KeyChoice choice;
    private final SideStateCheck check;
    private final MissingRules missing;
    private final List<RdbVisitor> others;

    /**
     * Creates a visitor for one file.
     *
     * @param missing gets the rules of chosen keys whose destinations are neither chosen nor in the cluster
     * @param others get the values after this visitor, which reads no parts of other keys than the catalog of indexes
     */
    FileSideState(KeyChoice choice, SideStateCheck check, MissingRules missing, List<RdbVisitor> others) {
        this.missing = missing;
        this.choice = choice;
        this.check = check;
        this.others = others;
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        boolean isSeries = entry.value().type() == ValueType.TIME_SERIES;
        if (isSeries || entry.isBlessed() || entry.key().length() == CATALOG.length) {
            inspect(entry, entry.key().toArray(), isSeries);
        }
        for (RdbVisitor other : others) {
            other.value(entry);
        }
    }

    private void inspect(RdbEntry entry, byte[] key, boolean isSeries) throws IOException {
        if (!choice.contains(entry.database(), key)) {
            return;
        }
        TargetDatabase database = TargetDatabase.inFile(choice.database(entry.database()));
        check.attributes(database, new LoadedKey(choice.renamed(key), entry));
        // a copy under a prefix has no rules, because they name the live keys
        if (isSeries && choice.prefix().isEmpty()) {
            inspectRules(entry.database(), database, MissingRules.linksOf(entry));
        }
        // a standalone server takes the catalog as it is, but the indexes of a cluster are no keys
        if (Arrays.equals(key, CATALOG) && entry.value().type() == ValueType.HASH && database.isSharded() && choice.includesSharedState()) {
            requireIndexes(entry.value());
        }
    }

    private void inspectRules(int inFile, TargetDatabase database, Links links) throws IOException {
        check.links(database, links);
        for (Rule rule : links.rules()) {
            check.verifiable(database, links.key());
            if (!choice.contains(inFile, Latin1.bytes(rule.destination()))
                    && !check.hasDestination(database, links.key(), rule.destination())) {
                missing.add(inFile, links.key(), rule.destination());
            }
        }
    }

    private void requireIndexes(RdbValue catalog) throws IOException {
        catalog.gather();
        List<String> names = new ArrayList<>();
        MemorySegment fields = catalog.bytes().segment();
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(fields, at); at = Listpack.next(fields, at)) {
            String field = element.read(fields, at).text();
            if (field.startsWith(Catalog.INDEX)) {
                names.add(field.substring(Catalog.INDEX.length()));
            }
        }
        names.removeAll(presentIndexes());
        if (!names.isEmpty()) {
            check.found(SideState.INDEXES, "the cluster lacks these search indexes of a server without cluster mode: "
                    + names.stream().map(ShownName::of).collect(Collectors.joining(", ")) + CREATE_FIRST);
        }
    }

    private List<String> presentIndexes() throws IOException {
        return Objects.requireNonNullElse(check.indexes(choice.standaloneServer()), List.of());
    }

    /** A file of Redis shows only the number of its indexes, and the name of the first one. */
    @Override
    public void moduleData(ModuleNote note) throws IOException {
        if (note.isEmpty() || !choice.includesSharedState()) {
            return;
        }
        if (note.type().equals(DICTIONARIES_OF_REDIS)) {
            check.found(SideState.INDEXES, "Granary cannot read " + note + " in a file of Redis. Add the words with FT.DICTADD");
            return;
        }
        if (!note.type().equals(INDEXES_OF_REDIS)) {
            check.warn("this is not restored: " + note);
            return;
        }
        List<String> present = presentIndexes();
        if (present.size() < note.count() || (note.first() != null && !present.contains(note.first()))) {
            check.found(SideState.INDEXES, "Granary cannot read the definitions of search indexes in a file of Redis, and this one has "
                    + note + CREATE_FIRST);
        }
    }

    /** The limit of a collection follows its key. */
    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        LimitField field = name.equals(LimitField.NAME) ? LimitField.of(value) : null;
        if (field == null) {
            return;
        }
        byte[] former = Arrays.copyOfRange(value.toArray(), (int) field.keyOffset(), (int) value.length());
        if (choice.contains(field.database(), former)) {
            LoadedKey key = new LoadedKey(choice.renamed(former));
            key.limit(field.limit());
            check.attributes(TargetDatabase.inFile(choice.database(field.database())), key);
        }
    }

    /** {@link KeySender} names the key. */
    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        return true;
    }
}
