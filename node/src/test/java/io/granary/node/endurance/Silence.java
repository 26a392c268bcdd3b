package io.granary.node.endurance;

/** A way in which a node falls silent for the other nodes. Its connections stay open. */
enum Silence {
    /** All threads of the node stand still. */
    PAUSE,
    /** No bytes pass between the node and the others. Clients still reach it, also in the following cases. */
    PARTITION,
    /** The node hears the others, but they do not hear it. */
    MUTE,
    /** The others hear the node, but it does not hear them. */
    DEAF
}
