package io.granary.node.tracking;

import io.granary.node.client.ClientSession;
import io.granary.node.client.KeyTracking;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.SlotCall;
import io.netty.channel.EventLoop;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client that caches keys. Its invalidation messages are written by the event loop of the client that receives them. That is
 * the client itself, or the one in its REDIRECT option. As in Redis, invalidations by the client's own command come after the
 * reply.
 */
final class TrackedClient implements KeyTracking {

    private static final List<List<byte[]>> FLUSH = List.of(Invalidations.ALL);

    private final Tracking tracking;
    private final ClientSession session;
    private final Invalidations pending;
    private volatile TrackingOptions options;
    private volatile boolean broken;
    /** Whether CLIENT CACHING was given for the next command. */
    private boolean cachingGiven;

    TrackedClient(Tracking tracking, ClientSession session, TrackingOptions options, Invalidations pending) {
        this.tracking = tracking;
        this.session = session;
        this.options = options;
        this.pending = pending;
    }

    ClientSession session() {
        return session;
    }

    TrackingOptions options() {
        return options;
    }

    void options(TrackingOptions now) {
        options = now;
        broken = false;
    }

    boolean cachingGiven() {
        return cachingGiven;
    }

    void giveCaching() {
        cachingGiven = true;
    }

    @Override
    public long redirect() {
        return options.redirect();
    }

    @Override
    public boolean isBroken() {
        return broken;
    }

    @Override
    public boolean isBroadcast() {
        return options.broadcast();
    }

    // ---- the client's commands ----

    @Override
    public void requestsCame() {
        if (options.broadcast()) {
            tracking.tellBroadcasts();
        }
    }

    @Override
    public void commandBegins(ReplyWriter reply) {
        if (redirect() == 0) {
            write(pending.take(), session, reply);
        }
    }

    @Override
    public boolean keepsKeysOf(Command<?> command) {
        boolean wanted = options.optIn() ? cachingGiven : !options.optOut() || !cachingGiven;
        return wanted && !options.broadcast() && !command.is(CommandFlag.PUBSUB);
    }

    @Override
    public void read(Command<?> command, SlotCall call) {
        if (command.hasOneKey()) {
            tracking.remember(this, call, command.firstKey());
        } else {
            command.keys(call.request(), (argument, _) -> tracking.remember(this, call, argument));
        }
    }

    @Override
    public void commandEnded(@Nullable Command<?> command, ReplyWriter reply) {
        tracking.limit();
        commandBegins(reply);
        if (cachingGiven && !session.transaction().open() && (command == null || !command.fullName().startsWith("client|"))) {
            cachingGiven = false;
        }
    }

    @Override
    public void end() {
        tracking.end(this);
        session.tracking(null);
    }

    // ---- messages for it ----

    /** Sends the client invalidations of keys, or {@link Invalidations#ALL}. From any thread, which may hold locks. */
    void tell(List<byte[]> keys) {
        if (keys.isEmpty() || (redirect() == 0 && !session.resp3()) || !pending.add(keys)) {
            return;
        }
        ClientSession receiver = receiver();
        if (receiver == null) {
            loop(session).execute(this::tellBroken);
        } else if (receiver != session || !session.isRunning()) {
            loop(receiver).execute(() -> deliver(receiver));
        }
    }

    /** Tells the client to drop all keys. If the client's own command has flushed the data, this message comes before the reply. */
    void tellOfFlush() {
        if (redirect() != 0 || !session.resp3() || !session.pushes().insert(reply -> write(FLUSH, session, reply))) {
            tell(Invalidations.ALL);
        }
    }

    private static EventLoop loop(ClientSession session) {
        return session.channel().eventLoop();
    }

    private @Nullable ClientSession receiver() {
        return redirect() == 0 ? session : tracking.find(redirect());
    }

    private void deliver(ClientSession receiver) {
        List<List<byte[]>> messages = pending.take();
        if (!messages.isEmpty()) {
            receiver.pushes().write(reply -> write(messages, receiver, reply));
        }
    }

    /** Writes invalidation messages. A RESP2 client gets them as messages of a channel, and only if it has a subscription. */
    private static void write(List<List<byte[]>> messages, ClientSession receiver, ReplyWriter reply) {
        if (!receiver.resp3() && !receiver.subscribed()) {
            return;
        }
        for (List<byte[]> keys : messages) {
            reply.push(receiver.resp3() ? 2 : 3);
            if (!receiver.resp3()) {
                reply.bulk("message");
            }
            reply.bulk(receiver.resp3() ? "invalidate" : "__redis__:invalidate");
            if (keys == Invalidations.ALL) {
                reply.nullBulk();
            } else {
                reply.array(keys.size());
                keys.forEach(reply::bulk);
            }
        }
    }

    private void tellBroken() {
        broken = true;
        pending.take();
        if (session.resp3()) {
            session.pushes().write(reply -> {
                reply.push(2);
                reply.bulk("tracking-redir-broken");
                reply.integer(redirect());
            });
        }
    }
}
