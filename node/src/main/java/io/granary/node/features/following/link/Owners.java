package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.network.ByteConnection;
import io.granary.node.system.Signal;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import io.granary.slots.SlotTags;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends steps to the owners of their slots. Not thread-safe. After any failure, the steps must be sent again through a new instance. */
final class Owners implements AutoCloseable {

    /** Opens connections to owners, which have begun a copy. */
    interface Dialer {
        ByteConnection dial(NodeView owner) throws IOException;
    }

    /** How many steps an owner has got up to some moment. */
    private record Share(StepConnection connection, long steps) {}

    /** All steps up to some moment. */
    static final class Mark {

        private final List<Share> shares = new ArrayList<>();

        /** Whether the owners and their replicas have all these steps. */
        boolean isDone() {
            return shares.stream().allMatch(share -> share.connection().done() >= share.steps());
        }
    }

    private static final long POLL_MS = 1000;
    private static final SlotTags TAGS = new SlotTags();

    private final Supplier<ClusterView> view;
    private final Dialer dialer;
    private final ByteBufAllocator allocator;
    private final Signal wakeup;
    private final NodeThreads threads;
    private final Map<NodeId, StepConnection> connections = new HashMap<>();
    private final Map<NodeId, ReadConnection> readConnections = new HashMap<>();

    /** @param wakeup is raised when owners reply */
    Owners(LinkServices services, Dialer dialer, Signal wakeup) {
        view = services.view();
        this.dialer = dialer;
        allocator = services.allocator().get();
        this.wakeup = wakeup;
        threads = services.threads();
    }

    /** The connection to the current owner of a slot. */
    StepConnection of(int slot) throws IOException {
        NodeView owner = owner(slot);
        StepConnection known = connections.get(owner.id());
        if (known == null) {
            known = new StepConnection(dialer.dial(owner), allocator, wakeup, threads);
            connections.put(owner.id(), known);
        }
        known.check();
        return known;
    }

    private NodeView owner(int slot) throws StepException {
        NodeView owner = view.get().owner(slot);
        if (owner == null) {
            throw new StepException(new StepRefusal.Retryable("CLUSTERDOWN slot " + slot + " has no owner"));
        }
        return owner;
    }

    /** A connection that reads from the current owner of a slot. */
    ReadConnection reading(int slot) throws IOException {
        NodeView owner = owner(slot);
        ReadConnection known = readConnections.get(owner.id());
        if (known == null) {
            known = new ReadConnection(dialer.dial(owner));
            readConnections.put(owner.id(), known);
        }
        return known;
    }

    /** Waits until the owners have applied all steps. Their replicas may not have them yet. */
    void awaitApplied() throws IOException {
        for (StepConnection connection : connections.values()) {
            connection.sendBarrier();
        }
        await(() -> connections.values().stream().allMatch(StepConnection::hasReachedBarriers));
    }

    /** Waits until the owners and their replicas have all steps. */
    void awaitAll() throws IOException {
        await(mark()::isDone);
    }

    private void await(BooleanSupplier done) throws IOException {
        flush();
        try {
            while (!done.getAsBoolean()) {
                check();
                wakeup.await(POLL_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    /** Makes the owner of a slot refuse all further steps unless it has the one at this position. */
    void require(int slot, long copyNumber, long position) throws IOException {
        StepConnection owner = of(slot);
        owner.begin(slot, 0, copyNumber, position, position);
        // the owner skips it, because it has the position
        owner.write(RequestEncoder.encode("DEL", "{" + TAGS.of(slot) + "}"));
    }

    /** Sends the dictionary of some slots to each of their owners; null turns compression off. */
    void compress(SlotSet slots, byte @Nullable [] dictionary) throws IOException {
        Map<StepConnection, BitSet> shares = new LinkedHashMap<>();
        for (int slot : slots.toArray()) {
            shares.computeIfAbsent(of(slot), _ -> new BitSet()).set(slot);
        }
        for (Map.Entry<StepConnection, BitSet> share : shares.entrySet()) {
            share.getKey().compress(new CompressionEntry(SlotSet.of(share.getValue()), dictionary));
        }
    }

    /** Sends everything that was written. */
    void flush() throws IOException {
        for (StepConnection connection : connections.values()) {
            connection.flush();
        }
    }

    /** Remembers what was sent so far. */
    Mark mark() {
        Mark mark = new Mark();
        connections.values().forEach(connection -> mark.shares.add(new Share(connection, connection.sent())));
        return mark;
    }

    /** Throws an exception if an owner has refused a step, or cannot be reached any more. */
    void check() throws StepException {
        for (StepConnection connection : connections.values()) {
            connection.check();
        }
    }

    @Override
    public void close() {
        connections.values().forEach(StepConnection::close);
        connections.clear();
        readConnections.values().forEach(ReadConnection::close);
        readConnections.clear();
    }
}
