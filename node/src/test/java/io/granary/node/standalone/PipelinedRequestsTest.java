package io.granary.node.standalone;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients of the standalone server that send further requests before they have the replies, while another node takes the server over. */
@Tag("system")
class PipelinedRequestsTest {

    private static final int CLIENTS_PER_NODE = 8;
    private static final int CHANGES = 3;
    private static final int UNANSWERED_MAX = 40;
    /** A client with long texts has more replies on their way than its node keeps for it. */
    private static final int LONG_TEXT = 5000;
    private static final String END = "+PONG\r\n";

    @Test
    void eachRequestGetsItsReplyInTime() {
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1); ExecutorService threads = Executors.newCachedThreadPool()) {
            OwnerChanges changes = new OwnerChanges(cluster);
            AtomicBoolean busy = new AtomicBoolean(true);
            List<CompletableFuture<Void>> clients = new ArrayList<>();
            for (int port : cluster.nodes().stream().map(StandalonePorts::open).toList()) {
                for (int i = 0; i < CLIENTS_PER_NODE; i++) {
                    int length = i % 2 == 0 ? 10 : LONG_TEXT;
                    clients.add(CompletableFuture.runAsync(() -> echo(port, length, busy, threads), threads));
                }
            }
            for (int i = 0; i < CHANGES; i++) {
                changes.failOver();
            }
            busy.set(false);
            clients.forEach(CompletableFuture::join);
        }
    }

    /** Sends ECHO with numbers in ascending order, and expects them back. */
    private static void echo(int port, int length, AtomicBoolean busy, ExecutorService threads) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MS);
            Semaphore unanswered = new Semaphore(UNANSWERED_MAX);
            CompletableFuture<Void> sender = CompletableFuture.runAsync(() -> send(socket, length, busy, unanswered), threads);
            DataInputStream replies = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            String last = "";
            for (int i = 0; !last.equals(END); i++) {
                last = new String(replies.readNBytes(END.length()), US_ASCII);
                if (!last.equals(END)) {
                    String expected = "$" + length + "\r\n" + text(i, length) + "\r\n";
                    String rest = new String(replies.readNBytes(expected.length() - END.length()), US_ASCII);
                    assertThat(last + rest).isEqualTo(expected);
                    unanswered.release();
                }
            }
            sender.join();
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    private static void send(Socket socket, int length, AtomicBoolean busy, Semaphore unanswered) {
        try {
            OutputStream requests = socket.getOutputStream();
            for (int i = 0; busy.get(); i++) {
                unanswered.acquireUninterruptibly();
                requests.write(("*2\r\n$4\r\nECHO\r\n$" + length + "\r\n" + text(i, length) + "\r\n").getBytes(US_ASCII));
            }
            requests.write("PING\r\n".getBytes(US_ASCII));
        } catch (IOException failure) {
            throw new AssertionError(failure);
        }
    }

    private static String text(int number, int length) {
        return ("%0" + length + "d").formatted(number);
    }
}
