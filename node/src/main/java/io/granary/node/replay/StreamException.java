package io.granary.node.replay;

/** Why this node stops applying the stream of its primary. All units before this point are applied completely. */
public final class StreamException extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean needsFullSync;
    private final boolean postponed;

    private StreamException(String reason, boolean needsFullSync) {
        this(reason, needsFullSync, false);
    }

    private StreamException(String reason, boolean needsFullSync, boolean postponed) {
        super(reason, null, false, false);
        this.needsFullSync = needsFullSync;
        this.postponed = postponed;
    }

    /** The bytes are not valid requests, so the beginning of the next request is unknown. */
    public static StreamException unreadable(String reason) {
        return new StreamException(reason, true);
    }

    /** This node understands a request, but cannot apply it. No part of it was applied. */
    static StreamException inapplicable(String reason) {
        return new StreamException(reason, false);
    }

    /** A request cannot be applied now because a script is busy. The stream can resume with this request later. */
    static StreamException postponed() {
        return new StreamException("a busy script holds the keys that the stream changes", false, true);
    }

    /** A change is incomplete or missing here, and the stream has already passed it. */
    static StreamException diverged(String reason) {
        return new StreamException(reason, true);
    }

    /** This node has left the primary meanwhile. */
    public static StreamException superseded() {
        return new StreamException("the link is no longer the current one", false);
    }

    /** Whether the replica needs a full sync, because it cannot resume the stream after the last applied unit. */
    public boolean needsFullSync() {
        return needsFullSync;
    }

    /** Whether the same request can be applied a little later. */
    public boolean isPostponed() {
        return postponed;
    }
}
