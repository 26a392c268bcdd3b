package io.granary.node.features.search;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.modules.search.NodeSearch;
import io.granary.modules.search.rows.RowMemory;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.network.NodeConnection;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks all shards of the cluster the same question. Each slot is asked for at its owner, and each reply names the slots that it covers. While
 * slots move, some are missing, and are asked for again at their new owners. So each key counts exactly once.
 */
final class Shards {

    /** How long a single node may need for its answer. */
    static final long NODE_TIMEOUT_MS = 15_000;

    private static final long RETRY_MS = 20;
    private static final long POLL_MS = 50;
    private static final int FRAME_BYTES = 40;
    /** The beginning of the error of a node whose version cannot search. */
    private static final String OLD = "ERR unknown subcommand";
    /**
     * The beginnings of errors of nodes that will answer later, or whose replica may answer: they still load, have not heard of the index,
     * cannot confirm what they have read, or are of an older version.
     */
    private static final List<String> LATER = List.of(NodeSearch.UNKNOWN, "LOADING", "MASTERDOWN", "TRYAGAIN", OLD);
    /** After so many tries, no replica has answered for a node of an older version. */
    private static final int OLD_ROUNDS = 5;

    private static final String UNSERVED = "CLUSTERDOWN Hash slot not served";

    private final Supplier<@Nullable ClusterView> view;
    private final LocalSearches local;
    private final ShardConnections others;
    private final Supplier<ConfirmedReads> reads;
    private final Clock clock;
    private volatile @Nullable Owners known;

    Shards(
            Supplier<@Nullable ClusterView> view, LocalSearches local, ShardConnections others, Supplier<ConfirmedReads> reads,
            Clock clock) {
        this.reads = reads;
        this.view = view;
        this.local = local;
        this.others = others;
        this.clock = clock;
    }

    /**
     * The reply of a node.
     *
     * @param covered the slots that it covers
     * @param migrating the slots among them whose keys move one by one, by the name of the node that gets them
     */
    private record Part(SlotSet covered, Map<String, SlotSet> migrating, Frame found) {}

