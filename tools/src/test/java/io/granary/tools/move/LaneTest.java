package io.granary.tools.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;

class LaneTest {

    private static final int TIMEOUT_MS = 2000;

    /** The dashboard runs moves in its own process, which continues after a failure. */
    @Test
    void theConnectionToTheSourceIsClosedIfTheTargetIsDown() throws IOException {
        try (ServerSocket source = new ServerSocket(); Socket notListening = new Socket()) {
            source.bind(new InetSocketAddress(Address.LOOPBACK, 0));
            notListening.bind(new InetSocketAddress(Address.LOOPBACK, 0));

            assertThatThrownBy(() -> new Lane(Access.within(TIMEOUT_MS), MoveStyle.USUAL, node(source.getLocalPort()),
                    node(notListening.getLocalPort()), new Survey(List.of())).close()).isInstanceOf(ConnectException.class);

            try (Socket accepted = source.accept()) {
                accepted.setSoTimeout(TIMEOUT_MS);
                assertThat(accepted.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    private static NodeReport node(int port) {
        InfoText none = InfoText.parse("");
        return new NodeReport(new Address(Address.LOOPBACK, port), new Contact.Down("not asked"), null, List.of(), none, none, 0, null);
    }
}
