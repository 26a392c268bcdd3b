package io.granary.node.features.search;

import static io.granary.modules.search.IndexCommands.UNKNOWN;
import static io.granary.modules.search.IndexCommands.UNKNOWN_OR_ALIAS;
import static io.granary.modules.search.IndexCommands.UNKNOWN_TO_DROP;
import static io.granary.modules.search.IndexCommands.replySet;

import io.granary.modules.search.IndexCommands;
import io.granary.modules.search.InfoCommand;
import io.granary.modules.search.MergedAggregations;
import io.granary.modules.search.MergedHybrid;
import io.granary.modules.search.MergedSearch;
import io.granary.modules.search.MergedSpellCheck;
import io.granary.modules.search.NodeSearch;
import io.granary.modules.search.ProfileCommand;
import io.granary.modules.search.SearchRights;
import io.granary.modules.search.SearchText;
import io.granary.modules.search.ShardOptions;
import io.granary.modules.search.SynonymCommands;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.node.client.ClientSession;
import io.granary.node.dispatch.ClusterIndexes;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyRights;
import io.granary.slots.command.NameFilter;
import io.granary.slots.keyspace.HeapShare;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers clients whose request concerns an index over all slots. For each request, a virtual thread asks the {@link Shards} and merges
 * what they have found, so no event loop waits.
 */
final class ClusterSearch implements ClusterIndexes {

    /** How long a client waits for a change of the definitions. */
    private static final long CHANGE_TIMEOUT_MS = 30_000;

    /** The name of the index, the query and the options may have 1 MB each. The rest is for the headers of the arguments. */
    private static final long REQUEST_BYTES_MAX = 4 << 20;

    /** These wait for a new index, however long it reads the keys. Each request to the shards has a timeout of its own. */
    private static final Set<String> WAITING = Set.of(
            "ft.search", "ft.aggregate", "ft.hybrid", "ft.profile", "ft.tagvals", "ft.spellcheck", "ft.dropindex");

    /** These need permission to write the keys of the index. */
    private static final Set<String> CHANGING = Set.of(
            "ft.alter", "ft.synupdate", "ft.dropindex", "ft.aliasadd", "ft.aliasupdate", "ft.aliasdel");
    /** The argument with the name of the index, or with an alias. */
    private static final Map<String, Integer> NAMES = Map.ofEntries(
            Map.entry("ft.search", 1), Map.entry("ft.aggregate", 1), Map.entry("ft.hybrid", 1), Map.entry("ft.info", 1),
            Map.entry("ft.profile", 1), Map.entry("ft.spellcheck", 1), Map.entry("ft.synupdate", 1), Map.entry("ft.syndump", 1),
            Map.entry("ft.explain", 1), Map.entry("ft.explaincli", 1), Map.entry("ft.tagvals", 1), Map.entry("ft.alter", 1),
            Map.entry("ft.dropindex", 1), Map.entry("ft.aliasdel", 1), Map.entry("ft.aliasadd", 2), Map.entry("ft.aliasupdate", 2),
            Map.entry("ft.aliaslist", 1));

    /** What commands reply if there is no such index. */
    private static final Map<String, String> REFUSALS = Map.ofEntries(
            Map.entry("ft.dropindex", UNKNOWN_TO_DROP), Map.entry("ft.tagvals", UNKNOWN_TO_DROP),
            Map.entry("ft.spellcheck", UNKNOWN_TO_DROP), Map.entry("ft.info", UNKNOWN), Map.entry("ft.alter", UNKNOWN),
            Map.entry("ft.synupdate", UNKNOWN), Map.entry("ft.syndump", UNKNOWN), Map.entry("ft.aliasadd", UNKNOWN_OR_ALIAS),
            Map.entry("ft.aliasupdate", UNKNOWN_OR_ALIAS), Map.entry("ft.aliaslist", UNKNOWN_OR_ALIAS),
            Map.entry("ft.aliasdel", "Alias does not exist"));

    private final Definitions definitions;
    private final Dictionaries dictionaries;
    private final Shards shards;
    private final LaterReplies replies;
    private final ClusterCursors cursors;
    private final MergedAggregations aggregations;
    private final KnownStatistics statistics;
    private final HeapShare share;
    private final Clock clock;
    private final ShardOptions options;
    /** Makes a generator for one request, which runs on a thread of its own. */
    private final Supplier<SplittableRandom> random;

