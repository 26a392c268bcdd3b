package io.granary.node.shards;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.network.NodeConnection;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks all shards of the cluster the same question. Each slot is asked for at its owner, and each reply names the slots that it covers.
 * While slots move, some are missing, and are asked for again at their new owners. So each key counts exactly once.
 */
public final class Shards {

    /** How long a single node may need for its answer, unless the client sets a TIMEOUT. */
    public static final long NODE_TIMEOUT_MS = 15_000;

    public static final String TIMED_OUT = "Timeout limit was reached";

    private static final long RETRY_MS = 20;
    private static final long POLL_MS = 50;
    /** The beginning of the error of Redis, Valkey and older releases, which cannot answer a shard's request. */
    private static final String FOREIGN = "ERR unknown subcommand";
    /**
     * The beginnings of errors after which the slots are asked for again: the node still loads, has not heard of the index, cannot confirm
     * what it has read, or does not run Granary.
     */
    private static final List<String> LATER = List.of("UNKNOWNINDEX", "LOADING", "MASTERDOWN", "TRYAGAIN", FOREIGN);
    /** After so many tries, no replica has answered for a node that does not run Granary. */
    private static final int FOREIGN_ROUNDS = 5;

    private static final String UNSERVED = "CLUSTERDOWN Hash slot not served";

    private final Supplier<@Nullable ClusterView> view;
    private final String subcommand;
    private final Local local;
    private final ShardConnections others;
    private final Supplier<ConfirmedReads> reads;
    private final Clock clock;
    private volatile @Nullable Owners known;

    /** This node's part in a question. */
    @FunctionalInterface
    public interface Local {

        /** @param done gets a reply of {@link ServedSlots}, which it releases */
        void search(Request request, SlotQuestion asked, String note, Consumer<ByteBuf> done);

        default boolean writes(Request request) {
            return false;
        }
    }

