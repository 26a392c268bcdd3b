package io.granary.node.routing;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.KeyVisitor;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node runs a request. The decision depends only on the request and a view of the cluster.
 *
 * <p>It has two steps, because the first is enough for nearly every request. {@link #slotOf} computes the slot of all keys.
 * {@link #runsHere} tells whether this node clearly serves the slot: the cluster is up, this node owns the slot, and no slot is
 * migrating. Neither step allocates memory. Otherwise {@link #route} makes the checks of Redis (getNodeByQuery in cluster.c) in
 * the same order, because a client sees the first reason for which its request is refused.
 *
 * <p>Read the view while you hold the lock of the slot. With an older view, this node could accept a write for a slot that it
 * has handed over.
 *
 * <p>An instance belongs to one event loop: it has a buffer for commands whose keys must be searched.
 */
public final class Router {

    /** The request has no keys, so every node can run it. */
    public static final int NO_KEYS = Effects.NO_SLOT;

    /** This code and lower ones stand for keys of several slots. The slot of the first key is {@code CROSS_SLOT - code}. */
    private static final int CROSS_SLOT = -2;

    private final SlotSearch search = new SlotSearch();

    /**
     * The other facts on which the decision depends.
     *
     * @param write whether the command, or for EXEC any queued one, may write
     * @param asking whether the client sent ASKING just before, or the command implies it
     * @param readOnlyClient whether the client sent READONLY
     * @param readsWhenDown {@code cluster-allow-reads-when-down}
     * @param local whether the command works on the keys that this node holds of a migrating slot: MIGRATE
     */
    public record Terms(boolean write, boolean asking, boolean readOnlyClient, boolean readsWhenDown, boolean local) {}

    /** The slot of all keys of the request, {@link #NO_KEYS}, or another negative code that {@link #route} explains. */
    public int slotOf(Request request, Command<?> command) {
        if (command.movableKeys() && request.count() > 1) {
            return search.slotOf(request, command);
        }
        int first = command.firstKey();
        if (first == 0) {
            return NO_KEYS;
        }
        int last = command.lastKey() < 0 ? request.count() + command.lastKey() : command.lastKey();
        if (first >= request.count() || last < first) {
            return NO_KEYS;
        }
        int slot = Slot.of(request.bytes(), request.offset(first), request.length(first));
        int step = command.keyStep();
        for (int key = first + step; key <= last; key += step) {
            if (Slot.of(request.bytes(), request.offset(key), request.length(key)) != slot) {
                return CROSS_SLOT - slot;
            }
        }
        return slot;
    }

    /**
     * Combines the slots of two groups of keys, for the commands of a transaction. Both slots and the result are codes of
     * {@link #slotOf}.
     */
    public static int join(int one, int other) {
        if (one == NO_KEYS) {
            return other;
        }
        return one <= CROSS_SLOT || other == NO_KEYS || one == other ? one : CROSS_SLOT - one;
    }

    /** Whether this node clearly serves the slot, without further checks. {@code slot} is a code of {@link #slotOf}. */
    public static boolean runsHere(ClusterView view, int slot) {
        return slot < 0 ? slot == NO_KEYS : view.ok() && view.isMine(slot) && view.settled();
    }

    /** As {@link #runsHere}, for a read of a client that has sent READONLY. */
    public static boolean readsHere(ClusterView view, int slot) {
        return slot >= 0 && view.ok() && view.settled() && view.isOfMyShard(slot);
    }

    /**
     * Decides where a request for {@code slot} runs, with all checks.
     *
     * @param slot a code of {@link #slotOf} or {@link #join}
     * @param keys counts the request's keys; called at most once, and only for a slot that is migrating
     */
    public static Route route(ClusterView view, int slot, Terms terms, Consumer<KeyCensus> keys) {
        if (slot == NO_KEYS) {
            return new Route.Here(NO_KEYS);
        }
        // Redis checks the slot of the first key before it compares the slots of all keys.
        NodeView owner = view.owner(slot >= 0 ? slot : CROSS_SLOT - slot);
        if (owner == null) {
            return Route.Down.UNBOUND;
        }
        if (slot < 0) {
            return new Route.CrossSlot();
        }
        if (!view.ok()) {
            if (!terms.readsWhenDown()) {
                return Route.Down.CLUSTER;
            }
            if (terms.write()) {
                return Route.Down.READ_ONLY;
            }
        }
        return settle(view, slot, owner, terms, keys);
    }

    /**
     * As {@link #route}, if the keys of an open slot move to its owner. Each of the two nodes serves only the keys that it has.
     *
     * @param restores whether the request delivers a key for MIGRATE
     */
    public static Route routeReversed(ClusterView view, int slot, Terms terms, boolean restores, Consumer<KeyCensus> keys) {
        Route route = route(view, slot, terms, keys);
        if (route instanceof Route.Ask) {
            return restores ? new Route.Here(slot) : new Route.Returning();
        }
        NodeView owner = view.owner(slot);
        boolean imported = route instanceof Route.Here && view.importingFrom(slot) != null && !terms.local() && !restores;
        // the owner has redirected this client before the key returned
        return imported && owner != null && census(keys).missing() > 0 ? new Route.Moved(slot, owner) : route;
    }

    /**
     * Decides where a client belongs that is blocked on keys of a slot. While the slot migrates, the client stays on this node,
     * although a new request might be redirected. Redis does the same (clusterRedirectBlockedClientIfNeeded).
     *
     * @param fromReplica whether a replica of the owner may serve the client, too
     */
    public static Route routeWaiting(ClusterView view, int slot, boolean fromReplica) {
        if (!view.ok()) {
            return Route.Down.CLUSTER;
        }
        NodeView owner = view.owner(slot);
        boolean replicated = fromReplica && owner != null && owner.id().equals(view.myself().primary());
        if (view.isMine(slot) || replicated || view.importingFrom(slot) != null) {
            return new Route.Here(slot);
        }
        return owner == null ? Route.Down.UNBOUND : new Route.Moved(slot, owner);
    }

    private static Route settle(ClusterView view, int slot, NodeView owner, Terms terms, Consumer<KeyCensus> keys) {
        boolean mine = view.isMine(slot);
        NodeView target = view.migratingTo(slot);
        if (terms.local() && (mine ? target : view.importingFrom(slot)) != null) {
            return new Route.Here(slot);
        }
        if (mine && target != null) {
            KeyCensus census = census(keys);
            if (census.crosses()) {
                return new Route.TryAgain();
            }
            if (census.missing() > 0) {
                return census.held() > 0 ? new Route.TryAgain() : new Route.Ask(slot, target);
            }
        } else if (view.importingFrom(slot) != null && terms.asking()) {
            KeyCensus census = census(keys);
            return census.crosses() || (census.several() && census.missing() > 0) ? new Route.TryAgain() : new Route.Here(slot);
        }
        boolean replicated = terms.readOnlyClient() && !terms.write() && owner.id().equals(view.myself().primary());
        return mine || replicated ? new Route.Here(slot) : new Route.Moved(slot, owner);
    }

    private static KeyCensus census(Consumer<KeyCensus> keys) {
        KeyCensus census = new KeyCensus();
        keys.accept(census);
        return census;
    }

    /** Finds the slot of keys whose places the command has to work out from the request. */
    private static final class SlotSearch implements KeyVisitor {

        private @Nullable Request request;
        private int slot;

        int slotOf(Request searched, Command<?> command) {
            request = searched;
            slot = NO_KEYS;
            command.keys(searched, this);
            request = null;
            return slot;
        }

        @Override
        public void visit(int argument, int keyFlags) {
            Request searched = Objects.requireNonNull(request);
            slot = join(slot, Slot.of(searched.bytes(), searched.offset(argument), searched.length(argument)));
        }
    }
}
