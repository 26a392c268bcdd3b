package io.granary.node.standalone;

import io.granary.node.client.ClientSession;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32C;

/**
 * Lets the requests of clients from a former owner wait for what other clients bring from there. The former owner keeps the
 * {@link DepartureOrder}, but it cannot know that the requests of a client have run here. So a client waits here for two things:
 *
 * <ul>
 * <li>the scripts of the former owner. One client brings them, and the state of each client has their digest. If they do not come, the
 * client loses its connection: ioredis sends a script once for each connection, and does not expect NOSCRIPT.
 * <li>the subscriptions of the subscribers that already have a session. Otherwise these would miss its messages.
 * </ul>
 *
 * Only the event loop of the server uses this class.
 */
final class Arrivals {

    /** After this time, a client without its scripts or subscriptions loses its connection, so that its program notices. */
    private static final int TIMEOUT_MS = 3000;

    /** A client that is still on its way after so many changes of the owner loses its connection. */
    private static final int DIGESTS_MAX = 16;

    /** The digests of the sets of scripts that this node has, the oldest first. */
    private final SequencedSet<String> digests = new LinkedHashSet<>();
    /** The subscribers that have a session here, but not yet their subscriptions. */
    private final Set<ClientSession> incomplete = new HashSet<>();
    private final Map<ClientSession, SessionState> waiting = new LinkedHashMap<>();

    /** Returns the digest of the requests that load the scripts of this node; empty if there are no scripts. */
    String digestOwn(ByteBuf scripts) {
        if (!scripts.isReadable()) {
            return "";
        }
        CRC32C checksum = new CRC32C();
        checksum.update(scripts.nioBuffer());
        String digest = scripts.readableBytes() + "-" + checksum.getValue();
        remember(digest);
        return digest;
    }

    private void remember(String digest) {
        digests.addLast(digest);
        if (digests.size() > DIGESTS_MAX) {
            digests.removeFirst();
        }
    }

    /** The digests of all that the scripts of this node include. Clients of earlier owners may still be on their way. */
    List<String> digests() {
        return List.copyOf(digests);
    }

    /** A subscriber has a session now. */
    void subscriberBegun(ClientSession subscriber) {
        incomplete.add(subscriber);
        subscriber.channel().closeFuture().addListener(_ -> {
            if (incomplete.remove(subscriber) && incomplete.isEmpty()) {
                wake();
            }
        });
        closeLaterIf(subscriber, () -> incomplete.contains(subscriber));
    }

    /** A client has its subscriptions, and the scripts that it brings are loaded. */
    void complete(ClientSession session, SessionState state) {
        List<String> brought = state.broughtScripts();
        brought.forEach(this::remember);
        if ((incomplete.remove(session) && incomplete.isEmpty()) || !brought.isEmpty()) {
            wake();
        }
        if (!mayRun(state)) {
            session.suspension().suspend();
            waiting.put(session, state);
            session.channel().closeFuture().addListener(_ -> waiting.remove(session));
            closeLaterIf(session, () -> lacksScripts(session));
        }
    }

    boolean anyIncomplete() {
        return !incomplete.isEmpty();
    }

    /** Whether a client waits for the scripts of its former owner. */
    boolean lacksScripts(ClientSession session) {
        SessionState state = waiting.get(session);
        return state != null && !hasScripts(state);
    }

    private boolean hasScripts(SessionState state) {
        return state.neededScripts().isEmpty() || digests.contains(state.neededScripts());
    }

    private boolean mayRun(SessionState state) {
        return hasScripts(state) && (state.subscribed() || incomplete.isEmpty());
    }

    private void wake() {
        waiting.entrySet().removeIf(client -> {
            boolean ready = mayRun(client.getValue());
            if (ready) {
                client.getKey().suspension().wake();
            }
            return ready;
        });
    }

    private static void closeLaterIf(ClientSession session, BooleanSupplier late) {
        session.channel().eventLoop().schedule(() -> {
            if (late.getAsBoolean()) {
                session.close();
            }
        }, TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
}
