package io.granary.gossip;

/** Why a primary that can reach a majority of the voters cannot reach another node of its shard. */
public enum Unreachable {
    /** The node's host refuses connections. The process has probably exited, but may still run behind a firewall. */
    REFUSES,
    /** The node has sent nothing on the bus for a second. It is paused, or its machine or network has failed. */
    SILENT
}
