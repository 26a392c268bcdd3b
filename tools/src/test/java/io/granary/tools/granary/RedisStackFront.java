package io.granary.tools.granary;

import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Lets a Granary server answer as Redis Stack does: DUMP omits compaction rules, and only MODULE LIST shows the settings of series. */
final class RedisStackFront implements AutoCloseable {

    /** A copy has no rules. */
    private static final String DUMP = """
            redis.call('COPY', KEYS[1], 'spare')
            local payload = redis.call('DUMP', 'spare')
            redis.call('DEL', 'spare')
            return payload""";

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final int serverPort;
    private final String modules;

    private interface Relay {
        void run() throws IOException;
    }

    RedisStackFront(int serverPort, long retentionMs) throws IOException {
        this.serverPort = serverPort;
        modules = "return {{'name', 'timeseries', 'ver', 11206, 'path', 'rts.so', 'args', {'RETENTION_POLICY', '" + retentionMs + "'}}}";
        start(this::accept);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private static void start(Relay relay) {
        Thread.startVirtualThread(() -> {
            try {
                relay.run();
            } catch (IOException _) {
                // one side has closed its socket
            }
        });
    }

    private void accept() throws IOException {
        while (!listener.isClosed()) {
            Socket client = listener.accept();
            Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
            for (Socket socket : List.of(client, server)) {
                socket.setTcpNoDelay(true);
                sockets.add(socket);
            }
            start(() -> server.getInputStream().transferTo(client.getOutputStream()));
            start(() -> relayRequests(client, server));
        }
    }

    private void relayRequests(Socket client, Socket server) throws IOException {
        FrameDecoder decoder = new FrameDecoder();
        byte[] piece = new byte[1 << 14];
        try (server) {
            for (int length = client.getInputStream().read(piece); length >= 0; length = client.getInputStream().read(piece)) {
                decoder.feed(piece, 0, length);
                for (Frame request = decoder.next(); request != null; request = decoder.next()) {
                    List<String> words = changed(request.items().stream().map(Frame::text).toList());
                    server.getOutputStream().write(RequestEncoder.encode(words.toArray(String[]::new)));
                }
            }
        }
    }

    private List<String> changed(List<String> words) {
        if (words.getFirst().equals("DUMP")) {
            return List.of("EVAL", DUMP, "1", words.getLast());
        }
        if (words.equals(List.of("MODULE", "LIST"))) {
            return List.of("EVAL", modules, "0");
        }
        return words.getFirst().equals("CONFIG") && words.getLast().startsWith("ts-") ? List.of("CONFIG", "GET", "nothing") : words;
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