    ClusterSearch(
            Definitions definitions, Dictionaries dictionaries, Shards shards, LaterReplies replies, MergedAggregations aggregations,
            ClusterCursors cursors, HeapShare share, Clock clock, Supplier<SplittableRandom> random, ShardOptions options) {
        this.cursors = cursors;
        this.options = options;
        this.share = share;
        this.definitions = definitions;
        this.dictionaries = dictionaries;
        this.shards = shards;
        this.replies = replies;
        this.aggregations = aggregations;
        this.clock = clock;
        statistics = new KnownStatistics(clock);
        this.random = random;
    }

    @Override
    public boolean concern(Command<?> command, Request request) {
        String name = command.fullName();
        if (name.equals("ft._list")) {
            return true;
        }
        if (name.equals("ft.create")) {
            return request.count() > 2 && !Definitions.isOfOneSlot(request);
        }
        if (Dictionaries.COMMANDS.contains(name)) {
            return Dictionaries.concern(request);
        }
        if (name.startsWith("ft.cursor|")) {
            return ClusterCursors.concern(request);
        }
        int argument = NAMES.getOrDefault(name, 0);
        if (argument == 0 || argument >= request.count()) {
            return false;
        }
        // an index of one slot has a tag in its name
        String index = request.toText(argument);
        return !Definition.hasTag(index) || definitions.find(index) != null;
    }

    @Override
    public void answer(ClientSession session, Command<?> command, Request request, KeyRights rights) {
        if (request.extent() > REQUEST_BYTES_MAX) {
            throw Words.TOO_LONG;
        }
        byte[][] arguments = new byte[request.count()][];
        Arrays.setAll(arguments, i -> HeapRoom.copy(request, i));
        arguments[0] = command.fullName().split("\\|", 2)[0].toUpperCase(Locale.ROOT).getBytes(StandardCharsets.US_ASCII);
        NameFilter readable = command.fullName().equals("ft._list") ? rights.readableKeys() : rights.queryableKeys();
        SlotQuestion wanted = new SlotQuestion(SlotSet.ALL, false, readable, session.noTouch(), "");
        ClientSearch search = new ClientSearch(arguments, wanted, session::isConnected, shards, statistics, share);
        Request copy = search.request();
        LaterReplies.Work work = switch (command.fullName()) {
            case "ft._list" -> (reply, memory) -> replySet(reply, names(definitions.readable(readable), search.ask(memory), readable));
            case "ft.create" -> withFreeName(search, Definitions.EXISTS, definitions.create(copy, rights));
            case "ft.cursor|read", "ft.cursor|del" -> cursors.answer(copy, arguments, rights);
            case "ft.dictadd" -> dictionaries.add(copy, rights);
            case "ft.dictdel" -> dictionaries.delete(copy, rights);
            case "ft.dictdump" -> dictionaries.dump(copy, rights);
            default -> {
                Definition definition = definition(copy, command, rights);
                yield of(command.fullName(), definition, search.with(options.of(copy, session.resp3() && definition.json())), rights);
            }
        };
        boolean waits = WAITING.contains(command.fullName());
        boolean repeatable = waits && !LocalSearches.deletes(copy);
        replies.answer(session, waits ? 0 : CHANGE_TIMEOUT_MS, repeatable ? replies.repeatedForMemory(work) : work);
    }

    @Override
    public boolean answerScript(ReplyWriter reply, Command<?> command, Request request, KeyRights rights) {
        if (!command.fullName().equals("ft.info")) {
            return false;
        }
        Definition definition = definitions.find(SearchText.of(request, 1));
        if (definition == null) {
            throw new CommandException(InfoCommand.UNKNOWN_IN_SCRIPT);
        }
        SearchRights.requireRead(rights, definition);
        InfoCommand.writeDefinition(reply, definition);
        return true;
    }

    private Definition definition(Request request, Command<?> command, KeyRights rights) {
        String name = SearchText.of(request, NAMES.getOrDefault(command.fullName(), 1));
        Definition definition = definitions.find(name);
        if (definition == null) {
            String refusal = REFUSALS.get(command.fullName());
            throw new CommandException(refusal == null ? name + ": no such index" : refusal);
        }
        requireRights(definition, CHANGING.contains(command.fullName()), rights);
        return definition;
    }

    private static void requireRights(Definition definition, boolean changes, KeyRights rights) {
        if (changes) {
            SearchRights.requireChange(rights, definition);
        } else {
            SearchRights.requireRead(rights, definition);
        }
    }

