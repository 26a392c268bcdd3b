package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restoration that ends in the middle is continued by the same command. */
class InterruptedRestoreTest extends EmbeddedStories {

    private static final int KEYS = 500;

    @Test
    @Tag("system")
    void isContinuedWithoutOverwritingWhatIsThere(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(2);
        String any = cluster.node(0).address();
        Keys keys = Keys.write(Address.parse(any), KEYS);
        Run.expecting(0, "backup", any, folder.toString());
        Run.expecting(0, "call", any, "--only-primaries", "FLUSHALL");
        tell(1, "CONFIG", "SET", "maxmemory", "1");
        assertThat(Run.expecting(1, "restore", any, folder.toString(), "--ignore-maxmemory").err()).contains("OOM");
        tell(1, "CONFIG", "SET", "maxmemory", "0");

        assertThat(Run.expecting(0, "restore", any, folder.toString()).out()).contains("Continuing an interrupted restoration");
        keys.assertIntact();
        assertThat(Run.expecting(1, "restore", any, folder.toString()).err()).contains("the cluster has 500 keys");
    }

    @Test
    void isNotContinuedIfTheClusterHadSuchKeysBefore(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(1);
        String any = cluster.node(0).address();
        tell(0, "SET", "key", "value");
        Run.expecting(0, "backup", any, folder.toString());
        tell(0, "SET", "old:key", "other");

        for (int i = 0; i < 2; i++) {
            assertThat(Run.expecting(1, "restore", any, folder.toString(), "--prefix", "old:").err()).contains("BUSYKEY");
        }
        assertThat(tell(0, "GET", "old:key")).isEqualTo("other");
    }
}
