package io.granary.tools.loader;

import static io.granary.node.config.Latin1.bytes;

import io.granary.modules.search.index.Catalog;
import io.granary.node.shared.SavedState;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Copies the definitions of search indexes with their synonyms and aliases, and dictionaries. The target makes each index from its own
 * keys. Redis does not list aliases and dictionaries, so the user names them; Granary has the lists in reserved keys.
 */
public final class IndexCopy {

    private final Connection source;
    private final Connection target;
    private final boolean replace;
    private final List<String> names;
    private final SideStateCheck check;
    private final List<String> copied = new ArrayList<>();

    /**
     * Creates a copy that has not begun.
     *
     * @param target a node of the cluster, which shares its indexes with the others, or a standalone server
     * @param replace whether to replace indexes of the target that have the same name and another definition
     * @param names those of aliases and dictionaries that the server may not list
     * @param check gets what was not copied
     */
    public IndexCopy(Connection source, Connection target, boolean replace, List<String> names, SideStateCheck check) {
        this.source = source;
        this.target = target;
        this.replace = replace;
        this.names = names;
        this.check = check;
    }

    /** A request that copies something. */
    @FunctionalInterface
    private interface Step {
        void run() throws IOException;
    }

    private void fail(String text) {
        check.found(SideState.INDEXES, text);
    }

    private boolean attempt(String what, Step step) throws IOException {
        try {
            step.run();
            return true;
        } catch (ErrorReply refusal) {
            fail(what + " is not copied: " + refusal.getMessage()
                    + (refusal.says(ErrorText.NAME_TAKEN) ? "; drop the one that is there" : ""));
            return false;
        }
    }

    /**
     * Returns the names of the indexes that the target has now.
     *
     * @param info of the source
     */
    public List<String> run(InfoText info) throws IOException {
        boolean listsNames = !info.text("granary_version").isEmpty();
        List<Frame> indexes = indexes();
        if (!indexes.isEmpty() && !listsNames && names.isEmpty()) {
            check.warn("aliases of search indexes and dictionaries are not copied, because the server does not list them. "
                    + "If it has some, name them with --search-names");
        }
        for (Frame frame : indexes) {
            String name = frame.text();
            if (attempt("the search index " + name, () -> copy(name))) {
                copied.add(name);
                attempt("a group of synonyms of the search index " + name, () -> copySynonyms(name));
            }
        }
        Set<String> aliases = new TreeSet<>(names);
        Set<String> dictionaries = new TreeSet<>(names);
        if (listsNames) {
            attempt("the list of aliases and dictionaries", () -> list(info, aliases, dictionaries));
        }
        Set<String> unknown = new LinkedHashSet<>(names);
        for (String alias : aliases) {
            String index = indexOf(source, alias);
            if (!index.isEmpty() && !index.equals(alias)) {
                unknown.remove(alias);
                attempt("the alias " + alias, () -> copyAlias(alias, index));
            }
        }
        for (String dictionary : dictionaries) {
            List<Frame> words = words(dictionary);
            if (!words.isEmpty()) {
                unknown.remove(dictionary);
                attempt("the dictionary " + dictionary, () -> send(dictionary, "FT.DICTADD", List.of(), words));
            }
        }
        unknown.forEach(name -> check.warn("the server has no alias and no dictionary " + name));
        return copied;
    }

    /** The indexes of the server. A server without the search module has none. */
    private List<Frame> indexes() throws IOException {
        try {
            return source.call("FT._LIST").items();
        } catch (ErrorReply refusal) {
            if (!refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                fail("the server does not tell its search indexes: " + refusal.getMessage());
            }
            return List.of();
        }
    }

    private void list(InfoText info, Set<String> aliases, Set<String> dictionaries) throws IOException {
        if (info.text("cluster_enabled").equals("1")) {
            SavedState shared = SavedState.parse(bytes(source.text("CLUSTER", "SHARED")));
            aliases.addAll(shared.aliases().keySet());
            dictionaries.addAll(shared.dictionaries().keySet());
        } else {
            source.call("HKEYS", ReservedKeys.INDEXES).items().stream().map(Frame::text).filter(field -> field.startsWith(Catalog.ALIAS))
                    .forEach(field -> aliases.add(field.substring(Catalog.ALIAS.length())));
            source.call("HKEYS", Catalog.DICTIONARY_NAMES).items().forEach(field -> dictionaries.add(field.text()));
        }
    }

    /** The index with a name or an alias; an empty text if there is none. */
    private static String indexOf(Connection server, String name) throws IOException {
        try {
            return server.call("FT.INFO", bytes(name)).items().get(1).text();
        } catch (ErrorReply _) {
            return "";
        }
    }

    private List<Frame> words(String dictionary) throws IOException {
        try {
            return source.call("FT.DICTDUMP", bytes(dictionary)).items();
        } catch (ErrorReply refusal) {
            if (!refusal.says(ErrorText.NO_SUCH_DICTIONARY) && !refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                fail("the server does not tell the words of the dictionary " + dictionary + ": " + refusal.getMessage());
            }
            return List.of();
        }
    }

    private void copy(String name) throws IOException {
        List<String> definition = IndexDefinition.of(source.call("FT.INFO", bytes(name)));
        try {
            create(name, definition);
        } catch (ErrorReply refusal) {
            // an interrupted import may have created it
            if (!refusal.says(ErrorText.NAME_TAKEN)) {
                throw refusal;
            }
            if (!IndexDefinition.of(target.call("FT.INFO", bytes(name))).equals(definition)) {
                if (!replace) {
                    throw refusal;
                }
                target.call("FT.DROPINDEX", bytes(name));
                create(name, definition);
            }
        }
    }

    private void create(String name, List<String> definition) throws IOException {
        List<Object> request = new ArrayList<>(List.of("FT.CREATE", bytes(name)));
        definition.forEach(word -> request.add(bytes(word)));
        target.call(request.toArray());
    }

    private void copySynonyms(String index) throws IOException {
        List<Frame> groups = source.call("FT.SYNDUMP", bytes(index)).items();
        Map<String, List<Frame>> words = new LinkedHashMap<>();
        for (int i = 0; i + 1 < groups.size(); i += 2) {
            for (Frame group : groups.get(i + 1).items()) {
                words.computeIfAbsent(group.text(), _ -> new ArrayList<>()).add(groups.get(i));
            }
        }
        for (Map.Entry<String, List<Frame>> group : words.entrySet()) {
            send(index, "FT.SYNUPDATE", List.of(group.getKey()), group.getValue());
        }
    }

    private void copyAlias(String alias, String index) throws IOException {
        if (!indexOf(target, alias).equals(index)) {
            target.call(replace ? "FT.ALIASUPDATE" : "FT.ALIASADD", bytes(alias), bytes(index));
        }
    }

    private void send(String name, String command, List<String> arguments, List<Frame> words) throws IOException {
        List<Object> request = new ArrayList<>(List.of(command, bytes(name)));
        arguments.forEach(argument -> request.add(bytes(argument)));
        words.forEach(word -> request.add(bytes(word.text())));
        target.call(request.toArray());
    }
}
