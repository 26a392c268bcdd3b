package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;

/** Function libraries are copied together with the keys, between Granary nodes and redis-server. */
class FunctionsTravelTest {

    private static final String TEXT = "a comment that is long enough to be packed ".repeat(10);

    @TempDir
    private Path folder;

    private static String library(String name, String result) {
        return "#!lua name=" + name + "\n-- " + TEXT + "\nredis.register_function{function_name='" + name
                + "', callback=function() return '" + result + "' end, flags={'no-writes'}}";
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "GRANARY, REDIS", "REDIS, GRANARY"})
    void aReplicaGetsThemInItsFirstSyncAndInTheStream(Kind from, Kind to) {
        try (Peer primary = Peer.start(from); Peer replica = Peer.start(to)) {
            replica.ask("FUNCTION", "LOAD", library("own", "x"));
            primary.ask("FUNCTION", "LOAD", library("first", "synced"));
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            assertThat(replica.text("FCALL_RO", "first", "0")).isEqualTo("synced");
            assertThat(replica.text("FCALL_RO", "own", "0")).contains("Function not found");

            primary.ask("FUNCTION", "LOAD", "REPLACE", library("first", "streamed"));
            primary.ask("SET", "key", "behind it");
            replica.awaitSame(primary);
            assertThat(replica.text("FCALL_RO", "first", "0")).isEqualTo("streamed");

            String payload = primary.text("FUNCTION", "DUMP");
            primary.ask("FUNCTION", "FLUSH");
            primary.ask("SET", "key", "behind that");
            replica.awaitSame(primary);
            assertThat(replica.text("FCALL_RO", "first", "0")).contains("Function not found");
            assertThat(primary.text("FUNCTION", "RESTORE", payload)).isEqualTo("OK");
            primary.ask("SET", "key", "at the end");
            replica.awaitSame(primary);
            assertThat(replica.text("FCALL_RO", "first", "0")).isEqualTo("streamed");
        }
    }

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY, no", "REDIS, GRANARY, yes"})
    void aFileHoldsThem(Kind from, Kind to, String packed) throws IOException {
        try (Peer writer = Peer.start(from, "--rdbcompression", packed)) {
            writer.ask("FUNCTION", "LOAD", library("saved", "loaded"));
            writer.ask("SAVE");
            Path saved = Path.of(((Frame.Array) writer.ask("CONFIG", "GET", "dir")).items().getLast().text(), "dump.rdb");
            Files.copy(saved, folder.resolve("dump.rdb"));
        }
        try (Peer reader = Peer.start(to, "--dir", folder.toString())) {
            assertThat(reader.text("FCALL", "saved", "0")).isEqualTo("loaded");
        }
    }

    /** With shared functions, older versions have logged the change of another node, and then the same change of a client. */
    @Test
    void aLogMayRepeatAChange() throws IOException {
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
        try (OutputStream log = Files.newOutputStream(files.resolve("appendonly.aof.1.incr.aof"))) {
            for (String[] request : new String[][] {
                {"FUNCTION", "LOAD", library("kept", "loaded")}, {"FUNCTION", "LOAD", library("kept", "loaded")},
                {"FUNCTION", "LOAD", library("deleted", "x")}, {"FUNCTION", "DELETE", "deleted"}, {"FUNCTION", "DELETE", "deleted"}}) {
                log.write(RequestEncoder.encode(request));
            }
        }
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes")) {
            assertThat(reader.text("FCALL", "kept", "0")).isEqualTo("loaded");
            assertThat(reader.text("FCALL", "deleted", "0")).contains("Function not found");
        }
    }
}
