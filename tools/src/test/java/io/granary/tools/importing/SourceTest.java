package io.granary.tools.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.Test;

class SourceTest {

    private static final int ANSWER_MS = 200;
    private static final int TIMEOUT_MS = 2000;

    @Test
    void theConnectionIsClosedIfTheServerDoesNotAnswer() throws IOException {
        try (ServerSocket silent = new ServerSocket()) {
            silent.bind(new InetSocketAddress(Address.LOOPBACK, 0));

            assertThatThrownBy(() -> new Source(Address.local(silent.getLocalPort()), Access.within(ANSWER_MS), true).close())
                    .isInstanceOf(SocketTimeoutException.class);

            try (Socket accepted = silent.accept()) {
                accepted.setSoTimeout(TIMEOUT_MS);
                assertThat(accepted.getInputStream().readAllBytes()).asString().contains("INFO");
            }
        }
    }
}
