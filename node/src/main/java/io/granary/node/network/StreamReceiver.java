package io.granary.node.network;

import io.granary.node.condition.OwnChanges;

/** The receiver of a stream that another node sends over a connection which it has opened as a client. */
public interface StreamReceiver {

    /** The changes of this node that wait while writes are paused. Those of the stream are among them. */
    OwnChanges changes();

    /** Whether the stream has to wait until others have taken what it has changed so far. No lock is held. */
    default boolean waits() {
        return false;
    }

    /** Whether the bytes of a read may be applied. If not, the connection closes. No lock is held. */
    boolean takes();

    /** Whether complete units of the last read are left, because other clients of the event loop have to have their turn first. */
    default boolean hasMore() {
        return false;
    }

    /** The complete units of a read were applied. No lock is held. */
    void readApplied();

    /** The connection has closed, for the given reason. Called once, on its event loop. */
    void ended(String reason);
}
