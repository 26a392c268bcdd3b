package io.granary.node.pubsub;

import java.util.List;

/** Sends messages to the other nodes of a cluster. */
public interface Relay {

    /** Whether there are other nodes. From any thread. */
    boolean hasReceivers();

    /** Runs a task soon on the sending thread. From any thread. */
    void execute(Runnable task);

    /** Like {@link #execute}, but after a delay, and after the messages that other nodes have sent meanwhile. */
    void executeLater(Runnable task, long delayMicros);

    /** Sends messages in their order. Called on the sending thread. */
    void send(List<Message> messages);

    /** Reports that messages were dropped because too many were waiting. */
    void dropped();
}
