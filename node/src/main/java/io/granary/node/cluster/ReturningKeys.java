package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.condition.KeyMoves;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps a slot of this primary open while another node, the holder, still has keys of it, and closes the slot when they have arrived.
 *
 * <p>PROBLEM. {@code redis-cli --cluster fix} gives a half-migrated slot to the node with the most keys, closes it there, and only then
 * moves the other keys. In between, the owner would report these keys as missing, and create them again.
 *
 * <p>RULE. The owner acknowledges these commands, but the slot stays MIGRATING to the holder, and the migration is {@linkplain
 * KeyMoves#reverse reversed}. The owner polls the holder with commands that Redis and Valkey know, too. Only the open slot survives a
 * restart or a failover, which leaves an ordinary interrupted migration.
 *
 * <p>A former owner would delete its keys of a closed slot when it sees the claim of the new one. The new owner therefore withholds its
 * claim until it has opened the slot there.
 *
 * <p>A holder that does not answer, or that refuses the login, is awaited without a timeout. Only an operator gives up its keys.
 */
final class ReturningKeys implements AutoCloseable {

    private static final long MIN_POLL_MS = 10;
    private static final long MAX_POLL_MS = 1000;
    /** The result of a poll that has no answer yet. */
    private static final long UNKNOWN = -1;

    /** A holder has refused this node's credentials or one of its commands. The message says what an operator has to do. */
    static final class AccessDenied extends Exception {

        private static final long serialVersionUID = 1L;

        private AccessDenied(NodeView holder, NodeConnection.Refusal refusal) {
            super("Node " + holder.address() + " may have keys of this slot, but refuses this node (" + refusal.text()
                    + "). Set masterauth, and allow CLUSTER for masteruser", refusal);
        }
    }

    private final Supplier<ClusterView> view;
    private final KeyMoves moves;
    private final NodeConnector connector;
    private final IntPredicate announce;
    private final IntConsumer close;
    private final NodeLog log;
    private final ExecutorService poller;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Set<Integer> withheld = ConcurrentHashMap.newKeySet();

    /**
     * @param announce tries to announce the withheld claim of a slot, and returns whether it has
     * @param close closes a slot whose holder has no keys left, and returns when it has
     */
    ReturningKeys(
            Supplier<ClusterView> view, KeyMoves moves, NodeConnector connector, IntPredicate announce, IntConsumer close, NodeLog log,
            NodeThreads threads) {
        this.view = view;
        this.moves = moves;
        this.connector = connector;
        this.announce = announce;
        this.close = close;
        this.log = log;
        poller = threads.vital().serial("returning-keys");
    }

    /** Whether the holder of a slot may still have keys. Not for an event loop. */
    boolean areAwaited(int slot) throws AccessDenied {
        try (Holders holders = new Holders()) {
            return holders.keysOf(slot) != 0;
        }
    }

    /** Records that the claim of a slot waits for its holder. {@link #watch} must follow. */
    void withhold(int slot) {
        withheld.add(slot);
    }

    /** Polls the holders until each reversed slot is closed. Returns at once. */
    void watch() {
        if (!awaitedSlots().isEmpty() && scheduled.compareAndSet(false, true)) {
            try {
                poller.execute(this::poll);
            } catch (RejectedExecutionException _) {
                // the node stops
            }
        }
    }

    private List<Integer> awaitedSlots() {
        ClusterView now = view.get();
        Stream<Integer> reversed = now.migrating().keySet().stream().filter(slot -> now.isMine(slot) && moves.isReversed(slot));
        return Stream.concat(withheld.stream(), reversed).distinct().toList();
    }

    /** Polls often while keys arrive, and backs off while no tool moves them. */
    private void poll() {
        scheduled.set(false);
        long pauseMs = MIN_POLL_MS;
        long before = 0;
        Set<Integer> denied = new HashSet<>();
        try (Holders holders = new Holders()) {
            for (List<Integer> slots = awaitedSlots(); !slots.isEmpty() && !poller.isShutdown(); slots = awaitedSlots()) {
                long left = 0;
                for (int slot : slots) {
                    try {
                        left += advance(holders, slot);
                    } catch (AccessDenied failure) {
                        if (denied.add(slot)) {
                            log.warning("Slot " + slot + " stays open: " + failure.getMessage());
                        }
                    }
                }
                pauseMs = left == before ? Math.min(pauseMs + 1 + (pauseMs / 10), MAX_POLL_MS) : MIN_POLL_MS;
                before = left;
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
            }
        }
    }

    /** Announces the claim of a slot or closes it, if that is safe now. Returns the number of keys that the holder has reported. */
    private long advance(Holders holders, int slot) throws AccessDenied {
        if (withheld.remove(slot)) {
            boolean announced = false;
            try {
                announced = holders.open(slot) != UNKNOWN && announce.test(slot);
            } finally {
                if (!announced) {
                    withheld.add(slot);
                }
            }
            return 0;
        }
        long keys = holders.keysOf(slot);
        if (keys == 0) {
            close.accept(slot);
        }
        return keys;
    }

    private interface Request {

        long send(NodeConnection holder) throws IOException;
    }

    /** The connections of one thread. */
    private final class Holders implements AutoCloseable {

        private final Map<NodeId, NodeConnection> connections = new HashMap<>();

        /**
         * Counts the keys of a slot at its holder. If there are none, ends the holder's import and counts again: a client that was
         * redirected there earlier could otherwise still create a key.
         */
        long keysOf(int slot) throws AccessDenied {
            return ask(slot, holder -> {
                long keys = count(holder, slot);
                if (keys != 0) {
                    return keys;
                }
                if (holder.order("CLUSTER", "NODES").contains("[" + slot + "-<-")) {
                    holder.order("CLUSTER", "SETSLOT", Integer.toString(slot), "STABLE");
                }
                return count(holder, slot);
            });
        }

        private static long count(NodeConnection holder, int slot) throws IOException {
            // a holder that has just restarted may lack keys that its replica has
            return holder.order("CLUSTER", "INFO").contains("cluster_state:ok")
                    ? Long.parseLong(holder.order("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot))) : UNKNOWN;
        }

        /** Makes a slot MIGRATING at a holder that still owns it. Returns 0 when a claim would delete no keys there. */
        long open(int slot) throws AccessDenied {
            NodeView myself = view.get().myself();
            return !myself.isPrimary() ? 0 : ask(slot, holder -> {
                try {
                    holder.order("CLUSTER", "SETSLOT", Integer.toString(slot), "MIGRATING", myself.id().hex());
                } catch (NodeConnection.Refusal refusal) {
                    if (!refusal.text().contains("not the owner")) {
                        throw refusal;
                    }
                }
                return 0;
            });
        }

        /** Returns 0 if there is no holder to wait for. */
        private long ask(int slot, Request request) throws AccessDenied {
            ClusterView now = view.get();
            NodeView holder = now.migratingTo(slot);
            // a primary joins another shard only without keys
            if (holder == null || now.myself().id().equals(holder.primary())) {
                return 0;
            }
            try {
                return holder.isUnreachable() ? UNKNOWN : request.send(connectionTo(holder));
            } catch (IOException | RejectedExecutionException failure) {
                NodeConnection broken = connections.remove(holder.id());
                if (broken != null) {
                    broken.close();
                }
                if (failure instanceof NodeConnection.Refusal refusal && refusal.kind().concernsLogin()) {
                    throw new AccessDenied(holder, refusal);
                }
                return UNKNOWN;
            }
        }

        private NodeConnection connectionTo(NodeView holder) throws IOException {
            if (!connections.containsKey(holder.id())) {
                connections.put(holder.id(), connector.openWithAnyPassword(holder));
            }
            return Objects.requireNonNull(connections.get(holder.id()));
        }

        @Override
        public void close() {
            connections.values().forEach(NodeConnection::close);
        }
    }

    @Override
    public void close() {
        poller.shutdownNow();
        poller.close();
    }
}