    /** @param subcommand of CLUSTER, with the arguments {@code slots note command [argument ...]} */
    public Shards(
            String subcommand, Supplier<@Nullable ClusterView> view, Local local, ShardConnections others, Supplier<ConfirmedReads> reads,
            Clock clock) {
        this.subcommand = subcommand;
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

    /** The number of shards that own slots; at least 1. */
    public int count() {
        ClusterView now = view.get();
        return now == null ? 1 : owners(now).size();
    }

    /**
     * Returns the parts of the reply, which together cover some slots. Not for an event loop.
     *
     * @param wanted a node of version 0.7.0 ignores all but its slots, so the caller must filter the part of such a node
     * @param note what the nodes need beside the request
     * @param memory takes the heap for the parts
     * @throws CommandException if a node refuses the request, or if no node answers for some slot in time
     */
    public List<Frame> ask(SlotQuestion wanted, byte[][] request, String note, long timeoutMs, RowMemory memory)
            throws InterruptedException {
        try (ShardQuestion question = new ShardQuestion(request, note, wanted, endNanos(timeoutMs), memory)) {
            return ask(question, timeoutMs);
        }
    }

    private long endNanos(long timeoutMs) {
        return clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    }

    private List<Frame> ask(ShardQuestion question, long timeoutMs) throws InterruptedException {
        List<Frame> found = new ArrayList<>();
        SlotSet missing = question.whole.slots();
        Map<String, SlotSet> migrating = new HashMap<>();
        int round = 0;
        while (!missing.isEmpty()) {
            if (round > 0) {
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
            requireRunning();
            ClusterView now = view.get();
            if (now == null) {
                throw new CommandException(UNSERVED);
            }
            if (isOver(question)) {
                throw unanswered(now, missing, timeoutMs, question);
            }
            for (Part part : askOnce(now, question, missing, round++)) {
                if (part.found instanceof Frame.ErrorFrame error) {
                    if (LATER.stream().noneMatch(error.text()::startsWith)) {
                        throw new CommandException(error.text());
                    }
                    question.failed(error.text());
                    if (round > FOREIGN_ROUNDS && error.text().startsWith(FOREIGN)) {
                        throw new CommandException(
                                UNSERVED + ": a node that does not run Granary, or an older release, owns some of the slots " + missing);
                    }
                } else if (!part.covered.isEmpty()) {
                    found.add(part.found);
                    missing = missing.minus(part.covered);
                    part.migrating.forEach((target, moving) -> migrating.merge(target, moving, SlotSet::plus));
                }
            }
        }
        for (Map.Entry<String, SlotSet> each : migrating.entrySet()) {
            found.add(askTarget(each.getKey(), question.whole.about(each.getValue(), true), question));
        }
        return found;
    }

    private void requireRunning() {
        if (others.isClosed()) {
            throw LaterReplies.STOPPING;
        }
    }

    private boolean isOver(ShardQuestion question) {
        return clock.nanos() - question.endNanos >= 0;
    }

    /** The error after the timeout. It is CLUSTERDOWN only if a node has failed: clients repeat a search that gets this error. */
    private CommandException unanswered(ClusterView now, SlotSet missing, long timeoutMs, ShardQuestion question) {
        boolean failed = owners(now).entrySet().stream()
                .anyMatch(owner -> owner.getKey().isUnreachable() && !owner.getValue().and(missing).isEmpty());
        return new CommandException((failed ? UNSERVED : TIMED_OUT) + ": no node has answered for the slots " + missing
                + " within " + timeoutMs + " ms" + question.reason());
    }

    /** Asks a node for the keys that have moved there already, although their slots have not. */
    private Frame askTarget(String target, SlotQuestion wanted, ShardQuestion question) throws InterruptedException {
        ClusterView now = view.get();
        NodeView node = now == null
                ? null : now.nodes().stream().filter(each -> each.id().toString().equals(target)).findFirst().orElse(null);
        if (now != null && node != null) {
            Part part;
            if (node.id().equals(now.myself().id())) {
                part = askMyself(question, wanted);
            } else {
                Frame reply = askNode(node, question, wanted);
                part = reply == null ? null : part(reply);
            }
            if (part != null && part.found instanceof Frame.ErrorFrame error) {
                if (LATER.stream().noneMatch(error.text()::startsWith)) {
                    throw new CommandException(error.text());
                }
                question.failed(error.text());
            } else if (part != null && part.covered.containsAll(wanted.slots())) {
                return part.found;
            }
        }
        requireRunning();
        throw new CommandException(
                (isOver(question) ? TIMED_OUT : UNSERVED) + ": the slots " + wanted.slots() + " are moving" + question.reason());
    }

    /** Asks a single node. Returns null if it does not answer. */
    public @Nullable Frame askNode(NodeView node, byte[][] request, String note, RowMemory memory) {
        SlotQuestion noSlots = new SlotQuestion(SlotSet.EMPTY, false, NameFilter.ALL);
        try (ShardQuestion question = new ShardQuestion(request, note, noSlots, endNanos(NODE_TIMEOUT_MS), memory)) {
            return askNode(node, question, noSlots);
        }
    }

    private @Nullable Frame askNode(NodeView node, ShardQuestion question, SlotQuestion wanted) {
        List<Asked> asked = new ArrayList<>();
        try {
            begin(node, question, wanted, asked);
            return asked.isEmpty() ? null : await(asked.getFirst(), question);
        } finally {
            close(asked);
        }
    }

    private List<Part> askOnce(ClusterView now, ShardQuestion question, SlotSet missing, int round) throws InterruptedException {
        List<Asked> asked = new ArrayList<>();
        List<Part> parts = new ArrayList<>();
        try {
            SlotSet mine = SlotSet.EMPTY;
            for (Map.Entry<NodeView, SlotSet> owner : owners(now).entrySet()) {
                SlotSet wanted = owner.getValue().and(missing);
                if (wanted.isEmpty()) {
                    continue;
                }
                NodeView primary = owner.getKey();
                if (primary.is(NodeFlag.FAIL) && now.replicasOf(primary.id()).stream().allMatch(NodeView::isUnreachable)) {
                    throw new CommandException(UNSERVED + ": the owner of the slots " + wanted + " has failed, and has no replica");
                }
                if (primary.isUnreachable()) {
                    // its replicas may lack acknowledged writes, so these slots wait for the failover
                    continue;
                }
                NodeView node = question.foreign.contains(primary.id()) ? substitute(now, primary, round) : primary;
                if (node.id().equals(now.myself().id())) {
                    mine = wanted;
                } else {
                    begin(node, question, question.whole.about(wanted, false), asked);
                }
            }
            if (!mine.isEmpty()) {
                Part part = askMyself(question, question.whole.about(mine, false));
                if (part != null) {
                    parts.add(part);
                }
            }
            for (Asked each : asked) {
                Frame reply = await(each, question);
                if (reply != null) {
                    parts.add(part(reply));
                }
                if (reply instanceof Frame.ErrorFrame error && error.text().startsWith(FOREIGN)) {
                    question.foreign.add(each.node.id());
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
        private final SlotQuestion wanted;
        private final NodeConnection connection;
        private boolean answered;

        Asked(NodeView node, SlotQuestion wanted, NodeConnection connection) {
            this.node = node;
            this.wanted = wanted;
            this.connection = connection;
        }
    }

    private void begin(NodeView node, ShardQuestion question, SlotQuestion wanted, List<Asked> asked) {
        try {
            Asked one = new Asked(node, wanted, others.take(node));
            asked.add(one);
            one.connection.guard(question::admit);
            one.connection.begin(question.encode(subcommand, wanted));
        } catch (IOException failure) {
            // asked for again, perhaps at another node
            question.failed(node.address() + ": " + failure.getMessage());
        }
    }

    /** Waits for a reply while the node may send one; null if it does not. */
    private @Nullable Frame await(Asked asked, ShardQuestion question) {
        try {
            // a reply may have come while this node waited for another one
            do {
                Frame reply = asked.connection.poll(POLL_MS);
                if (reply != null) {
                    asked.answered = true;
                    others.give(asked.node, asked.connection);
                    return knowsOnlySlots(asked.wanted, reply)
                            ? askNode(asked.node, question, new SlotQuestion(asked.wanted.slots(), asked.wanted.imported(), NameFilter.ALL))
                            : reply;
                }
                ClusterView now = view.get();
                NodeView present = now == null ? null : now.node(asked.node.id());
                if (present == null || present.isUnreachable()) {
                    return null;
                }
            } while (!isOver(question));
        } catch (IOException failure) {
            question.requireRoom();
            // asked for again, perhaps at another node
            question.failed(asked.node.address() + ": " + failure.getMessage());
        }
        return null;
    }

    /** Whether a node of version 0.7.0 has refused the other parts of a question. */
    private static boolean knowsOnlySlots(SlotQuestion wanted, Frame reply) {
        return !wanted.hasOnlySlots() && reply.isError() && reply.text().equals(SlotQuestion.INVALID.text());
    }

    /** The node that is asked for the slots of a primary that does not run Granary: its replicas in turn, or itself if it has none. */
    private static NodeView substitute(ClusterView now, NodeView primary, int round) {
        List<NodeView> alive = now.replicasOf(primary.id()).stream().filter(node -> !node.isUnreachable()).toList();
        return alive.isEmpty() ? primary : alive.get(round % alive.size());
    }

    private @Nullable Part askMyself(ShardQuestion question, SlotQuestion wanted) throws InterruptedException {
        CompletableFuture<Frame> answer = new CompletableFuture<>();
        Request own = InternalRequests.of(question.request);
        ConfirmedReads confirmed = reads.get();
        int term = confirmed.term();
        ClusterView now = view.get();
        // a replica answers only in place of Redis or Valkey, and has no lease
        boolean waits = confirmed.applies(local.writes(own)) && (now == null || now.myself().isPrimary());
        local.search(own, wanted, question.note, reply -> {
            try {
                answer.complete(decode(reply, question));
            } catch (RuntimeException | Error fault) {
                answer.completeExceptionally(fault);
            }
        });
        try {
            Part part = part(answer.get(Math.max(0, question.endNanos - clock.nanos()), TimeUnit.NANOSECONDS));
            question.requireRoom();
            return !waits || confirmed.await(term, question.endNanos) ? part : null;
        } catch (TimeoutException _) {
            return null;
        } catch (ExecutionException fault) {
            throw new IllegalStateException(fault.getCause());
        }
    }

    /** Releases the reply. */
    private static Frame decode(ByteBuf reply, ShardQuestion question) {
        try {
            question.admit(reply);
        } catch (CommandException full) {
            reply.release();
            return new Frame.ErrorFrame(full.text());
        }
        return Frame.of(List.of(reply));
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
