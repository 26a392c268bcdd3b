package io.granary.tools.trial;

import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.tools.cluster.NodeEntry;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One client of a whole cluster that sends SETs one after the other, each to the primary of its key, and measures how long each
 * takes.
 */
final class SingleClient implements AutoCloseable {

    private static final int KEYS = 1_000_000;
    private static final byte[] OK = "+OK\r\n".getBytes(StandardCharsets.US_ASCII);

    private final List<Socket> sockets = new ArrayList<>();
    private final Socket[] owners = new Socket[Slot.COUNT];
    private final String value;
    private final SplittableRandom random = new SplittableRandom(1);
    private final byte[] reply = new byte[OK.length];

    /** The measurements of a series of requests. */
    record Latency(double perSecond, double medianMs, double p99Ms) {

        private static Latency of(long[] nanos) {
            double seconds = Arrays.stream(nanos).sum() / 1e9;
            Arrays.sort(nanos);
            return new Latency(nanos.length / seconds, nanos[nanos.length / 2] / 1e6, nanos[nanos.length * 99 / 100] / 1e6);
        }
    }

    /** Connects to the primaries that a node of the cluster knows. */
    SingleClient(TrialNode node, int valueBytes) throws IOException {
        value = "x".repeat(valueBytes);
        try {
            for (NodeEntry entry : TrialCluster.view(node)) {
                if (entry.slotCount() > 0) {
                    connect(entry);
                }
            }
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    private void connect(NodeEntry primary) throws IOException {
        Socket socket = new Socket(primary.address().host(), primary.address().port());
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        for (SlotRange range : primary.slots()) {
            Arrays.fill(owners, range.first(), range.last() + 1, socket);
        }
    }

    /** Sends this many requests. All requests are created before the first one is sent, so that only the servers are measured. */
    Latency send(int count) throws IOException {
        byte[][] requests = new byte[count][];
        Socket[] targets = new Socket[count];
        for (int i = 0; i < count; i++) {
            String key = PacedLoad.key(random.nextInt(KEYS));
            requests[i] = RequestEncoder.encode("SET", key, value);
            targets[i] = owners[Slot.of(key.getBytes(StandardCharsets.US_ASCII))];
        }
        long[] nanos = new long[count];
        for (int i = 0; i < count; i++) {
            long began = System.nanoTime();
            targets[i].getOutputStream().write(requests[i]);
            receive(targets[i]);
            nanos[i] = System.nanoTime() - began;
        }
        return Latency.of(nanos);
    }

    private void receive(Socket socket) throws IOException {
        int length = socket.getInputStream().readNBytes(reply, 0, OK.length);
        if (length < OK.length) {
            throw new EOFException("a node has closed the connection");
        }
        if (!Arrays.equals(reply, OK)) {
            throw new IOException("a node answers " + new String(reply, StandardCharsets.US_ASCII) + "...");
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
