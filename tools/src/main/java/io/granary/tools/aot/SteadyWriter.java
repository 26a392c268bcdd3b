package io.granary.tools.aot;

import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** A client that writes new keys into one slot until it is closed. It follows redirects, and sends WAIT now and then. */
final class SteadyWriter implements AutoCloseable {

    private static final int REPLY_TIMEOUT_MS = 500;
    private static final int WRITES_PER_WAIT = 4;
    private static final int WAIT_MS = 20;
    private static final long PACE_NANOS = 500_000;

    private final String tag;
    private final List<Address> nodes;
    private int written;
    private volatile boolean closed;

    private SteadyWriter(String tag, List<Address> nodes) {
        this.tag = tag;
        this.nodes = nodes;
    }

    /** Starts to write keys with this hash tag to the first node. If a node fails or refuses a write, the writer tries the next one. */
    static SteadyWriter start(String tag, List<Address> nodes) {
        SteadyWriter writer = new SteadyWriter(tag, nodes);
        Thread.ofPlatform().daemon().name("writer " + tag).start(writer::run);
        return writer;
    }

    private void run() {
        Address node = nodes.getFirst();
        for (int attempt = 1; !closed; attempt++) {
            try {
                writeTo(node);
            } catch (IOException failure) {
                node = failure instanceof ErrorReply moved && moved.is("MOVED")
                        ? Address.parse(moved.getMessage().split(" ", -1)[2]) : nodes.get(attempt % nodes.size());
                LockSupport.parkNanos(PACE_NANOS);
            }
        }
    }

    private void writeTo(Address node) throws IOException {
        try (Connection connection = Connection.open(node, REPLY_TIMEOUT_MS)) {
            while (!closed) {
                connection.call("SET", tag + ":" + written, written);
                if (++written % WRITES_PER_WAIT == 0) {
                    connection.call("WAIT", 1, WAIT_MS);
                }
                LockSupport.parkNanos(PACE_NANOS);
            }
        }
    }

    @Override
    public void close() {
        closed = true;
    }
}
