package io.granary.modules.search.index;

import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.text.Synonyms;
import io.granary.slots.SlotTags;
import io.granary.slots.command.CommandException;
import io.granary.slots.hash.HashValue;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The definitions of the indexes of one store, as they are stored: a reserved hash with a field for each index and each alias. So they
 * reach replicas, files and new owners of the slot like all data, and FLUSHALL removes them.
 *
 * <pre>
 * index:NAME      the arguments of FT.CREATE after the name, each as LENGTH:ARGUMENT,
 * alias:NAME      the name of the index
 * synonyms:NAME   the synonyms of an index: group, word, group, word .. in the same form
 * </pre>
 */
public record Catalog(Map<String, Definition> indexes, Map<String, String> aliases, Map<String, Synonyms> synonyms) {

    public static final Catalog EMPTY = new Catalog(Map.of(), Map.of(), Map.of());

    /** The hash with the names of all dictionaries, of a server without cluster mode. */
    public static final String DICTIONARY_NAMES = ReservedKeys.INDEXES + "-dictionaries";

    public static final String INDEX = "index:";
    public static final String ALIAS = "alias:";
    public static final String SYNONYMS = "synonyms:";

    private static final long NO_HASH = 0;

    /** Made at the first use. */
    private static final class Tags {
        private static final SlotTags ALL = new SlotTags();
    }

    /** The name of the hash. In a cluster, each slot needs another one, with a tag that lies in the slot. */
    public static String key(Keyspace keyspace, SlotStore store) {
        return keyspace.numbers().areDistributed(store.database())
                ? ReservedKeys.INDEXES + ":{" + Tags.ALL.of(store.slot()) + "}" : ReservedKeys.INDEXES;
    }

    /** Reads the hash of a store. Definitions that this version does not understand are left out. */
    static Catalog read(SlotStore store, String key) {
        Catalog catalog = new Catalog(new TreeMap<>(), new TreeMap<>(), new HashMap<>());
        HashValue hash = hash(store, key);
        if (hash != null) {
            hash.forEach((field, value, _) -> catalog.add(field.text(), value.text()));
        }
        return catalog;
    }

    /** A reserved hash, only for reading; null if it does not exist. */
    public static @Nullable HashValue hash(SlotStore store, String key) {
        long record = store.find(key.getBytes(StandardCharsets.ISO_8859_1));
        boolean exists = record != SlotStore.NONE && store.type(record) == ValueType.HASH.code;
        return exists ? new HashValue(store, record, NO_HASH, store.newTrees()) : null;
    }

    private void add(String field, String value) {
        if (field.startsWith(ALIAS)) {
            aliases.put(field.substring(ALIAS.length()), value);
        } else if (field.startsWith(SYNONYMS)) {
            synonyms.put(field.substring(SYNONYMS.length()), synonyms(value));
        } else if (field.startsWith(INDEX)) {
            String name = field.substring(INDEX.length());
            try {
                indexes.put(name, Definition.parse(name, decode(value)));
            } catch (CommandException _) {
                // a later version has written it, or a client
            }
        }
    }

    private static Synonyms synonyms(String value) {
        try {
            return new Synonyms(decode(value));
        } catch (CommandException _) {
            // a client has written it
            return Synonyms.NONE;
        }
    }

    /** The name of the hash with the words of a dictionary. It lies beside the definitions. */
    public static String dictionaryKey(Keyspace keyspace, SlotStore store, String name) {
        return key(keyspace, store) + ":" + name;
    }

    /**
     * The name of the hash whose fields are the names of all dictionaries. No dictionary has this name, because theirs begin with a colon.
     */
    public static String dictionaryNamesKey(Keyspace keyspace, SlotStore store) {
        return key(keyspace, store).replaceFirst(ReservedKeys.INDEXES, DICTIONARY_NAMES);
    }

    /** Encodes a list, such as the arguments of FT.CREATE after the name. */
    public static String encode(List<String> arguments) {
        StringBuilder text = new StringBuilder();
        for (String argument : arguments) {
            text.append(argument.length()).append(':').append(argument).append(',');
        }
        return text.toString();
    }

    /** Reads what {@link #encode} has written. */
    public static List<String> decode(String text) {
        List<String> arguments = new ArrayList<>();
        int at = 0;
        while (at < text.length()) {
            int colon = text.indexOf(':', at);
            int end = colon < 0 ? -1 : colon + 1 + length(text.substring(at, colon));
            if (end <= colon || end >= text.length()) {
                throw new CommandException("ERR invalid definition of an index");
            }
            arguments.add(text.substring(colon + 1, end));
            at = end + 1;
        }
        return arguments;
    }

    private static int length(String digits) {
        try {
            return Math.clamp(Integer.parseInt(digits), 0, 1 << 20);
        } catch (NumberFormatException _) {
            throw new CommandException("ERR invalid definition of an index");
        }
    }
}
