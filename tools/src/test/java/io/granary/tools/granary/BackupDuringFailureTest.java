package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.tools.backup.Backup;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A primary that fails does not cost the backup, and a disk that fails is not mistaken for one. */
@Tag("system")
class BackupDuringFailureTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(30_000);
    private static final int KEYS = 200;

    @Simulated
    void theBackupBeginsAgain(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(2, "--repl-diskless-sync-delay", "0", "--appendonly", "yes", "--shutdown-timeout", "0");
        Address any = Address.parse(cluster.node(0).address());
        Keys keys = Keys.write(any, KEYS);
        tell(1, "CONFIG", "SET", "rdb-key-save-delay", 100_000);
        AtomicBoolean failed = new AtomicBoolean();
        List<String> news = new ArrayList<>();

        Backup.Taken taken = new Backup(folder).take(Survey.spreadingFrom(List.of(any), ACCESS), ACCESS, _ -> {
            // the other snapshot takes ten seconds
            if (failed.compareAndSet(false, true)) {
                cluster.node(1).stop();
                cluster.node(1).start();
            }
        }, news::add);

        assertThat(news).singleElement().asString().contains(cluster.node(1).address()).endsWith("beginning again with all primaries");
        assertThat(taken.files()).hasSize(2);
        cluster.awaitOk();
        Run.expecting(0, "call", any.toString(), "--only-primaries", "FLUSHALL");
        // right after the restart the cluster may be down for a moment
        await().until(() -> Run.of("restore", any.toString(), folder.toString(), "--replace").code() == 0);
        keys.assertIntact();
    }

    /** The kernel refuses new files in this folder, even to root. */
    @Simulated
    @EnabledOnOs(OS.LINUX)
    void aFolderThatTakesNoFileIsNamed() {
        cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0");
        String folder = "/proc/self/fdinfo";

        assertThat(Run.expecting(1, "backup", cluster.node(0).address(), folder).err())
                .contains("the backup in " + folder + " cannot be written: ").contains("The cluster is not affected")
                .doesNotContain("node " + cluster.node(0).address());
    }
}
