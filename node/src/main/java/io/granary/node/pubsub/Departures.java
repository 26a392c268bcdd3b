package io.granary.node.pubsub;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Ends the subscriptions of an event loop's closed connections in steps, so that its other clients do not wait. PUBLISH
 * counts such a subscription until its step, as if the node had noticed the disconnect later.
 */
final class Departures {

    private static final int SUBSCRIPTIONS_PER_STEP = 500;

    private final EventLoop loop;
    private final Deque<Subscriber> closed = new ArrayDeque<>();
    private boolean scheduled;

    Departures(EventLoop loop) {
        this.loop = loop;
    }

    void add(Subscriber subscriber) {
        closed.add(subscriber);
        if (!scheduled) {
            step();
        }
    }

    private void step() {
        end(SUBSCRIPTIONS_PER_STEP);
        scheduled = !closed.isEmpty() && !loop.isShuttingDown();
        if (scheduled) {
            // Without a delay, the task would run before the event loop reads from its clients again.
            loop.schedule(this::step, 1, TimeUnit.NANOSECONDS);
        }
    }

    /** Ends up to so many subscriptions now. */
    void end(int subscriptions) {
        for (int i = 0; i < subscriptions && !closed.isEmpty(); i++) {
            if (!closed.getFirst().dropOne()) {
                closed.removeFirst();
            }
        }
    }
}
