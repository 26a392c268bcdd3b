package io.granary.node.endurance.feature;

import io.granary.node.endurance.history.Action;
import io.granary.node.endurance.history.Operation;
import io.granary.node.endurance.history.Operation.Outcome;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.RequestEncoder;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A client that sends each request once, to the node that its caller names, and describes what came of it as an operation of a history.
 * Times are those of {@link System#nanoTime}. Only one thread uses it.
 */
final class Witness implements AutoCloseable {

    private static final int SHOWN_CHARS = 200;

    private final String name;
    private final int timeoutMs;
    private final Map<Integer, Link> links = new HashMap<>();
    private final byte[] received = new byte[16 * 1024];

    /**
     * What came of a request.
     *
     * @param movedTo the port that a redirection has named, or 0
     * @param reply the last reply; null if there is none
     */
    record Report(Operation operation, int movedTo, Frame reply) {}

    private record Link(Socket socket, FrameDecoder decoder) {}

    /** @param timeout after this time without a reply, the client closes the connection, and the outcome is unknown */
    Witness(String name, Duration timeout) {
        this.name = name;
        timeoutMs = Math.toIntExact(timeout.toMillis());
    }

    Report send(int port, CheckedRequest request) {
        long start = System.nanoTime();
        Outcome ifBroken = Outcome.REFUSED;
        try {
            Link link = connect(port);
            ifBroken = Outcome.UNKNOWN;
            List<Frame> replies = exchange(link, request.commands());
            Outcome outcome = outcome(replies);
            Action action = outcome == Outcome.DONE ? request.result().apply(replies.getLast()) : request.intent();
            String shown = outcome == Outcome.DONE ? action.toString() : replies.getLast().text();
            return new Report(operation(port, request, action, outcome, start, shown), movedTo(replies), replies.getLast());
        } catch (IOException failure) {
            disconnect(port);
            return new Report(operation(port, request, request.intent(), ifBroken, start, failure.toString()), 0, null);
        }
    }

    private Operation operation(int port, CheckedRequest request, Action action, Outcome outcome, long start, String result) {
        long end = System.nanoTime();
        String commands = request.commands().stream().map(words -> String.join(" ", words)).collect(Collectors.joining("; "));
        String text = name + " at " + port + ": " + commands + " -> " + result.substring(0, Math.min(result.length(), SHOWN_CHARS));
        return new Operation(request.key(), action, outcome, start, end, text);
    }

    /** The last reply decides: that of the only command, or that of EXEC. */
    private static Outcome outcome(List<Frame> replies) {
        Frame last = replies.getLast();
        boolean failsInside = last instanceof Frame.Array results && results.items().stream().anyMatch(Frame::isError);
        if (!failsInside && replies.stream().noneMatch(Frame::isError)) {
            return Outcome.DONE;
        } else if (ClusterClient.isUnconfirmed(last)) {
            return Outcome.UNKNOWN;
        } else if (last.isError() && (ClusterClient.refusal(replies) != null || replies.stream().anyMatch(Witness::isFull))) {
            return Outcome.REFUSED;
        }
        throw new AssertionError("these replies do not tell whether the request has run: " + replies);
    }

    /** The target of a slot move cannot evict the keys that it does not own yet. */
    private static boolean isFull(Frame reply) {
        return reply.isError() && reply.text().contains("OOM command not allowed");
    }

    private static int movedTo(List<Frame> replies) {
        return replies.stream().filter(Frame::isError).map(Frame::text).mapToInt(ClusterClient::movedTo).max().orElse(0);
    }

    private Link connect(int port) throws IOException {
        Link link = links.get(port);
        if (link == null) {
            link = new Link(new Socket(), new FrameDecoder());
            links.put(port, link);
            link.socket().setSoTimeout(timeoutMs);
            link.socket().setTcpNoDelay(true);
            link.socket().connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), timeoutMs);
        }
        return link;
    }

    private List<Frame> exchange(Link link, List<List<String>> commands) throws IOException {
        ByteArrayOutputStream pipeline = new ByteArrayOutputStream();
        commands.forEach(words -> pipeline.writeBytes(RequestEncoder.encode(words.toArray(String[]::new))));
        pipeline.writeTo(link.socket().getOutputStream());
        List<Frame> replies = new ArrayList<>();
        while (replies.size() < commands.size()) {
            Frame reply = link.decoder().next();
            if (reply != null) {
                replies.add(reply);
                continue;
            }
            int read = link.socket().getInputStream().read(received);
            if (read < 0) {
                throw new EOFException("the node has closed the connection");
            }
            link.decoder().feed(received, 0, read);
        }
        return replies;
    }

    private void disconnect(int port) {
        try {
            links.remove(port).socket().close();
        } catch (IOException _) {
            // the client does not use the socket again
        }
    }

    @Override
    public void close() {
        List.copyOf(links.keySet()).forEach(this::disconnect);
    }
}
