package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node that ends inside a process that lives on, as in the tests of applications. */
@Tag("system")
class StoppedNodeTest {

    private static final int ROUNDS = 10;
    private static final int THREADS = 4;
    private static final int BEFORE = 5;

    /** Clients connect until the node refuses them. Those that it has accepted must not wait for ever. */
    @Test
    void clientsThatHaveJustConnectedNoticeTheEnd() throws InterruptedException, IOException {
        for (int round = 0; round < ROUNDS; round++) {
            List<Socket> clients = new ArrayList<>();
            List<Thread> threads = new ArrayList<>();
            CountDownLatch begun = new CountDownLatch(THREADS * BEFORE);
            try (TestNode node = TestNode.start("--io-threads", "2")) {
                for (int i = 0; i < THREADS; i++) {
                    threads.add(Thread.ofPlatform().start(() -> connect(node.port(), clients, begun)));
                }
                begun.await();
            }
            for (Thread thread : threads) {
                thread.join();
            }
            for (Socket client : clients) {
                assertThat(end(client)).as("round %d", round).isEqualTo(-1);
                client.close();
            }
        }
    }

    private static void connect(int port, List<Socket> clients, CountDownLatch begun) {
        try {
            while (true) {
                Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
                client.setSoTimeout(TIMEOUT_MS);
                synchronized (clients) {
                    clients.add(client);
                }
                begun.countDown();
            }
        } catch (IOException _) {
            // the node has ended
        }
    }

    /**
     * Returns -1 if the other side has closed the connection. A client that the node has never accepted notices the end only when it
     * sends something.
     */
    private static int end(Socket client) throws IOException {
        try {
            client.getOutputStream().write('\n');
            return client.getInputStream().read();
        } catch (SocketException _) {
            return -1;
        }
    }
}
