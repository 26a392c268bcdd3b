package io.granary.node.process;

/** The answer to a request for memory. */
public enum Grant {

    /** The memory is free. */
    NOW,
    /** The memory is not free, but the consumer can wait for it, or do without it for the time being. */
    LATER,
    /** The consumer has to fail. */
    NEVER
}
