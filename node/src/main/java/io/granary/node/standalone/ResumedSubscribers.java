package io.granary.node.standalone;

import io.granary.node.client.ClientSession;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The subscribers that have a session here, but not yet the subscriptions that they had at the former owner: their requests still have to
 * come. The former owner lets the other clients go as soon as the subscribers have a session. So these clients wait here for the
 * subscriptions. Otherwise the subscribers would miss their messages. Only the event loop of the server uses this class.
 */
final class ResumedSubscribers {

    /** After this time, a subscriber without its subscriptions loses its connection, so that its program notices. */
    private static final int PATIENCE_MS = 3000;

    private final Set<ClientSession> incomplete = new HashSet<>();
    private final List<ClientSession> waiting = new ArrayList<>();

    /** A subscriber has a session now. */
    void begun(ClientSession subscriber) {
        incomplete.add(subscriber);
        Channel channel = subscriber.channel();
        channel.closeFuture().addListener(_ -> complete(subscriber));
        channel.eventLoop().schedule(() -> {
            if (incomplete.contains(subscriber)) {
                subscriber.close();
            }
        }, PATIENCE_MS, TimeUnit.MILLISECONDS);
    }

    /** A subscriber has its subscriptions, or is gone. */
    void complete(ClientSession subscriber) {
        if (incomplete.remove(subscriber) && incomplete.isEmpty()) {
            waiting.forEach(each -> each.suspension().wake());
            waiting.clear();
        }
    }

    boolean anyIncomplete() {
        return !incomplete.isEmpty();
    }

    /** Lets the requests of another client wait if there are such subscribers. */
    void goBefore(ClientSession other) {
        if (anyIncomplete()) {
            other.suspension().suspend();
            waiting.add(other);
        }
    }
}
