package io.granary.gossip;

/** Why a primary that reaches a majority of the voters does not reach another node of its shard. */
public enum Unreachable {
    /** The node's host refuses connections. The process has probably ended, but may still run behind a firewall. */
    REFUSES,
    /** The node has sent nothing on the bus for a second. It is paused, or its machine or network has failed. */
    SILENT
}
