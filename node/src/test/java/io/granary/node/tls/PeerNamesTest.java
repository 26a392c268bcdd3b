package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.config.Configuration;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslHandler;
import java.nio.file.Path;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code tls-expected-peer-name}. */
class PeerNamesTest {

    private static final int ROUND_TRIPS_MAX = 5;

    @ParameterizedTest
    @CsvSource({
        "a.shop.test, A.Shop.test, true", "x a.shop.test, a.shop.test, true", "a.shop.test, b.shop.test, false",
        "a.shop.test, *.shop.test, true", "a.b.shop.test, *.shop.test, false", "shop.test, *.shop.test, false", "shop.test, *.test, false",
        "ab.shop.test, a*.shop.test, false", "*.shop.test, a.shop.test, false", "*.shop.test, *.shop.test, true",
        ".shop.test, a.b.shop.test, true", ".shop.test, *.shop.test, true", ".shop.test, shop.test, false",
        ".shop.test, workshop.test, false"})
    void namesMatchAsInOpenSsl(String expected, String certified, boolean matches) {
        assertThat(PeerNames.of(expected).match(certified)).isEqualTo(matches);
    }

    @Test
    void aValueWithoutANameIsRefused() {
        assertThatThrownBy(() -> Configuration.of("--tls-expected-peer-name", " ")).hasMessageContaining("at least one name");
        assertThatThrownBy(() -> Configuration.of("--tls-expected-peer-name", "a\tb")).hasMessageContaining("whitespace");
    }

    @Test
    @Tag("system")
    void nodesNeedTheNameInBothDirectionsAndClientsDoNot(@TempDir Path folder) throws TlsFailure {
        TestCertificates certificates = TestCertificates.in(folder);
        TlsContext fitting = expecting("other node", certificates);
        TlsContext other = expecting("other", certificates);
        assertThat(connects(fitting.dialling(), fitting.acceptingPeer())).isTrue();
        assertThat(connects(fitting.dialling(), other.accepting(ClientAuth.REQUIRE))).isTrue();
        assertThatThrownBy(() -> connects(fitting.dialling(), other.acceptingPeer())).hasMessageContaining("tls-expected-peer-name");
        assertThatThrownBy(() -> connects(other.dialling(), fitting.acceptingPeer())).hasMessageContaining("tls-expected-peer-name");
    }

    private static TlsContext expecting(String names, TestCertificates certificates) throws TlsFailure {
        return TlsContext.of(TlsSettings.of(Configuration.of(
                Stream.concat(certificates.directives().stream(), Stream.of("--tls-expected-peer-name", names)).toArray(String[]::new))));
    }

    private static boolean connects(SSLEngine dialling, SSLEngine accepting) {
        SslHandler acceptor = new SslHandler(accepting);
        EmbeddedChannel client = new EmbeddedChannel(new SslHandler(dialling));
        EmbeddedChannel server = new EmbeddedChannel(acceptor);
        try {
            for (int i = 0; i < ROUND_TRIPS_MAX; i++) {
                pass(client, server);
                pass(server, client);
            }
            return acceptor.handshakeFuture().isSuccess();
        } finally {
            client.finishAndReleaseAll();
            server.finishAndReleaseAll();
        }
    }

    private static void pass(EmbeddedChannel from, EmbeddedChannel to) {
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
        }
    }
}