    /**
     * Returns the parts of the reply, which together cover all slots. Not for an event loop.
     *
     * @param statistics for scores: see {@link NodeSearch#run}
     * @param memory takes the heap for the parts
     * @throws CommandException if a node refuses the request, or if no node answers for some slot in time
     */
    List<Frame> ask(byte[][] request, String statistics, long timeoutMs, RowMemory memory) throws InterruptedException {
        long endNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        List<Frame> found = new ArrayList<>();
        SlotSet missing = SlotSet.ALL;
        Map<String, SlotSet> migrating = new HashMap<>();
        String refusal = "";
        int round = 0;
        while (!missing.isEmpty()) {
            if (round > 0) {
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
            if (others.isClosed()) {
                throw new CommandException(UNSERVED + ": this node stops");
            }
            long leftMs = Math.ceilDiv(endNanos - clock.nanos(), TimeUnit.MILLISECONDS.toNanos(1));
            if (leftMs <= 0) {
                throw new CommandException(UNSERVED + ": no node has answered for the slots " + missing + refusal);
            }
            for (Part part : askOnce(request, statistics, missing, round++, (int) leftMs)) {
                if (part.found instanceof Frame.ErrorFrame error) {
                    if (LATER.stream().noneMatch(error.text()::startsWith)) {
                        throw new CommandException(error.text());
                    }
                    refusal = " (" + error.text() + ")";
                    if (round > OLD_ROUNDS && error.text().startsWith(OLD)) {
                        throw new CommandException(UNSERVED + ": a node of an older version, which cannot search, owns some of the slots " + missing);
                    }
                } else if (!part.covered.isEmpty()) {
                    memory.take(bytes(part.found));
                    found.add(part.found);
                    missing = missing.minus(part.covered);
                    part.migrating.forEach((target, slots) -> migrating.merge(target, slots, SlotSet::plus));
                }
            }
        }
        for (Map.Entry<String, SlotSet> each : migrating.entrySet()) {
            Frame moved = askTarget(each.getKey(), new SlotQuestion(each.getValue(), true), request, statistics, endNanos);
            memory.take(bytes(moved));
            found.add(moved);
        }
        return found;
    }

    /** Asks a node for the keys that have moved there already, although their slots have not. */
    private Frame askTarget(String target, SlotQuestion wanted, byte[][] request, String statistics, long endNanos) throws InterruptedException {
        ClusterView now = view.get();
        NodeView node = now == null ? null : now.nodes().stream().filter(each -> each.id().toString().equals(target)).findFirst().orElse(null);
        if (now != null && node != null) {
            List<Asked> asked = new ArrayList<>();
            Part part;
            if (node.id().equals(now.myself().id())) {
                part = askMyself(request, statistics, wanted, endNanos);
            } else {
                begin(node, request, statistics, wanted, asked);
                Frame reply = asked.isEmpty() ? null : await(asked.getFirst(), endNanos);
                part = reply == null ? null : part(reply);
                close(asked);
            }
            if (part != null && part.covered.containsAll(wanted.slots()) && !part.found.isError()) {
                return part.found;
            }
        }
        throw new CommandException(UNSERVED + ": the slots " + wanted.slots() + " are moving");
    }

    /** Asks a single node. Returns null if it does not answer. */
    @Nullable Frame askNode(NodeView node, byte[][] request, String note) {
        List<Asked> asked = new ArrayList<>();
        begin(node, request, note, new SlotQuestion(SlotSet.EMPTY, false), asked);
        try {
            return asked.isEmpty() ? null : await(asked.getFirst(), clock.nanos() + TimeUnit.MILLISECONDS.toNanos(NODE_TIMEOUT_MS));
        } finally {
            close(asked);
        }
    }

    /** The heap that a reply occupies, approximately. */
    private static long bytes(Frame frame) {
        return switch (frame) {
            case Frame.Bulk text -> FRAME_BYTES + text.bytes().length;
            case Frame.Array(var items) -> FRAME_BYTES + items.stream().mapToLong(Shards::bytes).sum();
            default -> FRAME_BYTES;
        };
    }

    /** @param round if it is not the first one, replicas answer for primaries that have failed */
    private List<Part> askOnce(byte[][] request, String statistics, SlotSet missing, int round, int timeoutMs) throws InterruptedException {
        ClusterView now = view.get();
        if (now == null) {
            throw new CommandException(UNSERVED);
        }
        long endNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        List<Asked> asked = new ArrayList<>();
        List<Part> parts = new ArrayList<>();
        try {
            SlotSet mine = SlotSet.EMPTY;
            for (Map.Entry<NodeView, SlotSet> owner : owners(now).entrySet()) {
                SlotSet wanted = owner.getValue().and(missing);
                if (wanted.isEmpty()) {
                    continue;
                }
                NodeView node = serving(now, owner.getKey(), round);
                if (node.is(NodeFlag.FAIL)) {
                    throw new CommandException(UNSERVED + ": the owner of the slots " + wanted + " has failed, and has no replica");
                }
                if (node.id().equals(now.myself().id())) {
                    mine = wanted;
                } else {
                    begin(node, request, statistics, new SlotQuestion(wanted, false), asked);
                }
            }
            if (!mine.isEmpty()) {
                Part part = askMyself(request, statistics, new SlotQuestion(mine, false), endNanos);
                if (part != null) {
                    parts.add(part);
                }
            }
            for (Asked each : asked) {
                Frame reply = await(each, endNanos);
                if (reply != null) {
                    parts.add(part(reply));
                }
            }
        } finally {
            close(asked);
        }
        return parts;
    }

    /** Closes the connections on which a reply may still come. */
    private static void close(List<Asked> asked) {
        asked.forEach(each -> {
            if (!each.answered) {
                each.connection.close();
            }
        });
    }

    /** The slots of each owner. It changes rarely, and computing it takes longer than a short search. */
    private Map<NodeView, SlotSet> owners(ClusterView now) {
        Owners latest = known;
        if (latest == null || latest.view != now) {
            Map<NodeView, BitSet> slots = new HashMap<>();
            for (ClusterView.OwnedRange range : now.ranges()) {
                slots.computeIfAbsent(range.owner(), _ -> new BitSet()).set(range.first(), range.last() + 1);
            }
            Map<NodeView, SlotSet> sets = new HashMap<>();
            slots.forEach((owner, owned) -> sets.put(owner, SlotSet.of(owned)));
            latest = new Owners(now, sets);
            known = latest;
        }
        if (latest.slots.values().stream().mapToInt(SlotSet::size).sum() < Slot.COUNT) {
            throw new CommandException(UNSERVED + ": some slots have no owner");
        }
        return latest.slots;
    }

    private record Owners(ClusterView view, Map<NodeView, SlotSet> slots) {}

    /** Another node that has got the request. */
    private static final class Asked {

        private final NodeView node;
        private final NodeConnection connection;
        private boolean answered;

        Asked(NodeView node, NodeConnection connection) {
            this.node = node;
            this.connection = connection;
        }
    }

    private void begin(NodeView node, byte[][] request, String statistics, SlotQuestion wanted, List<Asked> asked) {
        byte[][] whole = new byte[request.length + 4][];
        whole[0] = bytes("CLUSTER");
        whole[1] = bytes("SEARCH");
        whole[2] = bytes(wanted.toString());
        whole[3] = bytes(statistics);
        System.arraycopy(request, 0, whole, 4, request.length);
        try {
            Asked one = new Asked(node, others.take(node));
            asked.add(one);
            one.connection.begin(RequestEncoder.encode(whole));
        } catch (IOException _) {
            // asked for again, perhaps at another node
        }
    }

    /** Waits for a reply while the node may send one; null if it does not. */
    private @Nullable Frame await(Asked asked, long endNanos) {
        try {
            while (clock.nanos() - endNanos < 0) {
                Frame reply = asked.connection.poll(POLL_MS);
                if (reply != null) {
                    asked.answered = true;
                    others.give(asked.node, asked.connection);
                    return reply;
                }
                ClusterView now = view.get();
                NodeView present = now == null ? null : now.node(asked.node.id());
                if (present == null || hasFailed(present)) {
                    return null;
                }
            }
        } catch (IOException _) {
            // asked for again, perhaps at another node
        }
        return null;
    }

    private static boolean hasFailed(NodeView node) {
        return node.is(NodeFlag.FAIL) || node.is(NodeFlag.PFAIL);
    }

    /** The node that is asked for the slots of a primary. The first round asks the primary, and later rounds its replicas in turn. */
    private static NodeView serving(ClusterView now, NodeView primary, int round) {
        if (round == 0 && !hasFailed(primary)) {
            return primary;
        }
        // a primary that is only slow, or has handed over slots, has its turn again
        List<NodeView> alive = Stream.concat(Stream.of(primary), now.replicasOf(primary.id()).stream())
                .filter(node -> !hasFailed(node)).toList();
        return alive.isEmpty() ? primary : alive.get(round % alive.size());
    }

    private @Nullable Part askMyself(byte[][] request, String statistics, SlotQuestion wanted, long endNanos) throws InterruptedException {
        CompletableFuture<Frame> answer = new CompletableFuture<>();
        Request own = InternalRequests.of(request);
        ConfirmedReads confirmed = reads.get();
        int term = confirmed.term();
        boolean waits = confirmed.applies(LocalSearches.deletes(own));
        local.search(own, wanted, statistics, reply -> {
            try {
                answer.complete(Frame.of(List.of(reply)));
            } catch (RuntimeException | Error fault) {
                answer.completeExceptionally(fault);
            }
        });
        try {
            Part part = part(answer.get(Math.max(0, endNanos - clock.nanos()), TimeUnit.NANOSECONDS));
            return !waits || confirmed.await(term, endNanos) ? part : null;
        } catch (TimeoutException _) {
            return null;
        } catch (ExecutionException fault) {
            throw new IllegalStateException(fault.getCause());
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static Part part(Frame reply) {
        if (!(reply instanceof Frame.Array(var items)) || items.size() != 3 || !(items.get(1) instanceof Frame.Array(var targets))) {
            return new Part(SlotSet.EMPTY, Map.of(), reply);
        }
        Map<String, SlotSet> migrating = new HashMap<>();
        for (int i = 0; i + 1 < targets.size(); i += 2) {
            migrating.put(targets.get(i).text(), SlotQuestion.slots(targets.get(i + 1).text()));
        }
        return new Part(SlotQuestion.slots(items.getFirst().text()), migrating, items.getLast());
    }
}
