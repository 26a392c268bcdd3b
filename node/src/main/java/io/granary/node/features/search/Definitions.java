package io.granary.node.features.search;

import io.granary.modules.search.IndexCommands;
import io.granary.modules.search.SearchRights;
import io.granary.modules.search.SearchText;
import io.granary.modules.search.SynonymCommands;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.VamanaOptions;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.text.Synonyms;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shared.SharedIndexes;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The indexes over all slots, as clients create, change and drop them. The reply comes when the other nodes know of the change. */
final class Definitions {

    static final CommandException EXISTS = new CommandException("Index already exists");
    static final CommandException ALIAS_EXISTS = new CommandException("Alias already exists");

    private final SharedIndexes shared;
    private final Keyspace keyspace;

    Definitions(SharedIndexes shared, Keyspace keyspace) {
        this.shared = shared;
        this.keyspace = keyspace;
    }

    /** Whether FT.CREATE makes an index for the keys of one slot. If it has a mistake, every node can report it. */
    static boolean isOfOneSlot(Request request) {
        try {
            return parse(request).isOfOneSlot();
        } catch (CommandException _) {
            return false;
        }
    }

    private static Definition parse(Request request) {
        return Definition.parse(SearchText.of(request, 1), Words.of(request, 2).all());
    }

    Set<String> names() {
        return shared.present().indexes().keySet();
    }

    /** The names of the indexes whose keys a user may read. */
    List<String> readable(NameFilter keys) {
        return keys.isAll() ? List.copyOf(names()) : names().stream().filter(name -> {
            Definition definition = find(name);
            return definition != null && SearchRights.covers(keys, definition);
        }).toList();
    }

    /** The definition with a name or an alias; null if there is none. */
    @Nullable Definition find(String name) {
        return find(shared, name);
    }

    static @Nullable Definition find(SharedIndexes shared, String name) {
        SharedIndexes.Definitions present = shared.present();
        String own = present.indexes().containsKey(name) ? name : present.aliases().getOrDefault(name, name);
        List<String> arguments = present.indexes().get(own);
        try {
            return arguments == null ? null : Definition.parse(own, arguments);
        } catch (CommandException _) {
            // a later version has written it
            return null;
        }
    }

    LaterReplies.Work create(Request request, KeyRights rights) {
        Definition definition = parse(request);
        VamanaOptions.requireRelevant(definition.arguments());
        SearchRights.requireCreate(rights, definition);
        return (reply, _) -> {
            if (find(definition.name()) != null) {
                throw EXISTS;
            }
            requireUsable(definition);
            shared.put(definition.name(), definition.arguments());
            if (!definition.arguments().equals(shared.present().indexes().get(definition.name()))) {
                // another node has created it at the same time
                throw EXISTS;
            }
            reply.ok();
        };
    }

    LaterReplies.Work alter(Definition definition, Request request) {
        Definition altered = definition.altered(Words.of(request, 2));
        String added = altered.fields().getLast().name();
        return (reply, _) -> {
            requireUsable(altered);
            shared.changeIndex(definition.name(), arguments -> {
                Definition present = arguments.isEmpty() ? altered : Definition.parse(definition.name(), arguments);
                return present.field(added) == null ? present.altered(Words.of(request, 2)).arguments() : arguments;
            });
            reply.ok();
        };
    }

    /** Checks a definition in full: an index of it can be made. */
    private void requireUsable(Definition definition) {
        StripeLock lock = keyspace.lock(0);
        lock.lock();
        try {
            Index.of(definition, keyspace.store(0, 0)).close();
        } finally {
            lock.unlock();
        }
    }

    /** Removes an index with its aliases and synonyms. The keys stay. */
    void drop(Definition definition) throws InterruptedException {
        shared.put(definition.name(), null);
    }

    LaterReplies.Work addSynonyms(Definition definition, Request request) {
        // refuses a mistake before anything else
        SynonymCommands.add(request, synonyms(definition));
        return (reply, _) -> {
            shared.changeSynonyms(definition.name(), pairs -> SynonymCommands.add(request, new Synonyms(pairs)).pairs());
            reply.ok();
        };
    }

    Synonyms synonyms(Definition definition) {
        return new Synonyms(shared.present().synonyms().getOrDefault(definition.name(), List.of()));
    }

    private void requireIndex(String name) {
        if (!names().contains(name)) {
            throw new CommandException(IndexCommands.UNKNOWN_OR_ALIAS);
        }
    }

    List<String> aliases(String index) {
        requireIndex(index);
        return IndexCommands.aliasesOf(index, shared.present().aliases());
    }

    LaterReplies.Work alias(String alias, String index, boolean replaces, KeyRights rights) {
        requireIndex(index);
        Definition former = find(alias);
        if (former != null) {
            if (!replaces) {
                throw ALIAS_EXISTS;
            }
            SearchRights.requireChange(rights, former);
        }
        return (reply, _) -> {
            shared.putAlias(alias, index);
            reply.ok();
        };
    }

    LaterReplies.Work deleteAlias(String alias) {
        if (!shared.present().aliases().containsKey(alias)) {
            throw new CommandException("Alias does not exist");
        }
        return (reply, _) -> {
            shared.putAlias(alias, null);
            reply.ok();
        };
    }
}
