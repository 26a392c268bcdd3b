package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.tls.TlsSettings.KeyFiles;
import io.granary.node.tls.TlsSettings.SessionCache;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSslEngine;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("system")
class NativeTlsTest {

    private static final List<String> BOTH = List.of("TLSv1.2", "TLSv1.3");
    private static final int STEPS_MAX = 100;

    private static TestCertificates certificates;

    @BeforeAll
    static void makeCertificates(@TempDir Path folder) {
        certificates = TestCertificates.in(folder);
    }

    private static TlsContext context(
            String own, String authority, List<String> protocols, String ciphers, String suites, boolean resumes) throws TlsFailure {
        KeyFiles files = new KeyFiles(certificates.file(own + ".crt"), certificates.file(own + ".key"), "");
        return TlsContext.of(new TlsSettings(files, null, certificates.file(authority + ".crt"), null, protocols, ciphers, suites,
                List.of(), false, new SessionCache(resumes, 20_480, 300), null, PeerNames.ANY));
    }

    private static SSLEngine engine(TlsContext context, String client) {
        return context.acceptingClient(ClientAuth.REQUIRE, address(client), UnpooledByteBufAllocator.DEFAULT);
    }

    private static InetSocketAddress address(String client) {
        return new InetSocketAddress(client, 50_000);
    }

    /** Whether BoringSSL serves a client after a connection with the certificate of the node. */
    private static boolean isNative(TlsContext context, String client) throws TlsFailure {
        context.accepted(ClientAuth.REQUIRE, address(client), sessionWith("node"));
        return engine(context, client) instanceof OpenSslEngine;
    }

    /** The session of a client that has connected with a certificate, as Java's engine sees it. */
    private static SSLSession sessionWith(String certificate) throws TlsFailure {
        SSLEngine server = context("node", "ca", BOTH, "", "", true).accepting(ClientAuth.REQUIRE);
        SSLEngine client = context(certificate, "ca", BOTH, "", "", true).dialling();
        int size = server.getSession().getPacketBufferSize();
        ByteBuffer toServer = ByteBuffer.allocate(2 * size);
        ByteBuffer toClient = ByteBuffer.allocate(2 * size);
        try {
            client.beginHandshake();
            server.beginHandshake();
            for (int i = 0; i < STEPS_MAX && (isShaking(server) || isShaking(client)); i++) {
                step(client, toClient, toServer);
                step(server, toServer, toClient);
            }
        } catch (SSLException failure) {
            throw new AssertionError(failure);
        }
        assertThat(isShaking(server)).isFalse();
        return server.getSession();
    }

    private static boolean isShaking(SSLEngine engine) {
        return engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_TASK -> engine.getDelegatedTask().run();
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            case NEED_UNWRAP -> {
                in.flip();
                engine.unwrap(in, ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
                in.compact();
            }
            default -> { }
        }
    }

    private static boolean isNative(List<String> protocols, String ciphers, String suites, boolean resumes) throws TlsFailure {
        return isNative(context("node", "ca", protocols, ciphers, suites, resumes), "127.0.0.1");
    }

    @Test
    void boringSslServesClientsWithTheUsualSettings() throws TlsFailure {
        assertThat(isNative(List.of("TLSv1.2", "TLSv1.3"), "", "", true)).isTrue();
        assertThat(isNative(List.of("TLSv1.3"), "", "", true)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.1, '', '', true", "TLSv1.2, ECDHE+AESGCM, '', true", "TLSv1.3, '', TLS_AES_128_GCM_SHA256, true",
        "TLSv1.2, '', '', false"})
    void javaServesClientsWhereBoringSslCouldNotFollowTheDirectives(String protocol, String ciphers, String suites, boolean resumes)
            throws TlsFailure {
        assertThat(isNative(List.of(protocol), ciphers, suites, resumes)).isFalse();
    }

    /** BoringSSL would refuse clients with the same kind of key, and the replicas of the node. */
    @ParameterizedTest
    @CsvSource({"ec -pkeyopt ec_paramgen_curve:P-256, true", "ec -pkeyopt ec_paramgen_curve:P-384, true",
        "ec -pkeyopt ec_paramgen_curve:P-521, false", "ed25519, false"})
    void javaServesClientsIfTheNodeOrAnAuthorityHasAKeyThatBoringSslDoesNotVerify(String key, boolean expected) throws TlsFailure {
        certificates.issueWithKey("keyed", key, "ca");
        certificates.authorityWithKey("keyed-ca", key);
        List<String> protocols = List.of("TLSv1.2", "TLSv1.3");
        assertThat(isNative(context("keyed", "ca", protocols, "", "", true), "127.0.0.1")).isEqualTo(expected);
        assertThat(isNative(context("node", "keyed-ca", protocols, "", "", true), "127.0.0.1")).isEqualTo(expected);
    }

    @Test
    void javaServesTheFirstConnectionOfAHost() throws TlsFailure {
        TlsContext context = context("node", "ca", BOTH, "", "", true);
        assertThat(engine(context, "127.0.0.2")).isNotInstanceOf(OpenSslEngine.class);
        context.accepted(ClientAuth.REQUIRE, address("127.0.0.2"), sessionWith("node"));
        assertThat(engine(context, "127.0.0.2")).isInstanceOf(OpenSslEngine.class);
        assertThat(engine(context, "127.0.0.3")).isNotInstanceOf(OpenSslEngine.class);
    }

    @Test
    void javaServesAHostWithAClientThatBoringSslCannotServe() throws TlsFailure {
        certificates.issueWithKey("unusual", "ed25519", "ca");
        TlsContext context = context("node", "ca", BOTH, "", "", true);
        context.accepted(ClientAuth.REQUIRE, address("127.0.0.2"), sessionWith("unusual"));
        assertThat(isNative(context, "127.0.0.2")).isFalse();
        assertThat(isNative(context, "127.0.0.3")).isTrue();
        context.refused(ClientAuth.REQUIRE, address("127.0.0.3"), engine(context, "127.0.0.3"));
        assertThat(isNative(context, "127.0.0.3")).isFalse();
    }
}
