package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.pubsub.RelayQueue.Wake;
import io.granary.slots.memory.SpinLock;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When the bus is woken for messages. */
class RelayQueueTest implements Relay {
    private final RelayQueue queue = new RelayQueue(this, new SpinLock(), new DeliveryBacklog(1 << 20));
    private final List<Integer> sent = new ArrayList<>();

    /** The event loop of the first publisher may be busy with a long command. */
    @Test
    void eachPublisherCanWakeTheBusForAll() {
        assertThat(List.of(publish(10), publish(10))).containsOnly(Wake.LATER);
        queue.wake();
        assertThat(sent).containsExactly(2);
        queue.wake();
        assertThat(sent).containsExactly(2);
    }

    /** A script that publishes much would otherwise fill the backlog. */
    @Test
    void manyBytesDoNotWaitForTheEventLoop() {
        assertThat(List.of(publish(40_000), publish(40_000))).containsExactly(Wake.LATER, Wake.NOW);
        queue.wake();
        assertThat(publish(40_000)).isEqualTo(Wake.LATER);
    }

    private Wake publish(int bytes) {
        return queue.add(Message.of(TopicKind.CHANNEL, new ChannelName(new byte[1]), Unpooled.wrappedBuffer(new byte[bytes]), 0));
    }

    @Override
    public boolean hasReceivers() {
        return true;
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public void executeLater(Runnable task) {
        task.run();
    }

    @Override
    public void send(List<Message> messages) {
        sent.add(messages.size());
    }

    @Override
    public void dropped() {
        throw new AssertionError("messages were dropped");
    }
}
