package io.granary.testing;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/** A connection over which the test orders a node to do something, as an operator would. */
final class NodeConnection implements AutoCloseable {

    /** A node may wait ten seconds for another node before it answers. */
    private static final int TIMEOUT_MS = (int) TestCluster.TIMEOUT.toMillis();

    private final EmbeddedNode node;
    private final Socket socket = new Socket();
    private final FrameDecoder replies = new FrameDecoder();
    private final byte[] read = new byte[8192];

    NodeConnection(EmbeddedNode node, @Nullable String password) throws IOException {
        this.node = node;
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port()), TIMEOUT_MS);
        socket.setSoTimeout(TIMEOUT_MS);
        if (password != null) {
            ask("AUTH", password);
        }
    }

    /** Sends a command and returns its reply. An error reply becomes an {@link IllegalStateException}. */
    Frame ask(String... words) throws IOException {
        socket.getOutputStream().write(RequestEncoder.encode(words));
        try {
            Frame reply = replies.next();
            while (reply == null) {
                int length = socket.getInputStream().read(read);
                if (length < 0) {
                    throw new EOFException("node " + node + " has closed the connection");
                }
                replies.feed(read, 0, length);
                reply = replies.next();
            }
            if (reply.isError()) {
                throw new IllegalStateException("node " + node + " refuses " + String.join(" ", words) + ": " + reply.text());
            }
            return reply;
        } catch (ProtocolException wrong) {
            throw new IOException("node " + node + " does not speak RESP on its port; is it encrypted?", wrong);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
