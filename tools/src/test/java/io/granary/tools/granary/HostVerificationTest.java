package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.RedisCli;
import io.granary.node.kit.TestNode;
import io.granary.node.tls.TestCertificates;
import io.granary.slots.kit.Connection;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** To which certificates the CLI sends its password. */
@Tag("system")
class HostVerificationTest {

    /** A public CA is one that the trust store of Java has. The password is wrong, so ACL LOG shows whether it has arrived. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DNS:other.test  | false | localhost | --cacert ca.crt                                | false
            IP:127.0.0.2    | false | 127.0.0.1 | --cacert ca.crt                                | false
            DNS:localhost   | false | localhost | --cacert ca.crt                                | true
            IP:127.0.0.1    | false | 127.0.0.1 | --cacert ca.crt                                | true
            ''              | false | localhost | --cacert ca.crt                                | true
            DNS:other.test  | false | 127.0.0.1 | --cacert ca.crt                                | true
            DNS:other.test  | false | localhost | --cacert ca.crt --sni other.test               | true
            DNS:other.test  | false | localhost | --cacert ca.crt --cert node.crt --key node.key | true
            DNS:other.test  | true  | 127.0.0.1 | --tls                                          | false
            DNS:other.test  | true  | 127.0.0.1 | --cacert ca.crt                                | false
            DNS:localhost   | true  | localhost | --tls                                          | true
            DNS:other.test  | true  | localhost | --insecure                                     | true
            """)
    void thePasswordGoesOnlyToTheHostThatTheUserHasNamed(
            String certified, boolean publicCa, String host, String options, boolean sent, @TempDir Path folder) throws IOException {
        TestCertificates certificates = TestCertificates.in(folder);
        if (!certified.isEmpty()) {
            certificates.issueForHosts("node", certified);
        }
        int port = NodePorts.next();
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-port", Integer.toString(port), "--tls-auth-clients", "no"));
        try (TestNode node = TestNode.start(directives.toArray(String[]::new)); Connection admin = Connection.raw(node)) {
            admin.configure("requirepass", "right");
            String java = "-Djdk.net.hosts.file=" + Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost\n");
            if (publicCa) {
                java += " -Djavax.net.ssl.trustStore=" + certificates.trustStore()
                        + " -Djavax.net.ssl.trustStorePassword=" + new String(TestCertificates.password());
            }
            String output = granary(folder, java, "status rediss://" + host + ":" + port + " -a wrong " + options);
            assertThat(admin.cli("ACL", "LOG").contains("auth")).as(output).isEqualTo(sent);
            assertThat(output.contains("--sni NAME")).as(output).isEqualTo(!sent);
        }
    }

    @ParameterizedTest
    @CsvSource({"second.test, true", "third.test, false"})
    void aDiscoveredNodeMayHaveAPublicCertificateForItsHostname(String announced, boolean accepted, @TempDir Path folder)
            throws IOException {
        TestCertificates certificates = TestCertificates.in(folder);
        try (EmbeddedCluster first = startAs(certificates, folder, "localhost", "localhost");
                EmbeddedCluster second = startAs(certificates, folder, "second.test", announced)) {
            String port = Integer.toString(first.node(0).port());
            RedisCli.run(Stream.concat(certificates.cliArguments().stream(),
                    Stream.of("-p", port, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(second.node(0).port()))).toArray(String[]::new));
            await().until(() -> first.node(0).view().nodes().stream().anyMatch(each -> announced.equals(each.hostname())));
            String java = "-Djdk.net.hosts.file=" + Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost\n")
                    + " -Djavax.net.ssl.trustStore=" + certificates.trustStore()
                    + " -Djavax.net.ssl.trustStorePassword=" + new String(TestCertificates.password());
            String output = granary(folder, java, "status rediss://localhost:" + port);
            assertThat(output).contains(Integer.toString(second.node(0).port()));
            assertThat(output.contains("the certificate is for second.test")).as(output).isEqualTo(!accepted);
        }
    }

    private static EmbeddedCluster startAs(TestCertificates certificates, Path folder, String certified, String announced) {
        certificates.issueForHosts(certified, "DNS:" + certified);
        List<String> directives = new ArrayList<>(certificates.directives());
        directives.addAll(List.of("--tls-cert-file", folder.resolve(certified + ".crt").toString(),
                "--tls-key-file", folder.resolve(certified + ".key").toString(), "--tls-cluster", "yes", "--tls-auth-clients", "no",
                "--cluster-node-timeout", "10000", "--cluster-announce-hostname", announced));
        return EmbeddedCluster.unformed(1, directives.toArray(String[]::new));
    }

    private static String granary(Path folder, String javaOptions, String words) throws IOException {
        List<String> command = new ArrayList<>(List.of(words.split(" ")));
        command.addFirst(TestDistribution.built().resolve("bin/granary").toString());
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
        builder.environment().putAll(Map.of("JAVA25_HOME", System.getProperty("java.home"), "GRANARY_CLI_OPTS", javaOptions));
        return new String(builder.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
