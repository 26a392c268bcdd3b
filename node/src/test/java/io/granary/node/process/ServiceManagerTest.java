package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ServiceManagerTest {
    private Path path;
    private Socket socket;

    @BeforeEach
    void listen(@TempDir Path folder) throws IOException {
        Epoll.ensureAvailability();
        path = folder.resolve("notify");
        socket = Socket.newSocketDomainDgram();
        socket.bind(new DomainSocketAddress(path.toString()));
    }

    @AfterEach
    void close() throws IOException {
        socket.close();
    }

    private String received() throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(512);
        var sender = socket.recvFromDomainSocket(buffer, 0, 512);
        byte[] bytes = new byte[sender == null ? 0 : sender.receivedAmount()];
        buffer.get(0, bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Test
    void systemdIsToldWhenTheNodeIsReadyAndWhenItStops() throws IOException {
        ServiceManager manager = ServiceManager.of(Configuration.of("--supervised", "systemd"), path.toString(), NodeLog.silent());
        manager.ready();
        assertThat(received()).isEqualTo("STATUS=Ready to accept connections\nREADY=1\n");
        manager.stopping();
        assertThat(received()).isEqualTo("STATUS=Shutting down\nSTOPPING=1\n");
    }

    @Test
    void nothingIsSentWithoutSupervision() throws IOException {
        ServiceManager.of(Configuration.of("--supervised", "no"), path.toString(), NodeLog.silent()).ready();
        ServiceManager.of(Configuration.of("--supervised", "auto"), null, NodeLog.silent()).ready();
        assertThat(received()).isEmpty();
    }
}
