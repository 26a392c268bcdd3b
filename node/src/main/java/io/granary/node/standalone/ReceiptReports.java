package io.granary.node.standalone;

import io.granary.node.client.SocketReceipts;
import io.netty.channel.Channel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tells the owner of a standalone server how many bytes of its replies have reached the clients that this node forwards. This node does not
 * decode the replies, so the owner asks after each pop of a client. One connection to the owner carries these lines:
 *
 * <pre>
 * to the owner, once    RECEIPTS node-id
 * from the owner        mark
 * to the owner          mark bytes OPEN|FINAL
 * </pre>
 *
 * The {@link EndMark} names the client's session. Only the event loop of the server uses this class.
 */
final class ReceiptReports {

    /** Begins the line that takes the place of a client's description. See {@link Reception}. */
    static final String INTRODUCTION = "RECEIPTS ";
    static final String FINAL = "FINAL";
    private static final String OPEN = "OPEN";
    /** The owner asks as soon as it sees the end of a session. */
    private static final int ENDED_MAX = 8192;

    private final Map<String, SocketReceipts> open = new HashMap<>();
    private final LinkedHashMap<String, Long> ended = new LinkedHashMap<>();

    void begin(EndMark mark, SocketReceipts receipts) {
        open.put(mark.word(), receipts);
    }

    /** The client or its connection to the owner is gone. */
    void end(EndMark mark) {
        SocketReceipts receipts = open.remove(mark.word());
        if (receipts != null) {
            receipts.flushed();
            receipts.closed();
            ended.put(mark.word(), receipts.received());
            if (ended.size() > ENDED_MAX) {
                ended.pollFirstEntry();
            }
        }
    }

    /** The handler of the connection to the owner. */
    ReceiptLines answers() {
        return new ReceiptLines(this::answer);
    }

    private void answer(Channel owner, String mark) {
        SocketReceipts receipts = open.get(mark);
        Long last = ended.get(mark);
        if (receipts != null) {
            receipts.look();
            ReceiptLines.send(owner, mark + ' ' + receipts.received() + ' ' + (receipts.isFinal() ? FINAL : OPEN));
        } else if (last != null) {
            ReceiptLines.send(owner, mark + ' ' + last + ' ' + FINAL);
        }
        // There is no answer to an unknown mark, to OK, or to the error of an earlier release.
    }
}
