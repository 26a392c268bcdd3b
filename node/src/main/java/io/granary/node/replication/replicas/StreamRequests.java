package io.granary.node.replication.replicas;

import io.granary.node.replication.CommitNotice;
import io.granary.node.replication.ReplicationLog;
import io.granary.resp.RequestEncoder;

/**
 * The requests that this node itself appends to the log for all replicas. They change no data: pings, questions for offsets, and
 * news of slots.
 */
final class StreamRequests {

    private static final byte[] PING = RequestEncoder.encode("PING");
    private static final byte[] GETACK = RequestEncoder.encode("REPLCONF", "GETACK", "*");

    private final ReplicationLog history;
    private final Runnable wake;
    private boolean held;
    private volatile long toldOffset;
    private volatile long askedOffset;

    /** @param wake makes the senders check for new bytes */
    StreamRequests(ReplicationLog history, Runnable wake) {
        this.history = history;
        this.wake = wake;
    }

    /**
     * Sets whether only changes of data may be appended to the log. Then the offset does not change while clients are paused for a
     * failover. When this method returns, no thread is appending a request of this class.
     */
    synchronized void hold(boolean on) {
        held = on;
    }

    /** Appends a ping, which shows that this node is alive. It is sent with the next bytes. */
    synchronized void ping() {
        if (!held) {
            history.append(PING);
        }
    }

    /** Asks the replicas to acknowledge their offsets at once. Returns false if nothing may be appended now. */
    boolean askForAcknowledgements() {
        return ask(GETACK, false);
    }

    /** As {@link #askForAcknowledgements}, but the caller wakes the senders. */
    synchronized boolean appendQuestion() {
        if (!held) {
            askedOffset = append(GETACK);
        }
        return !held;
    }

    /** Appends a {@link CommitNotice}, which is also a question. Returns false if nothing may be appended now. */
    boolean announceCommit(long offset) {
        return ask(CommitNotice.encode(offset), false);
    }

    /**
     * As {@link #askForAcknowledgements}, but also while only changes may be appended. Used before the end of the log is announced. If the
     * log already ends with such a question, none is added: a replica that has asked twice may have heard of this end, and lead from there.
     */
    synchronized void askLast() {
        if (askedOffset != history.offset()) {
            ask(GETACK, true);
        }
    }

    /** The offset at which the log ends. */
    long offset() {
        return history.offset();
    }

    /** The end of the last request that the replicas must get at once. */
    long toldOffset() {
        return toldOffset;
    }

    /** The end of the last question for the offsets of the replicas. */
    long askedOffset() {
        return askedOffset;
    }

    /** Appends a request that the replicas must get at once. Returns false if nothing may be appended now. */
    boolean tell(byte[] request) {
        synchronized (this) {
            if (held) {
                return false;
            }
            append(request);
        }
        wake.run();
        return true;
    }

    private boolean ask(byte[] question, boolean always) {
        synchronized (this) {
            if (held && !always) {
                return false;
            }
            askedOffset = append(question);
        }
        wake.run();
        return true;
    }

    /**
     * Appends a request and returns its end. Entries that clients append meanwhile lie behind this offset, because the replicas
     * have not been asked about them yet.
     */
    private long append(byte[] request) {
        long end = history.append(request);
        toldOffset = end;
        return end;
    }
}
