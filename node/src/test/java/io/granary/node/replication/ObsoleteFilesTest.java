package io.granary.node.replication;

import static io.granary.node.kit.OneRequest.ask;
import static io.granary.node.kit.OneRequest.reply;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A replica that is killed after a full sync, before its new files are complete. */
class ObsoleteFilesTest {

    private static final int LONG = 100_000;

    /**
     * The files of the replica are from its time alone. Their offset is higher than that of the primary, although their data are worthless.
     */
    @Simulated
    void itDoesNotReplaceItsPrimaryWithTheDataOfItsOldFiles() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.unformed(2, "--appendonly", "yes", "--cluster-node-timeout", "1000")) {
            EmbeddedNode primary = cluster.node(0);
            EmbeddedNode replica = cluster.node(1);
            ask(primary, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> ask(primary, "SET", "key", "value").equals("OK"));
            ask(replica, "FUNCTION", "LOAD", "#!lua name=long\n--" + "x".repeat(LONG)
                    + "\nredis.register_function('f', function() end)");
            ask(replica, "FUNCTION", "FLUSH");
            assertThat(reply(replica.port(), "WAITAOF", "1", "0", "0").items().getLast().text()).isEqualTo("0");

            preventTheNextBaseFile(Path.of(reply(replica.port(), "CONFIG", "GET", "dir").items().getLast().text()));
            ask(replica, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> ask(replica, "CLUSTER", "REPLICATE", primary.id().hex()).equals("OK"));
            await().until(() -> replica.isInSync() && ask(primary, "WAIT", "1", "100").equals("1"));
            replica.stop();
            primary.stop();
            replica.start();
            primary.start();

            await().until(() -> primary.view().ok() && replica.isInSync());
            assertThat(primary.view().myself().isPrimary()).isTrue();
            assertThat(ask(primary, "GET", "key")).isEqualTo("value");
        }
    }

    /** There is a folder with the name of the file. */
    private static void preventTheNextBaseFile(Path directory) throws IOException {
        Path name = directory.resolve("appendonlydir/appendonly.aof.2.base.rdb");
        assertThat(name).doesNotExist();
        Files.createDirectories(name.resolve("full"));
    }
}
