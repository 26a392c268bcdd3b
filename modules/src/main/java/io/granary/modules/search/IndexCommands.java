package io.granary.modules.search;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.modules.search.index.Catalog;
import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.VamanaOptions;
import io.granary.modules.search.schema.Words;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The commands that create, change and drop indexes. The name of an index counts as a key: it tells in which slot the index lies. */
public final class IndexCommands {

    /** The name of an index decides the slot of a request, but is no key. */
    static final KeySpec NAME = KeySpec.range(1, 0, 1, KeyFlag.NOT_KEY);
    private static final KeySpec NAME_AFTER_ALIAS = KeySpec.range(2, 0, 1, KeyFlag.NOT_KEY);

    /** The errors for a missing index. Programs compare the whole texts. */
    public static final String UNKNOWN = "Unknown index name";
    public static final String UNKNOWN_TO_DROP = "Unknown Index name";
    public static final String UNKNOWN_OR_ALIAS = "Unknown index name (or name is an alias itself)";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.CREATE", "index:string [options:string [options:string ...]]", SearchAccess.anywhere(IndexCommands::create))
                .doc("1.0.0", "O(K) where K is the number of keys with the prefixes of the index.",
                        "Creates an index of hashes or JSON documents.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(NAME),
        Command.of("FT.ALTER", "index:string options:string [options:string ...]", SearchAccess.anywhere(IndexCommands::alter))
                .doc("1.0.0", "O(N) where N is the number of keys in the index.", "Adds a field to an index.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(NAME),
        Command.of("FT.DROPINDEX", "index:string [DD]", SearchAccess.anywhere(IndexCommands::drop))
                .doc("2.0.0", "O(1), or O(N) with DD, where N is the number of keys in the index.",
                        "Deletes an index, and its keys if asked to.")
                .arity(-2)
                .reach(Reach.FILTERED)
                .flags(WRITE)
                .keySpec(NAME),
        Command.of("FT.ALIASADD", "alias:string index:string", SearchAccess.anywhere((SlotCall call) -> alias(call, false)))
                .doc("1.0.0", "O(1)", "Adds an alias to an index.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(NAME_AFTER_ALIAS),
        Command.of("FT.ALIASUPDATE", "alias:string index:string", SearchAccess.anywhere((SlotCall call) -> alias(call, true)))
                .doc("1.0.0", "O(1)", "Adds an alias to an index, and removes it from its former index.")
                .reach(Reach.FILTERED)
                .flags(WRITE, DENYOOM)
                .keySpec(NAME_AFTER_ALIAS),
        Command.of("FT.ALIASDEL", "alias:string", SearchAccess.anywhere(IndexCommands::deleteAlias))
                .doc("1.0.0", "O(1)", "Deletes an alias of an index.")
                .reach(Reach.FILTERED)
                .flags(WRITE)
                .keySpec(NAME),
        Command.of("FT.ALIASLIST", "index:string", SearchAccess.anywhere(IndexCommands::listAliases))
                .doc("8.10.0", "O(N) where N is the number of aliases.", "Returns the aliases of an index.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(NAME),
        Command.of("FT._LIST", "", SearchAccess.anywhere((SlotCall call) -> replySet(call.reply(), names(call, false))))
                .doc("2.0.0", "O(N) where N is the number of indexes.", "Returns the names of all indexes.")
                .reach(Reach.FILTERED)
                .flags(READONLY, WHOLE_KEYSPACE),
        Command.of("FT.TAGVALS", "index:string field:string", SearchAccess.anywhere(IndexCommands::tagValues))
                .doc("1.0.0", "O(N*log(N)) where N is the number of tags.", "Returns all tags of a TAG field.")
                .reach(Reach.FILTERED)
                .flags(READONLY)
                .keySpec(NAME));

    private IndexCommands() {}

    private static void create(SlotCall call) {
        if (call.argc() < 3) {
            throw new CommandException("No schema found");
        }
        String name = SearchText.of(call.request(), 1);
        Indexes indexes = SearchAccess.indexes(call);
        if (call.keyspace().numbers().forClients(call.database()) != 0) {
            throw new CommandException("Cannot create index on db != 0");
        }
        if (indexes != null && indexes.find(name) != null) {
            throw new CommandException("Index already exists");
        }
        Definition definition = Definition.parse(name, Words.of(call.request(), 2).all());
        VamanaOptions.requireRelevant(definition.arguments());
        SearchRights.requireCreate(call, definition);
        store(call, definition);
        Objects.requireNonNull(SearchAccess.indexes(call)).created(name);
    }

    /** Stores a definition after it has been checked in full: an index of it can be made. */
    private static void store(SlotCall call, Definition definition) {
        Index.of(definition, call.store()).close();
        call.require(definition.level());
        new CatalogWriter(call).put(Catalog.INDEX + definition.name(), Catalog.encode(definition.arguments()));
        // the index exists from now on, so that it hears of the next changes
        SearchAccess.indexes(call);
        call.reply().ok();
    }

    private static void alter(SlotCall call) {
        Index index = SearchAccess.findToChange(call, UNKNOWN);
        store(call, index.definition().altered(Words.of(call.request(), 2)));
    }

    /** Whether a request of FT.DROPINDEX also deletes the keys. */
    public static boolean dropsKeys(Request request) {
        return request.count() > 2 && request.is(2, "DD");
    }

    private static void drop(SlotCall call) {
        boolean withKeys = dropsKeys(call.request());
        Index index = withKeys ? SearchAccess.upToDateOrUnfit(call, UNKNOWN_TO_DROP) : SearchAccess.find(call, UNKNOWN_TO_DROP);
        SearchRights.requireChange(call, index.definition());
        String name = index.definition().name();
        Indexes indexes = SearchAccess.indexes(call);
        List<String> aliases = indexes == null ? List.of() : aliasesOf(name, indexes.aliases());
        CatalogWriter catalog = new CatalogWriter(call);
        aliases.forEach(alias -> catalog.remove(Catalog.ALIAS + alias));
        catalog.remove(Catalog.SYNONYMS + name);
        catalog.remove(Catalog.INDEX + name);
        if (withKeys && indexes != null) {
            indexes.release(index);
            try (index) {
                index.forEachKey(null, call.nowMs(), key -> delete(call, key));
            }
        }
        SearchAccess.indexes(call);
        call.reply().ok();
    }

    private static void delete(SlotCall call, String name) {
        SlotStore store = call.store();
        MemorySegment key = Layouts.nativeCopy(name.getBytes(StandardCharsets.ISO_8859_1));
        long hash = call.hash(key, 0, name.length());
        long record = store.find(key, 0, name.length(), hash);
        if (record != SlotStore.NONE) {
            store.remove(record, hash);
            call.changedMany(1);
            store.changed(key, 0, name.length(), "del");
            if (call.recording()) {
                call.rewrite(2).arg("DEL").argCopy(key, 0, name.length());
            }
        }
    }

    private static void alias(SlotCall call, boolean replaces) {
        String alias = SearchText.of(call.request(), 1);
        Indexes indexes = SearchAccess.indexes(call);
        String name = SearchText.of(call.request(), 2);
        Index index = indexes == null || indexes.aliases().containsKey(name) ? null : indexes.find(name);
        if (indexes == null || index == null) {
            throw new CommandException(UNKNOWN_OR_ALIAS);
        }
        SearchRights.requireChange(call, index.definition());
        if (!replaces && indexes.find(alias) != null) {
            throw new CommandException("Alias already exists");
        }
        requireFormerIndex(call, indexes, alias);
        new CatalogWriter(call).put(Catalog.ALIAS + alias, name);
        call.reply().ok();
    }

    private static void deleteAlias(SlotCall call) {
        String alias = SearchText.of(call.request(), 1);
        Indexes indexes = SearchAccess.indexes(call);
        if (indexes == null || !indexes.aliases().containsKey(alias)) {
            throw new CommandException("Alias does not exist");
        }
        requireFormerIndex(call, indexes, alias);
        new CatalogWriter(call).remove(Catalog.ALIAS + alias);
        call.reply().ok();
    }

    private static void listAliases(SlotCall call) {
        String name = SearchText.of(call.request(), 1);
        if (!SearchAccess.find(call, UNKNOWN_OR_ALIAS).definition().name().equals(name)) {
            throw new CommandException(UNKNOWN_OR_ALIAS);
        }
        replySet(call.reply(), aliasesOf(name, Objects.requireNonNull(SearchAccess.indexes(call)).aliases()));
    }

    /**
     * The sorted aliases of an index.
     *
     * @param aliases the name of the index for each alias
     */
    public static List<String> aliasesOf(String index, Map<String, String> aliases) {
        return aliases.keySet().stream().filter(alias -> index.equals(aliases.get(alias))).sorted().toList();
    }

    /** Refuses a user without the rights for the index that an alias leaves. */
    private static void requireFormerIndex(SlotCall call, Indexes indexes, String alias) {
        Index former = indexes.find(alias);
        if (former != null) {
            SearchRights.requireChange(call, former.definition());
        }
    }

    /** Writes a set of texts. */
    public static void replySet(ReplyWriter reply, Collection<String> texts) {
        reply.set(texts.size());
        texts.forEach(reply::bulk);
    }

    /** The names of all indexes whose keys lie in one slot of this node, and may be read. */
    static List<String> names(SlotCall call, boolean withAliases) {
        Keyspace keyspace = call.keyspace();
        int first = keyspace.numbers().homeSlot(call.database());
        int end = keyspace.numbers().areDistributed(call.database()) ? keyspace.slots() : first + 1;
        NameFilter readable = call.readableKeys();
        List<String> names = new ArrayList<>();
        for (int slot = first; slot < end; slot++) {
            if (keyspace.storeIfPresent(call.database(), slot) != null && !keyspace.hides(call.database(), slot)) {
                list(call, slot, readable, withAliases, names);
            }
        }
        return names;
    }

    private static void list(SlotCall call, int slot, NameFilter readable, boolean withAliases, List<String> names) {
        StripeLock lock = call.keyspace().lock(slot);
        lock.lock();
        try {
            Indexes indexes = Indexes.of(call.keyspace(), call.keyspace().store(call.database(), slot), call.nowMs());
            if (indexes != null) {
                List<String> shown = indexes.all().stream().map(Index::definition).filter(each -> SearchRights.covers(readable, each))
                        .map(Definition::name).toList();
                for (String name : shown) {
                    names.add(name);
                    if (withAliases) {
                        names.addAll(aliasesOf(name, indexes.aliases()));
                    }
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private static void tagValues(SlotCall call) {
        Index index = SearchAccess.upToDate(call, UNKNOWN_TO_DROP);
        tagValues(call, index, index.alive());
    }

    /** Writes the tags one by one, because each document may have its own. */
    static void tagValues(SlotCall call, Index index, DocumentSet within) {
        long mark = call.reply().buffer().mark();
        long count = 0;
        for (Iterator<String> tags = index.tagValues(SearchText.of(call.request(), 2), within).iterator(); tags.hasNext(); count++) {
            call.reply().bulk(tags.next());
        }
        call.reply().setBefore(mark, count);
    }
}
