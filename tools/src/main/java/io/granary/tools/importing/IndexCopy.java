package io.granary.tools.importing;

import static io.granary.node.config.Latin1.bytes;

import io.granary.modules.search.index.Catalog;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Reason;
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
final class IndexCopy {

    private final Connection source;
    private final Target target;
    private final boolean replace;
    private final List<String> names;
    private final List<String> copied = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();

    /**
     * Creates a copy that has not begun.
     *
     * @param replace whether to replace indexes of the target that have the same name and another definition
     * @param names those of aliases and dictionaries that the server may not list
     */
    IndexCopy(Connection source, Target target, boolean replace, List<String> names) {
        this.source = source;
        this.target = target;
        this.replace = replace;
        this.names = names;
    }

    /** A request that copies something. */
    @FunctionalInterface
    private interface Step {
        void run() throws IOException;
    }

    private boolean attempt(String what, Step step) throws IOException {
        try {
            step.run();
            return true;
        } catch (ErrorReply refusal) {
            problems.add(what + " is not copied: " + refusal.getMessage()
                    + (refusal.says(ErrorText.NAME_TAKEN) ? "; --replace overwrites the one that is there" : ""));
            return false;
        }
    }

    /** @param listsNames whether the server lists its aliases and dictionaries */
    void run(boolean listsNames) throws IOException {
        List<Frame> indexes = indexes();
        if (!indexes.isEmpty() && !listsNames && names.isEmpty()) {
            problems.add("aliases of search indexes and dictionaries are not copied, because the server does not list them. "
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
        fields(ReservedKeys.INDEXES).stream().filter(field -> field.startsWith(Catalog.ALIAS))
                .forEach(field -> aliases.add(field.substring(Catalog.ALIAS.length())));
        Set<String> dictionaries = new TreeSet<>(names);
        dictionaries.addAll(fields(Catalog.DICTIONARY_NAMES));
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
        unknown.forEach(name -> problems.add("the server has no alias and no dictionary " + name));
    }

    /** The indexes of the server. A server without the search module has none. */
    private List<Frame> indexes() throws IOException {
        try {
            return source.call("FT._LIST").items();
        } catch (ErrorReply refusal) {
            if (!refusal.says(ErrorText.UNKNOWN_COMMAND)) {
                problems.add("the server does not tell its search indexes: " + refusal.getMessage());
            }
            return List.of();
        }
    }

    /** The fields of a reserved hash. Only Granary has it. */
    private List<String> fields(String key) throws IOException {
        try {
            return source.call("HKEYS", key).items().stream().map(Frame::text).toList();
        } catch (ErrorReply refusal) {
            problems.add("the server does not tell its aliases and dictionaries: " + Reason.of(refusal));
            return List.of();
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
                problems.add("the server does not tell the words of the dictionary " + dictionary + ": " + refusal.getMessage());
            }
            return List.of();
        }
    }

    private Connection place(String name) throws IOException {
        return target.line(target.place(bytes(name), 0)).connection();
    }

    private void copy(String name) throws IOException {
        Connection there = place(name);
        List<String> definition = IndexDefinition.of(source.call("FT.INFO", bytes(name)));
        try {
            create(there, name, definition);
        } catch (ErrorReply refusal) {
            // an interrupted import may have created it
            if (!refusal.says(ErrorText.NAME_TAKEN)) {
                throw refusal;
            }
            if (!IndexDefinition.of(there.call("FT.INFO", bytes(name))).equals(definition)) {
                if (!replace) {
                    throw refusal;
                }
                there.call("FT.DROPINDEX", bytes(name));
                create(there, name, definition);
            }
        }
    }

    private static void create(Connection there, String name, List<String> definition) throws IOException {
        List<Object> request = new ArrayList<>(List.of("FT.CREATE", bytes(name)));
        definition.forEach(word -> request.add(bytes(word)));
        there.call(request.toArray());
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
        Connection there = place(index);
        if (!indexOf(there, alias).equals(index)) {
            there.call(replace ? "FT.ALIASUPDATE" : "FT.ALIASADD", bytes(alias), bytes(index));
        }
    }

    private void send(String name, String command, List<String> arguments, List<Frame> words) throws IOException {
        List<Object> request = new ArrayList<>(List.of(command, bytes(name)));
        arguments.forEach(argument -> request.add(bytes(argument)));
        words.forEach(word -> request.add(bytes(word.text())));
        place(name).call(request.toArray());
    }

    /** The names of the indexes that the target has now. */
    List<String> copied() {
        return copied;
    }

    /** What was not copied, with the reason. */
    List<String> problems() {
        return problems;
    }
}
