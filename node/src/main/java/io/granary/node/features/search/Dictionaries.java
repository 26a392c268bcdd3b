package io.granary.node.features.search;

import io.granary.modules.search.IndexCommands;
import io.granary.modules.search.SearchRights;
import io.granary.modules.search.SearchText;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shared.SharedIndexes;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyRights;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The dictionaries for FT.SPELLCHECK with indexes over all slots. All nodes have them. */
final class Dictionaries {

    static final Set<String> COMMANDS = Set.of("ft.dictadd", "ft.dictdel", "ft.dictdump");

    /** Each change is sent to all nodes with the whole dictionary. */
    private static final int WORDS_MAX = 1 << 16;
    private static final long BYTES_MAX = 1 << 20;

    private final SharedIndexes shared;

    Dictionaries(SharedIndexes shared) {
        this.shared = shared;
    }

    /**
     * Whether a request concerns a dictionary of the cluster. One whose name has a tag lies in a slot, beside the indexes with this tag.
     */
    static boolean concern(Request request) {
        return request.count() > 1 && !Definition.hasTag(request.toText(1));
    }

    /** The words of a dictionary; null if there is none with this name. */
    @Nullable List<String> find(String name, KeyRights rights) {
        return shared.present().dictionaries().get(SearchRights.readableDictionary(rights, name));
    }

    private Set<String> words(String name) {
        return new LinkedHashSet<>(shared.present().dictionaries().getOrDefault(name, List.of()));
    }

    LaterReplies.Work add(Request request, KeyRights rights) {
        String name = SearchRights.writableDictionary(rights, SearchText.of(request, 1));
        List<String> added = Words.of(request, 2).all();
        return (reply, _) -> {
            Set<String> all = words(name);
            int before = all.size();
            all.addAll(added);
            if (all.size() > WORDS_MAX || all.stream().mapToLong(String::length).sum() > BYTES_MAX) {
                throw new CommandException("ERR a dictionary of a cluster has at most " + WORDS_MAX + " words and " + BYTES_MAX + " bytes");
            }
            shared.changeDictionary(name, words -> {
                Set<String> changed = new LinkedHashSet<>(words);
                changed.addAll(added);
                return List.copyOf(changed);
            });
            reply.integer(all.size() - before);
        };
    }

    LaterReplies.Work delete(Request request, KeyRights rights) {
        String name = SearchRights.writableDictionary(rights, SearchText.of(request, 1));
        Set<String> deleted = Set.copyOf(Words.of(request, 2).all());
        return (reply, _) -> {
            long found = words(name).stream().filter(deleted::contains).count();
            shared.changeDictionary(name, words -> {
                List<String> changed = new ArrayList<>(words);
                changed.removeIf(deleted::contains);
                return changed;
            });
            reply.integer(found);
        };
    }

    LaterReplies.Work dump(Request request, KeyRights rights) {
        String name = SearchRights.readableDictionary(rights, SearchText.of(request, 1));
        return (reply, _) -> IndexCommands.replySet(reply, words(name).stream().sorted().toList());
    }
}
