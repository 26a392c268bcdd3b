package io.granary.node.standalone;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.netty.channel.Channel;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The order in which the clients of a standalone server leave for its next owner:
 *
 * <ol>
 * <li>one client, a subscriber if there is any. Its state includes the scripts of this node, which the others may call there. If
 * this client is gone before it has left, the next one takes the scripts.
 * <li>the other subscribers. Otherwise they would miss the messages that the others publish there.
 * <li>the others.
 * </ol>
 *
 * Clients wait as long as those before them arrive. A subscriber that does not arrive loses its connection, so that its program notices
 * that it may have missed messages. The next owner checks that the scripts have come ({@link Arrivals}). Only the event loop of the server
 * uses this class.
 */
final class DepartureOrder {

    /** After this time without an arrival, the clients that are on their way are cut off. */
    private static final int PATIENCE_MS = 3000;

    private final int server;
    private final ClientRegistry registry;
    private final BooleanSupplier subscribersIncomplete;
    private final Set<ClientSession> waiting = new LinkedHashSet<>();
    /** The connections of the clients for which the others wait, from their departure to their arrival. */
    private final Set<Channel> underWay = new HashSet<>();
    /** The digest of the scripts that a client has taken with it; empty if this node has none, null if the next client takes them. */
    private @Nullable String sentScripts;
    /** The connection of this client, while it is on its way. */
    private @Nullable Channel carrier;
    /**
     * Whether all subscribers have left. There are no new ones until a client comes, because the present ones run no more requests here.
     */
    private boolean subscribersLeft;
    private boolean looking;
    private boolean progress;

    /** @param subscribersIncomplete whether subscribers from the former owner do not have their subscriptions here yet */
    DepartureOrder(int server, ClientRegistry registry, BooleanSupplier subscribersIncomplete) {
        this.server = server;
        this.registry = registry;
        this.subscribersIncomplete = subscribersIncomplete;
    }

    /** A client of the server has come, or its scripts have. So the next change of the owner is another one than the last. */
    void begin() {
        sentScripts = null;
        carrier = null;
        subscribersLeft = false;
    }

    /** Whether a client may leave now. If not, its session is asked to leave again later. */
    boolean mayGo(ClientSession session) {
        if (carrier == null && (session.subscribed() || !awaitsSubscribers())) {
            return true;
        }
        waiting.add(session);
        if (!looking) {
            looking = true;
            lookLater(session.channel());
        }
        return false;
    }

    private boolean awaitsSubscribers() {
        if (underWay.isEmpty() && !subscribersLeft) {
            // not again for each of thousands of clients
            subscribersLeft = !subscribersIncomplete.getAsBoolean() && !registry.any(this::isSubscriber);
        }
        return !underWay.isEmpty() || !subscribersLeft;
    }

    private boolean isSubscriber(ClientSession session) {
        return session.standaloneServer() == server && !session.atStandaloneReplica() && session.subscribed() && !session.closing();
    }

    /** The digest of the scripts that have left for the next owner; null if the client that leaves now has to take them with it. */
    @Nullable String sentScripts() {
        return sentScripts;
    }

    /**
     * A client leaves. Returns what has to run when it has arrived (true) or is gone (false).
     *
     * @param scripts the digest of the scripts of this node; empty if there are none
     */
    Consumer<Boolean> going(ClientSession session, String scripts) {
        boolean first = sentScripts == null && !scripts.isEmpty();
        sentScripts = scripts;
        if (!first && !session.subscribed()) {
            return _ -> { };
        }
        Channel channel = session.channel();
        underWay.add(channel);
        if (first) {
            carrier = channel;
        }
        return arrived -> {
            // If no client can arrive, the others must not wait while each of them tries in turn.
            progress |= arrived || !first;
            underWay.remove(channel);
            if (carrier == channel) {
                carrier = null;
                sentScripts = arrived ? scripts : null;
            }
            if (first || !awaitsSubscribers()) {
                letGo();
            }
        };
    }

    private void letGo() {
        List<ClientSession> next = List.copyOf(waiting);
        waiting.clear();
        next.forEach(each -> each.relocation().begin());
    }

    private void lookLater(Channel channel) {
        progress = false;
        channel.eventLoop().schedule(() -> look(channel), PATIENCE_MS, TimeUnit.MILLISECONDS);
    }

    private void look(Channel channel) {
        waiting.removeIf(ClientSession::closing);
        if (waiting.isEmpty()) {
            looking = false;
            return;
        }
        if (!progress) {
            carrier = null;
            registry.all().stream().filter(this::isSubscriber).forEach(ClientSession::close);
            List.copyOf(underWay).forEach(Channel::close);
            letGo();
        }
        lookLater(channel);
    }
}
