package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.tls.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The pods with the line {@code include /etc/granary/tls.conf} and a certificate in the Secret {@code granary-tls}. */
@Tag("soak")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class EncryptedPodsTest {

    @TempDir
    private Path folder;

    @Test
    void encryptedPodsFormAClusterAndReturnToIt() throws IOException, InterruptedException {
        Path secret = Files.createDirectories(folder.resolve("secret"));
        TestCertificates.in(secret);
        Files.move(secret.resolve("node.crt"), secret.resolve("tls.crt"));
        Files.move(secret.resolve("node.key"), secret.resolve("tls.key"));
        Path repository = Path.of("").toAbsolutePath().getParent();
        Manifests manifests = Manifests.built(repository.resolve("deploy/kubernetes"));
        manifests.configure("# include /etc/granary/tls.conf", "include /etc/granary/tls.conf");
        try (SimulatedKubernetes kubernetes = new SimulatedKubernetes(folder, repository, manifests, List.of(), secret)) {
            kubernetes.delete(0);
            String authority = secret.resolve("ca.crt").toString();
            assertThat(kubernetes.run(List.of(
                    "granary", "check", "granary-3.granary-nodes:6379", "--tls", "--cacert", authority)))
                    .contains("3 primaries, 3 replicas, 16,384 of 16,384 slots covered");
        }
    }
}
