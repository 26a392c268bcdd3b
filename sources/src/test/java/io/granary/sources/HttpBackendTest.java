package io.granary.sources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HttpBackendTest {

    private static final int TIMEOUT_MS = 60_000;

    private static Backend open(int port, String timeout) throws SourceSyntaxException {
        return Backends.open(SourceDefinition.of(
                List.of("s", "s:*", "http://127.0.0.1:" + port + "/{1}", "write", "behind", "timeout", timeout), Map.of()),
                Path.of("none"));
    }

    private static SourceKey key(String part) {
        return new SourceKey(("s:" + part).getBytes(StandardCharsets.US_ASCII), List.of(part.getBytes(StandardCharsets.US_ASCII)));
    }

    @Test
    @Tag("system")
    void aRequestWithoutAnAnswerEndsItsConnection() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                Backend backend = open(server.getLocalPort(), "1")) {
            assertThatThrownBy(() -> backend.load(key("a"))).isInstanceOf(SourceException.class).hasMessage("no answer in 1000 ms");
            try (Socket connection = server.accept()) {
                connection.setSoTimeout(TIMEOUT_MS);
                // this only returns when the other side has closed the connection
                assertThat(connection.getInputStream().readAllBytes()).asString(StandardCharsets.US_ASCII).startsWith("GET /a ");
            }
        }
    }

    @Test
    void eachChangeHasAnOutcomeOfItsOwn() throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String name = exchange.getRequestURI().getPath().substring(1);
            exchange.getRequestBody().readAllBytes();
            if (!name.equals("closed")) {
                exchange.sendResponseHeaders(Integer.parseInt(name), -1);
            }
            exchange.close();
        });
        server.start();
        try (Backend backend = open(server.getAddress().getPort(), "60")) {
            List<Change> changes = Stream.of("200", "closed", "401", "403", "302", "503", "422")
                    .map(name -> new Change(key(name), 1, new Row.Text(new byte[] {'x'}))).toList();
            assertThat(backend.write(changes)).extracting(outcome -> outcome.getClass().getSimpleName())
                    .containsExactly("Written", "Failed", "Failed", "Failed", "Failed", "Failed", "Refused");
            assertThatThrownBy(() -> backend.write(changes.subList(1, 2))).isInstanceOf(SourceException.class)
                    .hasMessageStartingWith("cannot be reached: ");
        } finally {
            server.stop(0);
        }
    }

    private static Backend open(Http2Server server, String timeout) throws SourceSyntaxException {
        SourceDefinition source = SourceDefinition.of(
                List.of("s", "s:*", server.url() + "{1}", "write", "behind", "timeout", timeout), Map.of());
        return new HttpBackend(source, new HttpConnections(source, server.tls()));
    }

    @Test
    @Tag("system")
    void moreChangesThanTheServiceTakesAtOnceWaitForTheirTurn(@TempDir Path folder) throws Exception {
        try (Http2Server server = new Http2Server(5, folder); Backend backend = open(server, "60")) {
            // before the first answer, each request opens a connection of its own
            assertThat(backend.load(key("a"))).isInstanceOf(Row.Text.class);
            List<Change> changes = IntStream.range(0, 100)
                    .mapToObj(i -> new Change(key("k" + i), 1, new Row.Text(new byte[] {'x'}))).toList();
            assertThat(backend.write(changes)).hasSize(changes.size()).containsOnly(new Outcome.Written());
        }
    }

    @Test
    @Tag("system")
    void aSilentConnectionIsReplacedAfterTheFirstRequestWithoutAnAnswer(@TempDir Path folder) throws Exception {
        try (Http2Server server = new Http2Server(100, folder); Backend backend = open(server, "3")) {
            // the first handshake of a JVM may take seconds
            try (Backend patient = open(server, "60")) {
                patient.load(key("a"));
            }
            assertThat(backend.load(key("a"))).isInstanceOf(Row.Text.class);
            int before = server.connections();
            server.fallSilent();
            assertThatThrownBy(() -> backend.load(key("a"))).isInstanceOf(SourceException.class).hasMessage("no answer in 3000 ms");
            assertThat(backend.load(key("a"))).isInstanceOf(Row.Text.class);
            assertThat(server.connections()).isEqualTo(before + 1);
        }
    }
}
