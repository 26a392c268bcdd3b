package io.granary.node.pubsub;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Messages in the order in which they were published, each with the topic whose subscribers get it. */
final class MessageBatch {

    private static final int INITIAL_SIZE = 16;
    /** After the delivery of a batch, arrays above this size are replaced by smaller ones. */
    private static final int KEPT_SIZE = 1024;

    private Topic[] topics = new Topic[INITIAL_SIZE];
    private Message[] messages = new Message[INITIAL_SIZE];
    private int size;

    int size() {
        return size;
    }

    Topic topic(int i) {
        return topics[i];
    }

    /** Returns null if the subscribers have missed a message. */
    Message message(int i) {
        return messages[i];
    }

    void add(Topic to, @Nullable Message message) {
        if (size == messages.length) {
            topics = Arrays.copyOf(topics, size * 2);
            messages = Arrays.copyOf(messages, size * 2);
        }
        topics[size] = to;
        messages[size++] = message;
    }

    void clear() {
        if (messages.length > KEPT_SIZE) {
            topics = new Topic[INITIAL_SIZE];
            messages = new Message[INITIAL_SIZE];
        } else {
            Arrays.fill(topics, 0, size, null);
            Arrays.fill(messages, 0, size, null);
        }
        size = 0;
    }
}
