package io.granary.node.standalone;

import io.granary.node.client.ClientSession;
import io.granary.node.client.Receipts;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The owner's end of {@link ReceiptReports}. The TCP of a forwarding node acknowledges a reply even if the process hangs, so only that
 * node's report shows that the client has it. Only the event loop of the server uses this class.
 */
final class ForwardedReceipts {

    /** How long the last report may take after the connection of a session has ended. A node that runs dials again within a second. */
    private static final long LAST_REPORT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The connections for the reports, by the IDs of their nodes. */
    private final Map<String, Channel> nodes = new HashMap<>();
    /** The sessions that have asked for a report, by their marks. */
    private final Map<String, OfSession> asking = new HashMap<>();

    /** Takes the connection on which a node reports. */
    void add(String node, Channel channel) {
        channel.pipeline().addLast(new ReceiptLines((_, line) -> reported(line)));
        nodes.put(node, channel);
        channel.closeFuture().addListener(_ -> nodes.remove(node, channel));
    }

    private void reported(String line) {
        String[] words = line.split(" ", 3);
        OfSession receipts = words.length == 3 ? asking.remove(words[0]) : null;
        if (receipts != null) {
            receipts.received = Math.max(receipts.received, Long.parseLong(words[1]));
            receipts.over |= words[2].equals(ReceiptReports.FINAL);
            receipts.session.deliveries().settle();
        }
    }

    /** The receipts of a session that a node forwards. */
    Receipts of(ClientSession session, String node, String mark) {
        return new OfSession(session, node, mark);
    }

    private final class OfSession implements Receipts {

        private final ClientSession session;
        private final String node;
        private final String mark;
        private long received;
        private boolean over;

        OfSession(ClientSession session, String node, String mark) {
            this.session = session;
            this.node = node;
            this.mark = mark;
        }

        @Override
        public long received() {
            return received;
        }

        @Override
        public boolean isFinal() {
            return over;
        }

        @Override
        public boolean look() {
            Channel reporter = nodes.get(node);
            if (reporter == null || over) {
                return false;
            }
            asking.put(mark, this);
            ReceiptLines.send(reporter, mark);
            return true;
        }

        @Override
        public void failed() {
            // the forwarding node reports what its client has got
        }

        @Override
        public void flushed() {
            // the socket leads only to the forwarding node
        }

        @Override
        public void inputEnded() {
            // as long as its node reports, a client that has closed its side may still read
            afterLastReport(() -> {
                if (!nodes.containsKey(node)) {
                    giveUp();
                }
            });
        }

        @Override
        public void closed() {
            afterLastReport(this::giveUp);
        }

        private void afterLastReport(Runnable task) {
            if (!session.channel().eventLoop().isShuttingDown()) {
                session.channel().eventLoop().schedule(task, LAST_REPORT_NANOS, TimeUnit.NANOSECONDS);
            }
        }

        private void giveUp() {
            over = true;
            asking.remove(mark);
            session.deliveries().settle();
        }
    }
}
