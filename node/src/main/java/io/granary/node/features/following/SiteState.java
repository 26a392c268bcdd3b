package io.granary.node.features.following;

import java.util.Locale;

/** What a node of a pair does with the writes of clients. It accepts them only in the first state. */
public enum SiteState {
    /** The epoch belongs to this site. */
    ACTIVE,
    /** The epoch belongs to this site, but this node has restarted. The other site may have begun a later epoch meanwhile. */
    UNCONFIRMED,
    /** The epoch belongs to the other site, and this site follows it. */
    STANDBY,
    /** The epoch belongs to the other site, and this site does not follow it. It may have changes that the other site lacks. */
    CLOSED;

    /** The name in replies and metrics. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
