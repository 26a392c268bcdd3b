package io.granary.node.replication;

import static io.granary.node.replication.ScriptedPrimary.ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Granary takes the keys of servers with Redis's search module, such as Redis Stack. Their files contain the definitions of the search
 * indexes besides the keys, and an empty list of them if there are none.
 */
class SearchModuleTest {

    private static final String INDEXES = latin("f7" + "817edfe29dd7b1d017" + "0202");
    private static final String DICTIONARIES = latin("f7" + "81b1c76dca97b4d001" + "0202");
    private static final String NONE = "\2\0\0";
    private static final String KEY = "\0\1a\0011";
    private static final String END = "\377" + "\0".repeat(8);

    private static final String NEVER_USED = "REDIS0012" + INDEXES + NONE + DICTIONARIES + NONE + KEY + INDEXES + NONE + DICTIONARIES
            + NONE + END;
    private static final String WITH_INDEXES = "REDIS0012" + KEY + INDEXES + "\2\2\5\4idx\0\2\1\5\4own\0\0" + DICTIONARIES + NONE + END;
    private static final String LOST = "contains 2 search indexes, the first of them 'idx'";

    private static final String STREAM = request("SELECT", "0")
            + request("FT._CREATEIFNX", "books", "ON", "HASH", "SCHEMA", "title", "TEXT")
            + request("SET", "b", "2")
            + request("MULTI") + request("DEL", "b") + request("_FT._DROPINDEXIFX", "books", "_FORCEKEEPDOCS") + request("EXEC")
            + request("FT.DICTADD", "words", "one")
            + request("SET", "c", "3");

    @TempDir
    private Path folder;

    private static String latin(String hex) {
        return new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1);
    }

    private static String request(String... words) {
        return new String(RequestEncoder.encode(words), StandardCharsets.ISO_8859_1);
    }

    private void write(String file, String content) throws IOException {
        Files.createDirectories(folder.resolve(file).getParent());
        Files.writeString(folder.resolve(file), content, StandardCharsets.ISO_8859_1);
    }

    @Test
    void aFileIsLoadedWithAWarningOfWhatIsLost() throws IOException {
        write("dump.rdb", NEVER_USED);
        try (Peer node = Peer.start(Kind.GRANARY, "--dir", folder.toString())) {
            assertThat(node.text("GET", "a")).isEqualTo("1");
            assertThat(node.log()).doesNotContain("search index", "spell");
        }
        write("dump.rdb", WITH_INDEXES);
        try (Peer node = Peer.start(Kind.GRANARY, "--dir", folder.toString())) {
            assertThat(node.text("GET", "a")).isEqualTo("1");
            assertThat(node.log()).contains(LOST).doesNotContain("spell");
        }
    }

    @Test
    void anAppendOnlyFileIsLoaded() throws IOException {
        write("appendonlydir/appendonly.aof.manifest",
                "file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n");
        write("appendonlydir/appendonly.aof.1.base.rdb", WITH_INDEXES);
        write("appendonlydir/appendonly.aof.1.incr.aof", STREAM);
        try (Peer node = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes")) {
            assertThat(node.data().keySet()).containsExactly("0 a", "0 c");
            assertThat(node.log()).contains(LOST, "FT._CREATEIFNX books").doesNotContain("DROPINDEX");
        }
    }

    /** Both ways to load a snapshot: beside the old data, and by a file that is checked first. */
    @ParameterizedTest
    @ValueSource(strings = {"swapdb", "disabled"})
    void aReplicaNeedsOneFullSync(String load) {
        ScriptedPrimary.Script script = dialogue -> {
            dialogue.untilPsync();
            dialogue.say("+FULLRESYNC " + ID + " 0\r\n$" + WITH_INDEXES.length() + "\r\n" + WITH_INDEXES);
            dialogue.say(STREAM).listen();
        };
        try (Peer node = Peer.start(Kind.GRANARY, "--repl-diskless-load", load); ScriptedPrimary primary = new ScriptedPrimary(script)) {
            node.text("SET", "old", "1");
            node.follow(primary.port());
            await().until(() -> node.offset() == STREAM.length());
            assertThat(node.data().keySet()).containsExactly("0 a", "0 c");
            assertThat(node.log()).contains(LOST, "FT._CREATEIFNX books");
            assertThat(primary.connections()).isEqualTo(1);
        }
    }
}
