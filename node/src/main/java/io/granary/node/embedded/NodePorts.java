package io.granary.node.embedded;

import static io.granary.node.system.LoopbackPorts.isFree;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Free ports of the loopback interface for the nodes of tests, and for others that run for a moment. The ports of the cluster bus, which
 * are greater by 10000, are free as well.
 *
 * <p>Several JVMs can start such nodes at the same time. A node that stops and starts again must find its port free, and meanwhile its
 * clients and peers must not reach a node of another JVM there. So each JVM claims a block of ports: it listens on the port that stands
 * for the block until it ends. In its block, a JVM uses one port after the other, and begins again at the end.
 */
public final class NodePorts {

    /** The port of the cluster bus is that of the clients plus this number. */
    static final int BUS_DISTANCE = 10_000;

    /** The bus ports stay below the range from which systems assign ports themselves. */
    private static final int LEAST = 12_700;
    private static final int BLOCK = 200;
    private static final int BLOCKS = 37;
    /** The port that stands for the first block. */
    private static final int CLAIMS = LEAST - BLOCKS;
    private static final int TRIES = 500;

    private static final NodePorts OF_JVM = new NodePorts();

    /** Neighbouring blocks, and the sockets that claim them. */
    private record Row(int start, int end, List<ServerSocket> claims) {}

    /** The rows of this JVM, the latest first. Only the latest is used. */
    private final Deque<Row> rows = new ArrayDeque<>(List.of(new Row(0, 0, List.of())));
    private final AtomicInteger next = new AtomicInteger();

    private NodePorts() {}

    /** A free port. */
    public static int next() {
        return next(1);
    }

    /** The first of several free ports that are neighbours. */
    public static int next(int count) {
        return OF_JVM.take(count);
    }

    private synchronized int take(int count) {
        if (count > rows.getFirst().end() - rows.getFirst().start()) {
            claim((count + BLOCK - 1) / BLOCK);
        }
        Row row = rows.getFirst();
        for (int i = 0; i < TRIES; i++) {
            int first = next.get() + count > row.end() ? row.start() : next.get();
            next.set(first + count);
            if (IntStream.range(first, first + count).allMatch(port -> isFree(port) && isFree(port + BUS_DISTANCE))) {
                return first;
            }
        }
        // all are in use
        claim((count + BLOCK - 1) / BLOCK);
        return take(count);
    }

    /** Claims a row of blocks, and uses them from now on. */
    private void claim(int blocks) {
        for (int i = 0; i < TRIES && blocks <= BLOCKS; i++) {
            int first = ThreadLocalRandom.current().nextInt(BLOCKS - blocks + 1);
            List<ServerSocket> claims = claims(first, blocks);
            if (!claims.isEmpty()) {
                int start = LEAST + first * BLOCK;
                rows.addFirst(new Row(start, start + blocks * BLOCK, claims));
                next.set(start);
                return;
            }
        }
        throw new IllegalStateException("other processes have claimed the ports from " + LEAST + " to " + (LEAST + BLOCKS * BLOCK - 1));
    }

    /** Listens on the ports that stand for some blocks. Returns nothing if another process has claimed one of them. */
    private static List<ServerSocket> claims(int first, int blocks) {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int block = first; block < first + blocks; block++) {
                sockets.add(listen(CLAIMS + block));
            }
            return Collections.unmodifiableList(sockets);
        } catch (IOException _) {
            sockets.forEach(NodePorts::close);
            return List.of();
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    private static void close(ServerSocket socket) {
        try {
            socket.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
