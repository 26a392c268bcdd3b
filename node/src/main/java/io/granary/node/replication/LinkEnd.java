package io.granary.node.replication;

import io.granary.node.network.PeerRefusal;

/**
 * The reason why a link to the primary has ended.
 *
 * @param kind decides when and how to connect again
 * @param reason for the log
 * @param refusal what the last answer of a failed handshake means
 */
record LinkEnd(Kind kind, String reason, PeerRefusal refusal) {

    LinkEnd(Kind kind, String reason) {
        this(kind, reason, PeerRefusal.OTHER);
    }

    /** Decides when and how to connect again. */
    enum Kind {
        /** The connection was lost or could not be made. Connect again at once, and then repeatedly. */
        LOST,
        /** The primary cannot serve the request now. Ask it again soon. */
        LATER,
        /** This node cannot use what the primary has sent. Ask again after a delay that grows with each attempt. */
        FAULT,
        /** As {@link #FAULT}, but this node cannot continue from its data: it needs a full sync. */
        NEEDS_FULL_SYNC,
        /** This node no longer follows the primary. */
        SUPERSEDED
    }
}
