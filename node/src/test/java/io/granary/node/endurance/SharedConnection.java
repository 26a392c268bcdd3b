package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.fault.NodeThreads;
import io.granary.slots.kit.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

/**
 * Sends requests on one connection at a fixed rate, without waiting for replies, as the callers of Lettuce or ioredis do. Two of three
 * requests append their own number to a list, and the third reads the last element.
 */
final class SharedConnection {

    private static final int REPLY_MS_MAX = 60_000;

    private final String list;
    private final Connection connection;
    private final List<Long> sentNanos = new CopyOnWriteArrayList<>();
    private final List<Reply> replies = new CopyOnWriteArrayList<>();
    private final Semaphore unanswered = new Semaphore(0);
    private final Thread sender;
    private final Thread receiver;
    private volatile boolean ending;

    private record Reply(String text, Duration latency) {}

    SharedConnection(int port, String list, int periodMs) {
        this.list = list;
        connection = Connection.raw(port).timeoutMs(REPLY_MS_MAX);
        sender = Thread.startVirtualThread(() -> send(periodMs));
        receiver = Thread.startVirtualThread(this::receive);
    }

    private static boolean isRead(int number) {
        return number % 3 == 2;
    }

    private void send(int periodMs) {
        for (int number = 0; !ending; number++) {
            sentNanos.add(System.nanoTime());
            connection.request(isRead(number) ? new String[] {"LINDEX", list, "-1"} : new String[] {"RPUSH", list, "" + number});
            unanswered.release();
            Pause.ms(periodMs);
        }
        unanswered.release();
    }

    private void receive() {
        for (unanswered.acquireUninterruptibly(); replies.size() < sentNanos.size(); unanswered.acquireUninterruptibly()) {
            replies.add(new Reply(connection.reply(), Duration.ofNanos(System.nanoTime() - sentNanos.get(replies.size()))));
        }
    }

    /** Stops sending, and requires one reply for each request. */
    void end() {
        ending = true;
        NodeThreads.joinUninterruptibly(sender);
        NodeThreads.joinUninterruptibly(receiver);
        assertThat(replies).hasSameSizeAs(sentNanos);
        assertThat(connection.cli("ECHO", "last")).isEqualTo("\"last\"");
        connection.close();
    }

    long count(String error) {
        return replies.stream().filter(reply -> reply.text().startsWith("(error) " + error)).count();
    }

    Duration medianLatency() {
        return replies.stream().map(Reply::latency).sorted().toList().get(replies.size() / 2);
    }

    /** Requires that each reply agrees with the list as a node has it in the end. */
    void requireTruthfulReplies(int port) {
        List<String> elements;
        try (Connection reader = Connection.raw(port)) {
            elements = reader.cli("LRANGE", list, "0", "-1").lines().map(line -> line.replaceAll(".*\"(\\d+)\"", "$1")).toList();
        }
        assertThat(elements.stream().map(Integer::valueOf).toList()).as("the list").isSorted().doesNotHaveDuplicates();
        IntStream.range(0, replies.size()).forEach(number -> requireTruthful(number, replies.get(number).text(), elements));
    }

    private static void requireTruthful(int number, String reply, List<String> elements) {
        boolean failed = reply.startsWith("(error) ");
        if (isRead(number) && !failed) {
            String last = elements.stream().filter(each -> Integer.parseInt(each) < number).toList().getLast();
            assertThat(reply).as("the reply to read %d", number).isEqualTo('"' + last + '"');
        } else if (!failed) {
            assertThat(reply).as("the reply to write %d", number).isEqualTo("(integer) " + (elements.indexOf("" + number) + 1));
        } else if (!reply.startsWith("(error) UNCONFIRMED")) {
            assertThat(elements.contains("" + number)).as("write %d has run, but got %s", number, reply).isFalse();
        }
    }
}
