package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.pubsub.RelayQueue.Wake;
import io.granary.slots.memory.SpinLock;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** When the bus is woken for messages. */
class RelayQueueTest implements Relay {
    private final RelayQueue queue = new RelayQueue(this, new SpinLock(), new DeliveryBacklog(1 << 20));
    private final List<Integer> sent = new ArrayList<>();
    private final Queue<Runnable> periodEnds = new ArrayDeque<>();
    private final Queue<Runnable> afterHeartbeats = new ArrayDeque<>();
    private int wakeUps;
    private int drops;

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

    @Test
    void frequentMessagesWakeTheBusOnceUntilTheyBecomeRare() {
        turn(RelayQueue.FREQUENT_MESSAGES);
        for (int messages : List.of(10, 20, 1)) {
            turns(messages);
            periodEnds.remove().run();
        }
        assertThat(wakeUps).isOne();
        assertThat(periodEnds).isEmpty();
        turn(2);
        assertThat(sent).containsExactly(RelayQueue.FREQUENT_MESSAGES, 10, 20, 1, 2);
    }

    @Test
    void frequentMessagesThatComeOneByOneAreGatheredToo() {
        turns(RelayQueue.ROUNDS_BEFORE_TRIAL + 10);
        wakeUps = 0;
        periodEnds.remove().run();
        turns(10);
        periodEnds.remove().run();
        assertThat(wakeUps).isZero();
        assertThat(sent).endsWith(1, 9, 10);
    }

    @Test
    void aPauseOfThePublishersCostsFewWakeUps() {
        turn(RelayQueue.FREQUENT_MESSAGES);
        periodEnds.remove().run();
        turns(100);
        assertThat(wakeUps).isLessThan(10);
    }

    @Test
    void lessThanOnePercentOfAConversationWaits() {
        int waited = 0;
        for (int i = 1; i <= 1000; i++) {
            turn(1);
            if (sent.size() < i) {
                waited++;
                periodEnds.remove().run();
            }
        }
        assertThat(sent).hasSize(1000).containsOnly(1);
        assertThat(waited).isLessThan(10);
    }

    @Test
    void manyBytesDoNotWaitForThePeriod() {
        turn(RelayQueue.FREQUENT_MESSAGES);
        assertThat(List.of(publish(40_000), publish(40_000))).containsExactly(Wake.NOT, Wake.NOW);
        queue.wake();
        assertThat(sent).endsWith(2);
        assertThat(periodEnds).hasSize(1);
    }

    @Test
    void aLongRoundLeavesRoomForHeartbeatsAndOutlastsItsPeriod() {
        turn(520);
        turn(3);
        assertThat(sent).containsExactly(256);
        periodEnds.remove().run();
        while (!afterHeartbeats.isEmpty()) {
            afterHeartbeats.remove().run();
        }
        assertThat(sent).containsExactly(256, 256, 8, 3);
    }

    @Test
    void aFlushSendsTheRestOfARoundAndAllOfThePeriod() {
        turn(300);
        turn(400);
        queue.flush();
        assertThat(sent).containsExactly(256, 44, 256, 144);
    }

    @Test
    void aFullBacklogDropsMessagesUntilItIsSent() {
        for (int i = 0; i < 5; i++) {
            publish(1 << 20);
        }
        queue.wake();
        turn(1);
        assertThat(sent).containsExactly(2, 1);
        assertThat(drops).isOne();
    }

    /** A turn of an event loop in which its clients publish so many messages. */
    private void turn(int messages) {
        boolean wakes = false;
        for (int i = 0; i < messages; i++) {
            wakes |= publish(10) != Wake.NOT;
        }
        if (wakes) {
            queue.wake();
        }
    }

    /** Turns with one message each. */
    private void turns(int count) {
        for (int i = 0; i < count; i++) {
            turn(1);
        }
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
        wakeUps++;
        task.run();
    }

    @Override
    public void executeLater(Runnable task, long delayMicros) {
        (delayMicros == 0 ? afterHeartbeats : periodEnds).add(task);
    }

    @Override
    public void send(List<Message> messages) {
        sent.add(messages.size());
    }

    @Override
    public void dropped() {
        drops++;
    }
}
