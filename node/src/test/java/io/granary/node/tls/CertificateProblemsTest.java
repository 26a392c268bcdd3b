package io.granary.node.tls;

import static io.granary.node.problem.Effect.AT_RISK;
import static io.granary.node.problem.Effect.NONE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node notices certificates that will fail at the next connection, while its links are still open. */
@Tag("system")
class CertificateProblemsTest {

    @TempDir
    Path folder;

    private TestCertificates certificates;
    private EmbeddedCluster cluster;

    @BeforeEach
    void start() throws IOException {
        certificates = TestCertificates.in(folder);
        Files.copy(certificates.file("ca.crt"), Files.createDirectory(folder.resolve("authorities")).resolve("ours.crt"));
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--tls-cluster", "yes", "--tls-replication", "yes",
                "--tls-auto-reload-interval", "1", "--tls-cert-file", certificates.file("node.crt").toString(),
                "--tls-key-file", certificates.file("node.key").toString(), "--tls-ca-cert-dir", folder.resolve("authorities").toString());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aCertificateForServersOnlyIsRefusedByTheBus() {
        certificates.openssl("req", "-x509", "-key", "node.key", "-days", "90", "-subj", "/CN=node", "-CA", "ca.crt", "-CAkey", "ca.key",
                "-addext", "basicConstraints=CA:false", "-addext", "extendedKeyUsage=serverAuth", "-out", "node.crt");
        await().untilAsserted(() -> assertThat(problems(0))
                .anyMatch(each -> each.code().equals("certificate-refused") && each.cause().contains("tls-client-cert-file")));
    }

    @Test
    void aNodeThatTrustsAnotherAuthorityFindsThatItsPeerDoesNot() {
        certificates.authority("other");
        certificates.issue("stranger", "other");
        assertThat(ask(1, "CONFIG", "SET", "tls-ca-cert-file", certificates.file("other.crt").toString(), "tls-client-cert-file",
                certificates.file("stranger.crt").toString(), "tls-client-key-file", certificates.file("stranger.key").toString()).text())
                .isEqualTo("OK");
        assertThat(Reported.await(() -> problems(1), ProblemCode.CERTIFICATE_REFUSED, AT_RISK).nodes())
                .containsExactly(cluster.node(0).address().toString());
    }

    @Test
    void anExpiredAuthorityThatSignedNothingHereIsNoProblem() throws IOException {
        certificates.authority("old", "20200101000000Z", "20210101000000Z", "old");
        Files.write(folder.resolve("authorities/ours.crt"), Files.readAllBytes(certificates.file("old.crt")), StandardOpenOption.APPEND);
        await().until(() -> ask(0, "INFO", "tls").text().contains("tls_ca_cert_expires_in_seconds:-"));
        assertThat(problems(0)).allMatch(each -> each.effect().equals(NONE.label())).extracting(Reported::cause)
                .containsExactly("has a server certificate that expires in 1 day", "has a CA certificate that expires in 1 day");
    }

    @Test
    void filesWithWhichTheNodeWouldNotStartAreAProblem() throws IOException {
        Files.copy(certificates.file("client.crt"), certificates.file("node.crt"), StandardCopyOption.REPLACE_EXISTING);
        assertThat(Reported.await(() -> problems(0), ProblemCode.CERTIFICATE_REFUSED, AT_RISK).cause()).contains("key values mismatch");
    }

    private List<Reported> problems(int node) {
        return Reported.in(ask(node, "PROBLEMS"));
    }

    private Frame ask(int node, String... words) {
        try (Socket socket = certificates.context().getSocketFactory().createSocket("127.0.0.1", cluster.node(node).port());
                Connection wire = Connection.over(socket)) {
            return wire.request(words).frame();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
