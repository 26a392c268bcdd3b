package io.granary.node;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LingeringClose;
import io.granary.node.network.ClientListener;
import io.granary.node.network.EventLoops;
import io.granary.node.standalone.StandaloneEntrance;
import io.granary.node.system.Clock;
import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Delivers the pending replies of a node that shuts down: its own, and the replies that it forwards from the owner of a server. */
record LastReplies(ClientListener listener, ClientRegistry registry, List<StandaloneEntrance> entrances, EventLoops loops, Clock clock) {

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Returns the number of clients whose replies the sockets have not taken in time. Writes must be paused. Not for an event loop. */
    int deliver(long timeoutNanos) {
        long endNanos = clock.nanos() + timeoutNanos;
        // a client whose connection ends must not reconnect to this node, for example through a shared port
        listener.closeStandalonePorts();
        List<Channel> ending = new ArrayList<>();
        for (StandaloneEntrance entrance : entrances) {
            ending.addAll(entrance.clients());
            entrance.drain();
        }
        // the reply to a blocked client may still be a task of its event loop
        loops.settle();
        List<ClientSession> sessions = new ArrayList<>(registry.all());
        sessions.removeIf(session -> session.follower() != null || session.ofPrimary() || session.monitor() || session.subscribed());
        while (true) {
            sessions.removeIf(session -> !session.hasPendingReplies());
            ending.removeIf(LingeringClose::isOver);
            int waiting = sessions.size() + ending.size();
            if (waiting == 0 || clock.nanos() - endNanos >= 0) {
                // a node that forwards requests into a closed socket would not read the last replies
                registry.all().forEach(session -> session.relocation().dismissIf(ClientSession::standalone));
                return waiting;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
