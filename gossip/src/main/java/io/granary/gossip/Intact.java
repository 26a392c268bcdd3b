package io.granary.gossip;

/** Whether a node still has all writes that it has confirmed to a primary, or acknowledged as one. */
public enum Intact {
    /** It may have lost some of them. */
    NO,
    /** It has them according to its files, which is wrong if the data directory was rolled back. */
    RESTARTED,
    /** Its current process has caught up with the shard. */
    YES;

    /** What the nodes file says about the data files. */
    public enum Mark {
        NONE,
        /** They are intact after a clean shutdown. */
        SAVED,
        /** They are intact even after a power failure. */
        SYNCED
    }
}
