package io.granary.node.features.search;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.modules.search.MergedAggregations;
import io.granary.modules.search.index.Catalog;
import io.granary.modules.search.schema.Definition;
import io.granary.node.client.ClientSession;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.Shards;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyRights;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * FT.CURSOR for indexes over all slots. A cursor stays on the node that has made it. Its number begins with a <i>mark</i> of this node, so
 * every node finds it. Numbers have at most 52 bits, because clients in JavaScript know no longer ones.
 */
final class ClusterCursors {

    /** The digits of a node ID that are its mark. */
    private static final int MARK_DIGITS = 5;
    /** Cursors of indexes of one slot are smaller. */
    private static final int NUMBER_BITS = 31;
    private static final String RESP3 = "3";
    private static final String NOT_FOUND = "Cursor not found";

    private final Definitions definitions;
    private final MergedAggregations aggregations;
    private final Supplier<@Nullable ClusterView> view;
    private final Shards shards;
    private final LaterReplies replies;
    private final Supplier<SplittableRandom> random;
    private final Clock clock;

    ClusterCursors(
            Definitions definitions, MergedAggregations aggregations, Supplier<@Nullable ClusterView> view, Shards shards,
            LaterReplies replies, Supplier<SplittableRandom> random, Clock clock) {
        this.definitions = definitions;
        this.aggregations = aggregations;
        this.view = view;
        this.shards = shards;
        this.replies = replies;
        this.random = random;
        this.clock = clock;
    }

    /** What is added to the identifiers of the cursors of a node. */
    static long firstNumber(NodeId node) {
        return (1L + Integer.parseInt(node.hex().substring(0, MARK_DIGITS), 16)) << NUMBER_BITS;
    }

    /** Whether a request concerns a cursor of an index over all slots, or names an index that no single slot can have. */
    static boolean concern(Request request) {
        return request.count() > 3 && (number(request) >>> NUMBER_BITS > 0 || !Definition.hasTag(request.toText(2)));
    }

    private static long number(Request request) {
        try {
            return Long.parseLong(request.toText(3));
        } catch (NumberFormatException _) {
            return 0;
        }
    }

    /** Answers a client, if need be with the help of the node that has the cursor. */
    LaterReplies.Work answer(Request request, byte[][] arguments, KeyRights rights) {
        List<String> indexes = definitions.readable(rights.queryableKeys());
        long first = number(request) >>> NUMBER_BITS << NUMBER_BITS;
        return (reply, memory) -> {
            ClusterView now = view.get();
            List<NodeView> nodes = now == null ? List.of() : now.nodes().stream().filter(node -> firstNumber(node.id()) == first).toList();
            String refusal = request.is(1, "DEL") ? "Cursor does not exist" : NOT_FOUND;
            for (NodeView node : nodes) {
                if (now != null && node.id().equals(now.myself().id())) {
                    answerHere(request, indexes, reply);
                    return;
                }
                List<String> note = new ArrayList<>(indexes);
                note.addFirst(reply.resp3() ? RESP3 : "");
                Frame found = shards.askNode(node, arguments, Catalog.encode(note), memory);
                if (found instanceof Frame.Bulk(byte[] encoded)) {
                    reply.raw(encoded);
                    return;
                }
                refusal = found == null ? refusal + ": its node " + node.address() + " does not answer" : found.text();
            }
            throw new CommandException(refusal);
        };
    }

    private void answerHere(Request request, Collection<String> indexes, ReplyWriter reply) {
        if (request.is(1, "DEL")) {
            aggregations.delete(request, indexes, reply, clock.unixMs());
        } else {
            aggregations.read(request, indexes, reply, random.get(), clock.unixMs());
        }
    }

    /**
     * Answers another node with a string that contains the reply for its client.
     *
     * @param note the protocol of the client, and the indexes that it may read
     */
    void answerNode(ClientSession session, Request request, String note, KeyRights rights) {
        List<String> words = Catalog.decode(note);
        List<String> indexes = new ArrayList<>(definitions.readable(rights.queryableKeys()));
        indexes.retainAll(words.subList(1, words.size()));
        replies.answer(session, Shards.NODE_TIMEOUT_MS, (reply, memory) -> {
            CommandException[] refused = new CommandException[1];
            ByteBuf encoded = replies.writeEvicting(writer -> {
                writer.resp3(words.getFirst().equals(RESP3));
                try {
                    answerHere(request, indexes, writer);
                } catch (CommandException refusal) {
                    refused[0] = refusal;
                }
            });
            try {
                if (refused[0] != null) {
                    throw refused[0];
                }
                memory.take(encoded.readableBytes());
                reply.bulk(ByteBufUtil.getBytes(encoded));
            } finally {
                encoded.release();
            }
        });
    }
}
