package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Many connections to one node that all send the same bytes. */
final class Crowd implements AutoCloseable {

    private static final int TIMEOUT_MS = 60_000;

    private final List<Socket> sockets = new ArrayList<>();

    Crowd(TrialNode node, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            sockets.add(new Socket(node.address().host(), node.address().port()));
        }
    }

    /** Leaves out the connections that the node has closed. */
    void send(String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        for (Socket socket : sockets) {
            try {
                socket.getOutputStream().write(bytes);
            } catch (SocketException _) {
                socket.close();
            }
        }
    }

    void requireReplies() throws IOException {
        for (Socket socket : sockets) {
            socket.setSoTimeout(TIMEOUT_MS);
            assertThat(socket.getInputStream().read()).as("the first byte of a reply").isPositive();
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
