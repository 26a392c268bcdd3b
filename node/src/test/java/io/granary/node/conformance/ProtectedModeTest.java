package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;

/** In protected mode, a server without a password refuses clients from other machines. */
@ParameterizedClass(name = "{0}")
@EitherServer
@Tag("system")
class ProtectedModeTest {

    @Parameter
    private LiveServer.Kind kind;

    /** An address of this machine that is not a loopback address. */
    private static InetAddress outside() throws SocketException {
        return NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress()).findFirst()
                .orElseThrow(() -> new AssertionError("this test needs a machine with a network address"));
    }

    @Test
    void strangersAreToldWhatToDo() throws SocketException {
        InetAddress address = outside();
        try (LiveServer server = kind.start("--bind", "*"); Connection operator = Connection.raw(server)) {
            try (Connection stranger = Connection.raw(address, server.port())) {
                assertThat(stranger.rest()).startsWith("-DENIED Redis is running in protected mode because protected mode is"
                        + " enabled and no password is set for the default user.").endsWith("from the outside.\r\n");
            }
            operator.cli("CONFIG", "SET", "protected-mode", "no");
            try (Connection guest = Connection.raw(address, server.port())) {
                assertThat(guest.cli("PING")).isEqualTo("PONG");
            }
            operator.cli("CONFIG", "SET", "protected-mode", "yes", "requirepass", "secret");
            try (Connection guest = Connection.raw(address, server.port())) {
                assertThat(guest.cli("PING")).isEqualTo("(error) NOAUTH Authentication required.");
                assertThat(guest.cli("AUTH", "secret")).isEqualTo("OK");
                assertThat(guest.cli("PING")).isEqualTo("PONG");
            }
        }
    }
}
