package io.granary.node.features.source;

import io.granary.node.client.Suspension;
import io.granary.slots.command.CommandException;
import io.granary.sources.SourceKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One load of one key, for all clients that ask for the key meanwhile. */
final class KeyLoad {

    enum End {
        /** The key has the value of the source. */
        STORED,
        /** The source has no row. */
        NO_ROW,
        /** A client has changed the key meanwhile, or the node may not store it. */
        SUPERSEDED,
        FAILED
    }

    private final KeySource source;
    private final SourceKey key;
    private final int slot;
    private final List<Suspension> waiting = new ArrayList<>();
    private @Nullable End end;
    private @Nullable CommandException failure;

    KeyLoad(KeySource source, SourceKey key, int slot) {
        this.source = source;
        this.key = key;
        this.slot = slot;
    }

    KeySource source() {
        return source;
    }

    SourceKey key() {
        return key;
    }

    ByteBuffer name() {
        return ByteBuffer.wrap(key.name());
    }

    int slot() {
        return slot;
    }

    /** How it has ended; null while it runs. */
    synchronized @Nullable End end() {
        return end;
    }

    /** Why it has failed, or null. */
    synchronized @Nullable CommandException failure() {
        return failure;
    }

    /** Wakes a client when the load ends. The client is woken at once if that is so already. */
    void await(Suspension client) {
        synchronized (this) {
            if (end == null) {
                waiting.add(client);
                source.waiting().incrementAndGet();
                return;
            }
        }
        client.wake();
    }

    /** Ends the load, unless it has ended already, and wakes its clients. */
    void end(End how, @Nullable CommandException why) {
        synchronized (this) {
            if (end != null) {
                return;
            }
            end = how;
            failure = why;
        }
        wake();
    }

    /** Lets the waiting clients check again whether this node still serves them. */
    void wake() {
        List<Suspension> woken;
        synchronized (this) {
            woken = List.copyOf(waiting);
            waiting.clear();
        }
        source.waiting().addAndGet(-woken.size());
        woken.forEach(Suspension::wake);
    }
}
