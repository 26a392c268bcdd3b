package io.granary.node.keymigration;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

/** MIGRATE reads the data in its own threads. All of them must have ended before the node frees the data. */
class StoppedTransferTest {

    private static final int END_MS_MAX = 20_000;

    @Test
    void aNodeHasStoppedOnlyWhenNoTransferIsUnderWay() throws IOException {
        TestNode node = TestNode.start("--save", "");
        try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.getLoopbackAddress()); Connection client = Connection.raw(node)) {
            client.cli("SET", "k", "v");
            client.request("MIGRATE", "127.0.0.1", Integer.toString(mute.getLocalPort()), "k", "0", "600000");
            try (Socket target = mute.accept()) {
                target.setSoTimeout(END_MS_MAX);
                assertThat(target.getInputStream().read()).isEqualTo('*');
                node.close();
                target.getInputStream().readAllBytes();
            }
            assertThat(client.rest()).isNotEqualTo("+OK\r\n");
        }
    }
}
