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
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** Backups of a cluster whose slots move. */
@Tag(StoryPromise.TAG)
@Tag("system")
class BackupDuringMoveTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(5000);
    private static final int KEYS = 500;
    /** Holds a move until the test takes the delay away. */
    private static final int DELAY_MICROS = 1_000_000;

    @TempDir
    private Path folder;
    private Address any;

    @BeforeEach
    void start() {
        cluster = EmbeddedCluster.startWithReplicas(2, 1, StoryPromise.directives("--repl-diskless-sync-delay", "0"));
        any = Address.parse(cluster.node(0).address());
    }

    /** The target gets keys that its own snapshot lacks, and the source loses keys that its snapshot has. */
    @Simulated
    void slotsMayMoveAfterTheBeginning() throws IOException {
        Keys keys = Keys.write(any, KEYS);
        AtomicBoolean moved = new AtomicBoolean();

        new Backup(folder).take(Survey.spreadingFrom(List.of(any), ACCESS), ACCESS, saved -> {
            if (moved.compareAndSet(false, true)) {
                Run.expecting(0, "reshard", any.toString(), "--to", id(0), "--ranges", "8192-16383", "--yes");
            }
        }, _ -> { });

        Run.expecting(0, "call", any.toString(), "--only-primaries", "FLUSHALL");
        Run.expecting(0, "restore", any.toString(), folder.toString());
        keys.assertIntact();
    }

    @Simulated
    void aMoveThatIsUnderWayIsWaitedFor() throws IOException {
        Keys keys = Keys.write(any, KEYS);
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", DELAY_MICROS);
        tell(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 8000, "NODE", id(1));

        StringWriter out = new StringWriter();
        CompletableFuture<Run> backup =
                CompletableFuture.supplyAsync(() -> Run.printingTo(out, "backup", any.toString(), folder.toString()));
        await().atMost(Duration.ofMinutes(1)).until(() -> backup.isDone() || out.toString().contains("is still running"));
        tell(0, "CONFIG", "SET", "rdb-key-save-delay", 0);

        assertThat(backup.join().code()).as(backup.join().toString()).isZero();
        assertThat(out.toString()).contains("is still running: waiting for it").contains("Backup of 2 primaries");

        Run.expecting(0, "call", any.toString(), "--only-primaries", "FLUSHALL");
        assertThat(Run.expecting(1, "backup", any.toString(), folder.toString()).err())
                .contains(folder + " holds another backup, which is not overwritten");
        Run.expecting(0, "restore", any.toString(), folder.toString());
        keys.assertIntact();
    }
}
