package io.granary.node.client;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The hold on the replication log for one client's unsent replies to pops. Only the event loop of the connection uses this class. */
public final class PopReplies {

    /** How long the log waits for a socket that has not taken a reply at once. With io_uring, no socket does. */
    private static final int SOCKET_TIMEOUT_MS = 2;
    /** How long the log waits for a withheld reply. A primary whose disk hangs needs an up-to-date replica for the failover. */
    private static final int WITHHELD_TIMEOUT_MS = 1000;

    private final ClientSession session;
    private @Nullable Runnable hold;
    private @Nullable Future<?> timeout;

    PopReplies(ClientSession session) {
        this.session = session;
    }

    public boolean holdsLog() {
        return hold != null;
    }

    /** Takes over the release of a hold for a reply that is written now. An earlier hold also covers this reply. */
    public void add(@Nullable Runnable release) {
        if (hold == null) {
            hold = release;
        } else if (release != null) {
            release.run();
        }
    }

    /** The replies so far wait for the file or the lease. */
    void withheld() {
        if (hold != null && timeout == null) {
            timeout = after(WITHHELD_TIMEOUT_MS, this::release);
        }
    }

    /** The replies so far were passed to the connection. */
    void sent() {
        Runnable release = hold;
        if (release != null && session.outputBytes() > 0) {
            hold = null;
            Future<?> slow = after(SOCKET_TIMEOUT_MS, release);
            session.output().whenSent(() -> {
                slow.cancel(false);
                release.run();
            });
        }
        release();
    }

    void release() {
        if (timeout != null) {
            timeout.cancel(false);
            timeout = null;
        }
        Runnable release = hold;
        hold = null;
        if (release != null) {
            release.run();
        }
    }

    private Future<?> after(int delayMs, Runnable task) {
        return session.channel().eventLoop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }
}
