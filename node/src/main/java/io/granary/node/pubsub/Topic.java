package io.granary.node.pubsub;

import io.granary.slots.roster.Name;

/** A channel, shard channel or pattern. The object lives only for one request or message. */
record Topic(TopicKind kind, Name name) {

    // The JVM would generate the code of these two methods at the first message, which takes milliseconds.

    @Override
    public boolean equals(Object other) {
        return other instanceof Topic topic && kind == topic.kind && name.equals(topic.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }
}
