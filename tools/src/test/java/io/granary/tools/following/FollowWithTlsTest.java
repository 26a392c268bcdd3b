package io.granary.tools.following;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.tls.TestCertificates;
import io.granary.slots.tier.EachOldServer;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A cluster follows a redis-server that wants TLS and a password, and takes over from it. The nodes do not use TLS among themselves. */
@Tag("system")
class FollowWithTlsTest {

    @TempDir
    private static Path folder;
    private static TestCertificates certificates;

    private int port;

    @BeforeAll
    static void issueCertificates() {
        certificates = TestCertificates.in(folder);
    }

    @BeforeEach
    void choosePorts() throws IOException {
        port = NodePorts.next(2);
    }

    /** A server with an unencrypted port for the test itself. */
    private TrialNode server(OldServer program, String clientCertificates) throws IOException {
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-port", Integer.toString(port + 1), "--tls-auth-clients", clientCertificates, "--save", "",
                "--repl-diskless-sync-delay", "0"));
        TrialNode server = new TrialNode(program.program(), port, folder.resolve("old" + port), directives);
        server.start();
        await().ignoreExceptions().until(() -> server.ask("PING").equals("PONG"));
        server.ask("ACL", "SETUSER", "mover", "on", ">secret", "+psync", "+replconf", "+ping", "+info", "+client", "+config", "+multi",
                "+exec", "+del", "+eval", "+acl", "+command", "~granary:probe:*");
        return server;
    }

    private void move(OldServer program, TrialNode server, EmbeddedCluster cluster) throws IOException {
        String any = cluster.node(0).address();
        server.ask("SET", "key", "value");

        Run.expecting(0, "follow", "rediss://mover:secret@127.0.0.1:" + (port + 1), any, "--cacert", certificates.file("ca.crt").toString(),
                "--cert", certificates.file("client.crt").toString(), "--key", certificates.file("client.key").toString());
        server.ask("APPEND", "key", " changed");
        Run run = program.needsStoppedWriters() ? Run.expecting(0, "take-over", any, "--writers-stopped")
                : Run.expecting(0, "take-over", any);
        assertThat(run.out()).contains("has taken over");

        assertThatThrownBy(() -> server.ask("SET", "key", "late")).hasMessageStartingWith("NOREPLICAS");
        assertThatThrownBy(() -> server.ask("GET", "key")).hasMessageStartingWith("NOPERM");
        try (Connection node = Connection.open(Address.parse(any), TIMEOUT_MS)) {
            assertThat(node.text("GET", "key")).isEqualTo("value changed");
        }
    }

    /** As redis-server does by default, it wants to see a certificate of the nodes. */
    @EachOldServer
    void theNodesShowTheirCertificate(OldServer program) throws IOException {
        TrialNode server = server(program, "yes");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, certificates.directives().toArray(String[]::new))) {
            move(program, server, cluster);
        } finally {
            server.kill();
        }
    }

    @EachOldServer
    @Tag("soak")
    void theNodesNeedNoCertificateIfTheServerWantsNone(OldServer program) throws IOException {
        TrialNode server = server(program, "no");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--tls-ca-cert-file", certificates.file("ca.crt").toString())) {
            move(program, server, cluster);
        } finally {
            server.kill();
        }
    }
}
