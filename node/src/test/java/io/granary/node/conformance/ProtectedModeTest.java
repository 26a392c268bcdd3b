package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer;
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
        try (LiveServer server = kind.start("--bind", "*"); Wire operator = Wire.to(server)) {
            try (Wire stranger = Wire.to(address, server.port())) {
                assertThat(stranger.rest()).startsWith("-DENIED Redis is running in protected mode because protected mode is"
                        + " enabled and no password is set for the default user.").endsWith("from the outside.\r\n");
            }
            operator.ask("CONFIG", "SET", "protected-mode", "no");
            try (Wire guest = Wire.to(address, server.port())) {
                assertThat(guest.ask("PING")).isEqualTo("PONG");
            }
            operator.ask("CONFIG", "SET", "protected-mode", "yes", "requirepass", "secret");
            try (Wire guest = Wire.to(address, server.port())) {
                assertThat(guest.ask("PING")).isEqualTo("(error) NOAUTH Authentication required.");
                assertThat(guest.ask("AUTH", "secret")).isEqualTo("OK");
                assertThat(guest.ask("PING")).isEqualTo("PONG");
            }
        }
    }
}
