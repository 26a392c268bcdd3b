package io.granary.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.JedisClients;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.Response;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Clients of a node with one port for plain text and one for TLS. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class TlsClientsTest {

    private TestCertificates certificates;
    private TestNode node;
    private int tlsPort;

    @BeforeAll
    void start(@TempDir Path folder) {
        certificates = TestCertificates.in(folder);
        tlsPort = NodePorts.next();
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-port", Integer.toString(tlsPort)));
        node = TestNode.start(directives.toArray(String[]::new));
    }

    @AfterAll
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @BeforeEach
    void showTheFirstCertificate() {
        assertThat(set("tls-auth-clients", "yes", "tls-protocols", "", "tls-cert-file", file("node.crt"),
                "tls-key-file", file("node.key"))).isEqualTo("OK");
    }

    private String file(String name) {
        return certificates.file(name).toString();
    }

    private String set(String... namesAndValues) {
        List<String> words = new ArrayList<>(List.of("CONFIG", "SET"));
        words.addAll(List.of(namesAndValues));
        try (Connection operator = Connection.raw(node)) {
            return operator.cli(words.toArray(String[]::new));
        }
    }

    private RedisClient jedis(boolean showsCertificate) {
        redis.clients.jedis.SslOptions.Builder options = redis.clients.jedis.SslOptions.builder()
                .sslVerifyMode(redis.clients.jedis.SslVerifyMode.CA)
                .truststore(certificates.trustStore().toFile(), TestCertificates.password());
        if (showsCertificate) {
            options.keystore(certificates.keyStore().toFile(), TestCertificates.password());
        }
        return RedisClient.builder().hostAndPort(new HostAndPort("127.0.0.1", tlsPort))
                .clientConfig(JedisClients.config().sslOptions(options.build()).build()).build();
    }

    // ---- with and without a certificate ----

    @ParameterizedTest
    @CsvSource({"yes, true, true", "yes, false, false", "optional, true, true", "optional, false, true", "no, false, true"})
    void jedisIsServedIfItsCertificateWillDo(String wanted, boolean shown, boolean served) {
        set("tls-auth-clients", wanted);
        try (RedisClient client = jedis(shown)) {
            if (served) {
                client.set("by", "jedis");
                assertThat(client.get("by")).isEqualTo("jedis");
            } else {
                assertThatThrownBy(() -> client.get("by")).isInstanceOf(JedisConnectionException.class);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lettuceIsServed(boolean showsCertificate) {
        set("tls-auth-clients", showsCertificate ? "yes" : "no");
        SslOptions.Builder options = SslOptions.builder().jdkSslProvider().trustManager(certificates.file("ca.crt").toFile());
        if (showsCertificate) {
            options.keyManager(certificates.file("client.crt").toFile(), certificates.file("client.key").toFile(), null);
        }
        io.lettuce.core.RedisClient client = io.lettuce.core.RedisClient.create(RedisURI.builder().withHost("127.0.0.1")
                .withPort(tlsPort).withSsl(true).withVerifyPeer(SslVerifyMode.CA).build());
        try {
            client.setOptions(ClientOptions.builder().sslOptions(options.build()).build());
            try (StatefulRedisConnection<String, String> connection = client.connect()) {
                connection.sync().set("by", "lettuce");
                assertThat(connection.sync().get("by")).isEqualTo("lettuce");
            }
        } finally {
            client.shutdown(Duration.ZERO, Duration.ofSeconds(5));
        }
    }

    @Test
    void aCertificateOfAnotherAuthorityIsRefusedEvenIfNoneIsNeeded() {
        certificates.authority("other");
        certificates.issue("stranger", "other");
        set("tls-auth-clients", "optional");
        assertThat(redisCli("--tls", "--cacert", file("ca.crt"), "--cert", file("stranger.crt"), "--key", file("stranger.key"),
                "PING")).doesNotContain("PONG");
        assertThat(redisCli("--tls", "--cacert", file("ca.crt"), "PING")).isEqualTo("PONG\n");
        await().until(() -> node.log().contains("Error accepting a client connection: "));
    }

    @Test
    void theLogSaysThatAClientHasLeftDuringTheHandshake() throws IOException {
        int port = NodePorts.next();
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-port", Integer.toString(port)));
        // the shared node limits its complaints
        try (TestNode other = TestNode.start(directives.toArray(String[]::new))) {
            try (Socket client = new Socket("127.0.0.1", port)) {
                // the beginning of a ClientHello
                client.getOutputStream().write(new byte[] {22, 3, 1});
            }
            await().untilAsserted(() -> assertThat(other.log()).contains("connection: the connection was closed during the handshake"));
        }
    }

    private String pingOf(String certificate) {
        return redisCli("--tls", "--cacert", file("ca.crt"), "--cert", file(certificate + ".crt"), "--key", file(certificate + ".key"),
                "PING");
    }

    /** OpenSSL checks the chain up to a self-signed authority, and each certificate in it. */
    @Test
    void infoTellsWhenTheCertificatesExpire() throws IOException, CertificateException {
        String info = redisCli("--tls", "--cacert", file("ca.crt"), "--cert", file("client.crt"), "--key", file("client.key"),
                "INFO", "tls")
                .replace("\r", "");
        BigInteger serial = Credentials.certificates(certificates.file("node.crt")).getFirst().getSerialNumber();
        assertThat(info).startsWith("# TLS\ntls_server_cert_serial:" + serial.toString(16).toUpperCase(Locale.ROOT) + "\n"
                + "tls_server_cert_expires_in_seconds:").contains("tls_client_cert_serial:none\ntls_client_cert_expires_in_seconds:0\n");
    }

    @Test
    void everyCertificateOfTheChainMustBeValid() throws IOException {
        certificates.authority("expired", "20200101000000Z", "20210101000000Z", "expired");
        certificates.authority("future", "20900101000000Z", "20910101000000Z", "future");
        certificates.authority("department", "20200101000000Z", "20900101000000Z", "ca");
        certificates.authority("closed", "20200101000000Z", "20210101000000Z", "ca");
        certificates.authority("foreign");
        certificates.authority("branch", "20200101000000Z", "20900101000000Z", "foreign");
        StringBuilder bundle = new StringBuilder();
        for (String authority : List.of("ca", "expired", "future", "department", "closed", "branch")) {
            certificates.issue("of-" + authority, authority);
            bundle.append(Files.readString(certificates.file(authority + ".crt")));
        }
        Files.writeString(certificates.file("bundle.crt"), bundle);
        assertThat(set("tls-ca-cert-file", file("bundle.crt"))).isEqualTo("OK");
        try {
            assertThat(pingOf("of-ca")).isEqualTo("PONG\n");
            assertThat(pingOf("of-department")).isEqualTo("PONG\n");
            for (String refused : List.of("expired", "future", "closed", "branch")) {
                assertThat(pingOf("of-" + refused)).as(refused).doesNotContain("PONG");
            }
        } finally {
            set("tls-ca-cert-file", file("ca.crt"));
        }
    }

    @Test
    void aFolderOfAuthoritiesHoldsFilesThatAreNotTrusted() throws IOException {
        certificates.authority("retired");
        certificates.issue("of-retired", "retired");
        Path folder = Files.createDirectories(certificates.file("authorities"));
        Files.copy(certificates.file("ca.crt"), folder.resolve("ca.crt"));
        Files.copy(certificates.file("retired.crt"), folder.resolve("retired.crt.disabled"));
        assertThat(set("tls-ca-cert-file", "", "tls-ca-cert-dir", folder.toString())).isEqualTo("OK");
        try {
            assertThat(pingOf("client")).isEqualTo("PONG\n");
            assertThat(pingOf("of-retired")).doesNotContain("PONG");
            Files.move(folder.resolve("retired.crt.disabled"), folder.resolve("0a1b2c3d.0"));
            assertThat(set("tls-ca-cert-dir", folder.toString())).isEqualTo("OK");
            assertThat(pingOf("of-retired")).isEqualTo("PONG\n");
        } finally {
            set("tls-ca-cert-file", file("ca.crt"), "tls-ca-cert-dir", "");
        }
    }

    private String redisCli(String... arguments) {
        try {
            List<String> command = new ArrayList<>(List.of(Programs.find("redis-cli").toString(), "-p", Integer.toString(tlsPort)));
            command.addAll(List.of(arguments));
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            process.getOutputStream().close();
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** BoringSSL does not ask for such a certificate, so the client seems to have none. */
    @ParameterizedTest
    @ValueSource(strings = {"ed25519", "ec -pkeyopt ec_paramgen_curve:P-521"})
    void aClientWithAKeyThatBoringSslDoesNotVerifyIsServedAtItsNextConnection(String key) {
        certificates.issueWithKey("modern", key, "ca");
        pingOf("modern");
        assertThat(pingOf("modern")).isEqualTo("PONG\n");
    }

    /** The client would otherwise be served without its user. */
    @Test
    void anOptionalCertificateWithAnyKeyLogsItsUserIn() {
        certificates.issueWithKey("modern", "ed25519", "ca");
        assertThat(set("tls-auth-clients", "optional", "tls-auth-clients-user", "cn")).isEqualTo("OK");
        try (Connection operator = Connection.raw(node)) {
            operator.cli("ACL", "SETUSER", "modern", "on", "+acl");
            assertThat(redisCli("--tls", "--cacert", file("ca.crt"), "--cert", file("modern.crt"), "--key", file("modern.key"),
                    "ACL", "WHOAMI")).isEqualTo("modern\n");
            operator.cli("ACL", "DELUSER", "modern");
        } finally {
            set("tls-auth-clients-user", "off");
        }
    }

    /** The user comes from the certificate of the first connection. */
    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aResumedSessionLogsItsUserIn(String protocol) throws IOException {
        assertThat(set("tls-protocols", protocol, "tls-auth-clients-user", "cn")).isEqualTo("OK");
        try (Connection operator = Connection.raw(node)) {
            operator.cli("ACL", "SETUSER", "client", "on", "+acl", "+ping");
            SSLContext client = certificates.context();
            assertThat(whoami(client)).isEqualTo("client");
            assertThat(resumes(client)).isTrue();
            assertThat(whoami(client)).isEqualTo("client");
            operator.cli("ACL", "DELUSER", "client");
        } finally {
            set("tls-auth-clients-user", "off");
        }
    }

    @Test
    void onlyTheGroupsOfTheDirectiveAreAccepted() throws IOException {
        assertThat(set("tls-groups", "X25519MLKEM768")).contains("Unable to update TLS configuration");
        assertThat(set("tls-groups", "?X25519MLKEM768:P-384")).isEqualTo("OK");
        try {
            assertThat(pingWithGroup("secp384r1")).isEqualTo("+PONG");
            assertThatThrownBy(() -> pingWithGroup("x25519")).isInstanceOf(IOException.class);
        } finally {
            set("tls-groups", "");
        }
    }

    private String pingWithGroup(String group) throws IOException {
        try (SSLSocket socket = (SSLSocket) certificates.context().getSocketFactory().createSocket("127.0.0.1", tlsPort)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setNamedGroups(new String[] {group});
            socket.setSSLParameters(parameters);
            socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII)).readLine();
        }
    }

    private String whoami(SSLContext client) throws IOException {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", tlsPort)) {
            socket.getOutputStream().write("ACL WHOAMI\r\n".getBytes(StandardCharsets.US_ASCII));
            BufferedReader replies = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            replies.readLine();
            return replies.readLine();
        }
    }

    @Test
    void aCertificateLogsItsUserIn() {
        String[] shown = {"--tls", "--cacert", file("ca.crt"), "--cert", file("client.crt"), "--key", file("client.key"),
            "ACL", "WHOAMI"};
        assertThat(redisCli(shown)).isEqualTo("default\n");
        assertThat(set("tls-auth-clients-user", "cn")).isEqualTo("OK");
        try (Connection operator = Connection.raw(node)) {
            assertThat(redisCli(shown)).isEqualTo("default\n");
            assertThat(operator.cli("ACL", "LOG")).contains("tls-cert", "client");
            operator.cli("ACL", "SETUSER", "client", "on", "+acl");
            assertThat(redisCli(shown)).isEqualTo("client\n");
            operator.cli("ACL", "SETUSER", "client", "off");
            assertThat(redisCli(shown)).isEqualTo("default\n");
            operator.cli("ACL", "DELUSER", "client");
        } finally {
            set("tls-auth-clients-user", "off");
        }
    }

    /** A name may have several common names. Valkey takes the first one. */
    @Test
    void theFirstCommonNameIsTheUser() {
        certificates.issue("double", "/O=shop/CN=till/OU=front/CN=other", "ca");
        assertThat(set("tls-auth-clients-user", "cn")).isEqualTo("OK");
        try (Connection operator = Connection.raw(node)) {
            operator.cli("ACL", "SETUSER", "till", "on", "+acl");
            operator.cli("ACL", "SETUSER", "other", "on", "+acl");
            assertThat(redisCli("--tls", "--cacert", file("ca.crt"), "--cert", file("double.crt"), "--key", file("double.key"),
                    "ACL", "WHOAMI")).isEqualTo("till\n");
            operator.cli("ACL", "DELUSER", "till", "other");
        } finally {
            set("tls-auth-clients-user", "off");
        }
    }

    // ---- sessions ----

    /** When the session of a new connection began, as the client knows it. A resumed session is as old as the first one. */
    private long sessionBegan(SSLContext client) throws IOException {
        try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", tlsPort)) {
            socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(socket.getInputStream().readNBytes(7), StandardCharsets.US_ASCII)).isEqualTo("+PONG\r\n");
            return socket.getSession().getCreationTime();
        }
    }

    private boolean resumes(SSLContext client) throws IOException {
        // another engine may serve the first connection of a host, and does not share its sessions
        sessionBegan(certificates.context());
        long first = sessionBegan(client);
        await().until(() -> System.currentTimeMillis() > first);
        return sessionBegan(client) == first;
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aClientResumesItsSessionUnlessItIsTurnedOff(String protocol) throws IOException {
        assertThat(set("tls-protocols", protocol)).isEqualTo("OK");
        assertThat(resumes(certificates.context())).isTrue();
        assertThat(set("tls-session-caching", "no")).isEqualTo("OK");
        try {
            assertThat(resumes(certificates.context())).isFalse();
        } finally {
            set("tls-session-caching", "yes");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aSessionEndsWithItsTimeout(String protocol) throws IOException {
        assertThat(set("tls-protocols", protocol, "tls-session-cache-timeout", "1")).isEqualTo("OK");
        try {
            SSLContext client = certificates.context();
            long[] began = {sessionBegan(client)};
            await().pollInterval(Duration.ofSeconds(4)).atMost(Duration.ofSeconds(40)).until(() -> {
                long before = began[0];
                began[0] = sessionBegan(client);
                return began[0] != before;
            });
        } finally {
            set("tls-session-cache-timeout", "300");
        }
    }

    // ---- bytes ----

    /** The values are longer than a TLS record (16 KB), than one read, and than the buffer of a socket. */
    @Test
    void longValuesAndPipelinesArriveAsTheyWere() {
        try (RedisClient client = jedis(true)) {
            for (int length : new int[] {0, 1, 16_383, 16_384, 16_385, 70_000, 5_000_000}) {
                String value = "0123456789abcde\n".repeat(length / 16 + 1).substring(0, length);
                client.set("long", value);
                assertThat(client.get("long")).isEqualTo(value);
            }
            List<Response<String>> replies = new ArrayList<>();
            try (Pipeline pipeline = client.pipelined()) {
                for (int i = 0; i < 20_000; i++) {
                    pipeline.set("key:" + i % 100, "value:" + i);
                    replies.add(pipeline.get("key:" + i % 100));
                }
            }
            for (int i = 0; i < replies.size(); i++) {
                assertThat(replies.get(i).get()).isEqualTo("value:" + i);
            }
        }
    }

    @Test
    void plainTextIsNotAnswered() throws IOException {
        try (Socket socket = new Socket("127.0.0.1", tlsPort)) {
            socket.getOutputStream().write("*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1)).doesNotContain("PONG");
        }
    }

    // ---- changes while the node runs ----

    private String shownName() throws IOException {
        SSLContext context = certificates.context();
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", tlsPort)) {
            socket.startHandshake();
            return ((X509Certificate) socket.getSession().getPeerCertificates()[0]).getSubjectX500Principal().getName();
        }
    }

    @Test
    void aFileThatIsNamedAgainIsLoadedAgain() throws IOException {
        certificates.issue("renewed", "ca");
        Files.copy(certificates.file("node.crt"), certificates.file("used.crt"), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(certificates.file("node.key"), certificates.file("used.key"), StandardCopyOption.REPLACE_EXISTING);
        String[] used = {"tls-cert-file", file("used.crt"), "tls-key-file", file("used.key")};
        assertThat(set(used)).isEqualTo("OK");
        assertThat(shownName()).isEqualTo("CN=node");
        try (RedisClient client = jedis(true)) {
            client.set("before", "1");
            Files.copy(certificates.file("renewed.crt"), certificates.file("used.crt"), StandardCopyOption.REPLACE_EXISTING);
            Files.copy(certificates.file("renewed.key"), certificates.file("used.key"), StandardCopyOption.REPLACE_EXISTING);
            assertThat(shownName()).isEqualTo("CN=node");
            assertThat(set(used)).isEqualTo("OK");
            assertThat(shownName()).isEqualTo("CN=renewed");
            assertThat(client.get("before")).isEqualTo("1");
        }
    }

    @Test
    void replacedFilesAreFoundByThemselves() throws IOException {
        certificates.issue("found", "ca");
        Files.copy(certificates.file("node.crt"), certificates.file("watched.crt"), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(certificates.file("node.key"), certificates.file("watched.key"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(set("tls-cert-file", file("watched.crt"), "tls-key-file", file("watched.key"), "tls-auto-reload-interval", "1"))
                .isEqualTo("OK");
        Files.copy(certificates.file("found.crt"), certificates.file("watched.crt"), StandardCopyOption.REPLACE_EXISTING);
        Files.copy(certificates.file("found.key"), certificates.file("watched.key"), StandardCopyOption.REPLACE_EXISTING);
        await().until(() -> shownName().equals("CN=found"));
        set("tls-auto-reload-interval", "0");
    }

    @Test
    void whatDoesNotFitTogetherChangesNothing() throws IOException {
        assertThat(set("tls-cert-file", file("client.crt"))).isEqualTo("(error) ERR CONFIG SET failed (possibly related to"
                + " argument 'tls-cert-file') - Unable to update TLS configuration. Check server logs.");
        assertThat(set("tls-ca-cert-file", "")).contains("Unable to update TLS configuration. Check server logs.");
        assertThat(set("tls-protocols", "SSLv3")).contains("Unable to update TLS configuration. Check server logs.");
        assertThat(set("tls-ciphers", "NULL")).contains("Unable to update TLS configuration. Check server logs.");
        assertThat(node.log()).contains("key values mismatch", "Invalid tls-protocols specified.",
                "Either tls-ca-cert-file or tls-ca-cert-dir must be specified", "Failed to configure ciphers: NULL");
        assertThat(shownName()).isEqualTo("CN=node");
    }

    @Test
    void thePortMovesWhileClientsStay() {
        int before = tlsPort;
        try (RedisClient client = jedis(true)) {
            client.set("moved", "no");
            tlsPort = NodePorts.next();
            assertThat(set("tls-port", Integer.toString(tlsPort))).isEqualTo("OK");
            assertThat(client.get("moved")).isEqualTo("no");
            try (RedisClient later = jedis(true)) {
                assertThat(later.get("moved")).isEqualTo("no");
            }
            assertThatThrownBy(() -> new Socket("127.0.0.1", before)).isInstanceOf(IOException.class);
        }
    }
}