    /** Refuses another node whose user may not use the keys of the index. */
    void requireRights(Request request, KeyRights rights) {
        Definition definition = request.count() > 1 ? definitions.find(SearchText.of(request, 1)) : null;
        if (definition != null) {
            requireRights(definition, LocalSearches.deletes(request), rights);
        }
    }

    private LaterReplies.Work of(String command, Definition definition, ClientSearch search, KeyRights rights) {
        Request request = search.request();
        return switch (command) {
            case "ft.search" -> {
                MergedSearch merged = new MergedSearch(request, definition);
                yield (reply, _) -> merged.write(reply, search);
            }
            case "ft.aggregate" -> {
                MergedAggregations.check(request);
                yield (reply, _) -> aggregations.begin(request, definition, search, reply, random.get(), clock::unixMs);
            }
            case "ft.hybrid" -> {
                MergedHybrid merged = new MergedHybrid(request, definition);
                yield (reply, _) -> merged.write(reply, search, random.get(), clock::unixMs);
            }
            case "ft.profile" -> {
                LaterReplies.Work searching = of(request.is(2, "AGGREGATE") ? "ft.aggregate" : "ft.search", definition,
                        search.with(ProfileCommand.search(request)), rights);
                yield (reply, memory) -> {
                    long begunNanos = clock.nanos();
                    long mark = reply.buffer().mark();
                    searching.write(reply, memory);
                    long tookNanos = clock.nanos() - begunNanos;
                    ProfileCommand.write(reply, mark, tookNanos, search.ask(memory));
                };
            }
            case "ft.info" -> (reply, memory) -> InfoCommand.write(reply, definition, search.ask(memory));
            case "ft.tagvals" -> (reply, memory) -> replySet(reply, sortedTexts(search.ask(memory)));
            case "ft.explain", "ft.explaincli" -> (reply, memory) -> write(reply, search.ask(memory).getFirst());
            case "ft.synupdate" -> definitions.addSynonyms(definition, request);
            case "ft.syndump" -> (reply, _) -> SynonymCommands.write(reply, definitions.synonyms(definition));
            case "ft.spellcheck" -> {
                MergedSpellCheck merged = new MergedSpellCheck(request, name -> dictionaries.find(name, rights));
                yield (reply, memory) -> merged.write(reply, search.ask(memory));
            }
            case "ft.alter" -> definitions.alter(definition, request);
            case "ft.dropindex" -> {
                boolean withKeys = IndexCommands.dropsKeys(request);
                yield (reply, memory) -> {
                    if (withKeys) {
                        search.ask(memory);
                    }
                    definitions.drop(definition);
                    reply.ok();
                };
            }
            case "ft.aliasadd", "ft.aliasupdate" -> withFreeName(search, Definitions.ALIAS_EXISTS,
                    definitions.alias(SearchText.of(request, 1), SearchText.of(request, 2), command.equals("ft.aliasupdate"), rights));
            case "ft.aliaslist" -> (reply, _) -> replySet(reply, definitions.aliases(SearchText.of(request, 1)));
            case "ft.aliasdel" -> definitions.deleteAlias(SearchText.of(request, 1));
            default -> throw new IllegalStateException(command);
        };
    }

    /** Refuses a new name that an index of one slot already has. The clients of that index would get the documents of another one. */
    private LaterReplies.Work withFreeName(ClientSearch search, CommandException taken, LaterReplies.Work naming) {
        String name = SearchText.of(search.request(), 1);
        return (reply, memory) -> {
            if (Definition.hasTag(name) && definitions.find(name) == null
                    && sortedTexts(search.withAllKeys().ask(NodeSearch.ALL_NAMES, memory)).contains(name)) {
                throw taken;
            }
            naming.write(reply, memory);
        };
    }

    private static List<String> names(List<String> ofAllSlots, List<Frame> parts, NameFilter readable) {
        return Stream.concat(ofAllSlots.stream(), parts.stream().flatMap(part -> NodeSearch.names(part, readable))).distinct().toList();
    }

    private static Set<String> sortedTexts(List<Frame> parts) {
        Set<String> texts = new TreeSet<>();
        for (Frame part : parts) {
            part.items().forEach(each -> texts.add(each.text()));
        }
        return texts;
    }

    /** Writes a text or a list of texts. */
    private static void write(ReplyWriter reply, @Nullable Frame frame) {
        if (frame instanceof Frame.Array(var items)) {
            reply.array(items.size());
            items.forEach(each -> write(reply, each));
        } else if (frame != null) {
            reply.bulk(frame.text());
        }
    }
}
