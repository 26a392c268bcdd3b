package io.granary.modules.search;

import io.granary.modules.search.index.Index;
import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.index.NodeIndexes;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The part of a request over all slots of a cluster that concerns the documents of one node. */
public final class NodeSearch {

    /** The error of a node that has not heard of an index yet. */
    public static final String UNKNOWN = "UNKNOWNINDEX this node has not got the definition of the index yet";

    /** Asks for the statistics of a query instead of its result, or for its highest score if the sum of the statistics follows. */
    public static final String ASKED = "?";

    /** A request for the time since a client has last used an index. Only nodes send it. */
    public static final String IDLE = "FT._IDLE";

    /** The request for the names and aliases of the indexes of single slots. */
    public static final List<String> ALL_NAMES = List.of("FT._LIST", "WITHALIASES");

    /** The beginning of the error of a node whose reply would not fit into the heap of the node that merges it. */
    static final String TOO_LONG = "ERR the reply of a node needs more than ";

    /** So many replies of nodes have room in the heap for searches. */
    private static final int REPLIES_IN_HEAP = 4;

    private NodeSearch() {}

    /**
     * Writes the reply for the node that merges it with those of other nodes.
     *
     * @param call has the request of the client
     * @param slots the slots whose documents count
     * @param statistics for scores: {@link ClusterStatistics#sum}, {@link ClusterStatistics#NONE}, or {@link #ASKED} to get those of this
     *     node
     * @param scope see {@link AllShards#within}
     */
    public static void run(SlotCall call, NodeIndexes indexes, SlotSet slots, String statistics, String scope) {
        indexes.read(all -> {
            if (call.request().is(0, "FT._LIST")) {
                writeNames(call);
                return true;
            }
            Index index = find(call, all);
            if (call.request().is(0, IDLE)) {
                call.reply().integer(index.idleMs(call.nowMs()));
                return true;
            }
            index.use(call.nowMs());
            if (!call.request().is(0, "FT.INFO")) {
                index.requireDocuments();
            }
            if (statistics.equals(ASKED)) {
                ClusterStatistics.write(call, index, slots);
            } else if (statistics.startsWith(ASKED)) {
                ClusterStatistics.writeHighest(call, index, slots, statistics.substring(ASKED.length()));
            } else {
                ClusterStatistics.with(statistics, index, () -> run(call, all, index, slots, scope));
            }
            requireShortReply(call);
            return true;
        });
    }

    /** The name may denote another index here than on the node that has checked the client's permissions. */
    private static Index find(SlotCall call, Indexes all) {
        Index index = all.find(SearchText.of(call.request(), 1));
        if (index == null) {
            throw new CommandException(UNKNOWN);
        }
        SearchRights.requireRead(call, index.definition());
        return index;
    }

    /** Names that were filtered for a user are in a nested list, which tells them from those of version 0.7.0. */
    private static void writeNames(SlotCall call) {
        if (!call.readableKeys().isAll()) {
            call.reply().array(1);
        }
        IndexCommands.replySet(call.reply(), IndexCommands.names(call, call.argc() > 1));
    }

    /** Reads a node's reply to FT._LIST. Version 0.7.0 sends all names, so only those that the user could read as keys are kept. */
    public static Stream<String> names(Frame part, NameFilter readable) {
        return part.items().stream().flatMap(item -> item instanceof Frame.Array(var filtered)
                ? filtered.stream().map(Frame::text) : Stream.of(item.text()).filter(readable::matches));
    }

    /** Ends a search whose reply has become too long. */
    static void requireShortReply(SlotCall call) {
        long bytesMax = call.keyspace().heapShare().bytes() / REPLIES_IN_HEAP;
        if (call.reply().buffer().size() > bytesMax) {
            throw new CommandException(TOO_LONG + (bytesMax >> 20) + " MB. Use a lower LIMIT, fewer fields, or a larger GRANARY_HEAP");
        }
    }

    /** Visits the keys of an index that lie in some slots. No lock is held meanwhile, so the visitor may delete them. */
    public static void forEachKey(SlotCall call, NodeIndexes indexes, SlotSet slots, Consumer<String> visitor) {
        indexes.read(all -> {
            find(call, all).forEachKey(slots, call.nowMs(), visitor);
            return true;
        });
    }

    private static void run(SlotCall call, Indexes all, Index index, SlotSet slots, String scope) {
        switch (SearchText.of(call.request(), 0)) {
            case "FT.SEARCH" -> PartialSearch.run(call, index, slots);
            case "FT.AGGREGATE" -> PartialAggregation.run(call, index, slots, scope.equals(PartialAggregation.STATES));
            case "FT.INFO" -> IndexFigures.of(index, index.within(slots).count(), all.scannedShare(index)).write(call.reply());
            case PageFields.COMMAND -> PageFields.write(call, index, slots);
            case "FT.TAGVALS" -> IndexCommands.tagValues(call, index, index.within(slots));
            case "FT.HYBRID" -> HybridCommand.writePart(call, index, slots);
            case "FT.PROFILE" -> ProfileCommand.writePart(call, index, slots);
            case "FT.SPELLCHECK" -> SpellCheckCommand.writePart(call, index, slots);
            case "FT.EXPLAIN" -> ExplainCommands.explain(call, index, false);
            case "FT.EXPLAINCLI" -> ExplainCommands.explain(call, index, true);
            default -> throw new CommandException("ERR nodes do not send each other this command");
        }
    }
}
