package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** A restarted node continues replication at the end of its append-only file. Redis needs a full sync in this case. */
@Timeout(60)
class RestartWithAofTest {

    @TempDir
    private Path folder;

    private Peer startHere(String... more) {
        return Peer.start(Kind.GRANARY, Stream.concat(
                Stream.of("--dir", folder.toString(), "--appendonly", "yes"), Arrays.stream(more)).toArray(String[]::new));
    }

    private static void fill(Peer peer, String prefix) {
        for (int i = 0; i < 50; i++) {
            peer.ask("SET", prefix + i, "value");
        }
    }

    @ParameterizedTest
    @EitherServer
    void aReplicaComesBackWithoutAFullSync(Kind kind) {
        try (Peer primary = Peer.start(kind)) {
            primary.ask("SELECT", "1");
            fill(primary, "before");
            try (Peer replica = startHere()) {
                replica.follow(primary.port());
                replica.awaitLink();
                await().until(() -> Files.exists(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb"))
                        && replica.info("persistence").get("aof_rewrite_in_progress").equals("0"));
                fill(primary, "while");
                replica.awaitSame(primary);
            }
            fill(primary, "after");
            try (Peer replica = startHere("--replicaof", "127.0.0.1 " + primary.port())) {
                replica.awaitSame(primary);
                assertThat(replica.data()).isEqualTo(primary.data()).hasSize(150);
                assertThat(primary.count("sync_full")).isEqualTo(1);
                assertThat(primary.count("sync_partial_ok")).isEqualTo(1);
            }
        }
    }

    /** The replica lacks the last changes. The restarted primary copies them from its append-only file to the replication log. */
    @Test
    void theReplicasOfAPrimaryThatComesBackGoOnThoughTheyLackSomething() {
        try (Peer replica = Peer.start(Kind.GRANARY)) {
            try (Peer primary = startHere()) {
                fill(primary, "before");
                replica.follow(primary.port());
                replica.awaitLink();
                replica.awaitSame(primary);
                replica.follow(1);
                fill(primary, "behind");
            }
            try (Peer primary = startHere()) {
                fill(primary, "after");
                replica.follow(primary.port());
                replica.awaitSame(primary);
                assertThat(replica.data()).isEqualTo(primary.data()).hasSize(150);
                assertThat(primary.count("sync_full")).isZero();
                assertThat(primary.count("sync_partial_ok")).isEqualTo(1);
            }
        }
    }

    @Test
    void aReplicaWithADamagedFileGetsAllDataFromItsPrimary() throws IOException {
        try (Peer primary = Peer.start(Kind.GRANARY)) {
            fill(primary, "a");
            try (Peer own = startHere()) {
                own.ask("SET", "own", "value");
            }
            Path file = folder.resolve("appendonlydir/appendonly.aof.1.incr.aof");
            byte[] content = Files.readAllBytes(file);
            content[content.length / 2] ^= 1;
            Files.write(file, content);
            try (Peer replica = startHere("--replicaof", "127.0.0.1 " + primary.port())) {
                replica.awaitSame(primary);
                assertThat(replica.data()).isEqualTo(primary.data()).hasSize(50);
                assertThat(replica.log()).contains("Bad file format reading the append only file");
                await().until(() -> replica.info("persistence").get("aof_rewrites").equals("1")
                        && replica.info("persistence").get("aof_rewrite_in_progress").equals("0"));
            }
            try (Peer again = startHere()) {
                assertThat(again.data()).hasSize(50);
            }
        }
    }

    @Test
    void clientsMayWaitForTheDisksOfReplicas() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = startHere("--appendfsync", "always")) {
            replica.follow(primary.port());
            replica.awaitLink();
            await().until(() -> Files.exists(folder.resolve("appendonlydir/appendonly.aof.2.base.rdb")));
            primary.ask("SET", "a", "1");
            assertThat(primary.ask("WAITAOF", "0", "1", "0").items().getLast().text()).isEqualTo("1");
            assertThat(primary.ask("WAITAOF", "0", "2", "1").items().getLast().text()).isEqualTo("1");
        }
    }
}
