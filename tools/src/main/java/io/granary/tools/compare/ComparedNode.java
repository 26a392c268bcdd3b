package io.granary.tools.compare;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The connection to one node of a job, and how far the node has listed its keys. Each failure names the node. For one thread. */
final class ComparedNode implements AutoCloseable {

    /** A failure that another attempt would have, too. */
    static final class Refusal extends IOException {

        private static final long serialVersionUID = 1L;

        private Refusal(String reason) {
            super(reason);
        }
    }

    private final Plan.Node node;
    private final Connection connection;
    private SlotSet unlisted;
    private long cursor;

    ComparedNode(Plan.Node node, SlotSet slots) throws IOException {
        this.node = node;
        unlisted = slots;
        try {
            connection = Connection.open(node.address(), node.access());
        } catch (IOException failure) {
            throw explained(failure);
        }
    }

    /** The slots that the node has not listed to their end. */
    SlotSet unlisted() {
        return unlisted;
    }

    /** The next keys of the unlisted slots, up to the first slot that is left out. */
    List<Key> list(SlotSet leftOut) throws IOException {
        SlotSet wanted = unlisted.minus(leftOut);
        if (wanted.isEmpty()) {
            return List.of();
        }
        List<Frame> reply = call("COMPARE", "KEYS", wanted, cursor).items();
        int next = Integer.parseInt(reply.get(0).text());
        unlisted = unlisted.minus(next < 0 ? wanted : wanted.minus(SlotSet.range(next, Slot.COUNT - 1)));
        cursor = Long.parseLong(reply.get(1).text());
        List<Key> keys = new ArrayList<>();
        for (int i = 2; i < reply.size(); i += 3) {
            String name = new String(((Frame.Bulk) reply.get(i + 2)).bytes(), StandardCharsets.ISO_8859_1);
            keys.add(new Key(Integer.parseInt(reply.get(i).text()), Integer.parseInt(reply.get(i + 1).text()), name));
        }
        return Collections.unmodifiableList(keys);
    }

    void expect(long token, long largestBytes, List<Key> keys) throws IOException {
        call(Stream.<Object>concat(
                Stream.of("COMPARE", "EXPECT", token, largestBytes), keys.stream().flatMap(key -> Stream.of(key.database(), key.bytes())))
                .toArray());
    }

    /** Lets a primary digest all expected keys. */
    List<Frame> mark() throws IOException {
        List<Frame> digests = null;
        while (digests == null) {
            call("COMPARE", "MARK");
            digests = digests();
        }
        return digests;
    }

    /** Null until the node has digested all expected keys. */
    @Nullable List<Frame> digests() throws IOException {
        Frame reply = call("COMPARE", "DIGESTS");
        return reply instanceof Frame.Null ? null : reply.items();
    }

    private Frame call(Object... words) throws IOException {
        try {
            return connection.call(words);
        } catch (IOException failure) {
            throw explained(failure);
        }
    }

    private IOException explained(IOException failure) {
        String reason = "node " + node.address() + ": " + Reason.of(failure);
        if (!(failure instanceof ErrorReply reply)) {
            return new IOException(reason, failure);
        }
        if (reply.says(ErrorText.UNKNOWN_COMMAND)) {
            return new Refusal("node " + node.address() + " lacks the command COMPARE. All compared nodes must run Granary");
        }
        if (reply.is("NOPERM")) {
            return new Refusal(reason + ". The user needs +compare and %R~*");
        }
        boolean lasting = reply.is("NOAUTH", "WRONGPASS") || reply.says(ErrorText.NEEDS_REMOVED_COMMAND);
        return lasting ? new Refusal(reason) : new IOException(reason, failure);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
