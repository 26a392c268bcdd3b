package io.granary.tools.granary;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup goes into a cluster that lacks something of the former one. */
class RestoreIntoAnotherShapeTest extends EmbeddedStories {

    @TempDir
    private Path folder;

    private Run restore(int code, String... options) {
        String[] words = new String[3 + options.length];
        System.arraycopy(new String[] {"restore", cluster.node(0).address(), folder.toString()}, 0, words, 0, 3);
        System.arraycopy(options, 0, words, 3, options.length);
        return Run.expecting(code, words);
    }

    @Test
    @Tag("system")
    void keysOfAStandaloneServerNeedItsPortAndIndexesFollowTheirDocuments() throws IOException {
        int port = NodePorts.next();
        cluster = EmbeddedCluster.start(1, "--standalone-port", Integer.toString(port));
        tell(0, "HSET", "doc:1", "title", "acorn");
        tell(0, "FT.CREATE", "docs", "PREFIX", 1, "doc:", "SCHEMA", "title", "TEXT");
        try (Connection server = Connection.open(Address.parse("127.0.0.1:" + port), TIMEOUT_MS)) {
            server.call("RPUSH", "jobs", "mail");
        }
        Run.expecting(0, "backup", cluster.node(0).address(), folder.toString());
        cluster.close();

        cluster = EmbeddedCluster.start(1);
        assertThat(restore(1).err()).contains("no client can reach the keys of standalone server 1", "standalone-port");
        cluster.close();

        port = NodePorts.next();
        cluster = EmbeddedCluster.start(1, "--standalone-port", Integer.toString(port));
        restore(0, "--standalone-server", "1");
        try (Connection server = Connection.open(Address.parse("127.0.0.1:" + port), TIMEOUT_MS)) {
            assertThat(server.call("FT._LIST").items()).singleElement().matches(name -> name.text().equals("docs"));
        }
    }

    @Test
    @Tag("system")
    void prefixedCopiesChangeLiveQueriesOnlyOnRequest() throws IOException {
        cluster = EmbeddedCluster.start(1);
        tell(0, "TS.CREATE", "{1}watts", "LABELS", "tenant", "acme");
        tell(0, "TS.CREATE", "{1}sums");
        tell(0, "TS.CREATERULE", "{1}watts", "{1}sums", "AGGREGATION", "sum", 100);
        tell(0, "TS.ADD", "{1}watts", 1, 5);
        tell(0, "FT.CREATE", "docs", "PREFIX", 1, "doc:", "SCHEMA", "title", "TEXT");
        Run.expecting(0, "backup", cluster.node(0).address(), folder.toString());

        try (Connection node = Connection.open(Address.parse(cluster.node(0).address()), TIMEOUT_MS)) {
            assertThat(restore(1, "--prefix", "doc:old:").err()).contains("search index docs", "--searchable");
            assertThat(node.call("KEYS", "doc:*").items()).isEmpty();

            restore(0, "--prefix", "old:");
            node.call("TS.ADD", "old:{1}watts", 100, 1);
            assertThat(node.call("TS.RANGE", "old:{1}watts", "-", "+").items()).hasSize(2);
            assertThat(node.call("TS.RANGE", "{1}sums", "-", "+").items()).isEmpty();
            assertThat(node.call("TS.QUERYINDEX", "tenant=acme").items()).hasSize(1);

            restore(0, "--prefix", "doc:old:", "--searchable");
            assertThat(node.call("TS.QUERYINDEX", "tenant=acme").items()).hasSize(2);
        }
    }

    @Test
    void aCorruptCompressedFileIsRefused() throws IOException {
        cluster = EmbeddedCluster.start(1);
        Path file = Files.writeString(folder.resolve("dump.rdb"), "VCS\1\1\0\1 and a frame of LZ4");
        assertThat(Run.expecting(1, "restore", cluster.node(0).address(), file.toString()).err()).contains("compressed data is corrupt");
    }

    /** The first file is long, so that it is still being read when the second one fails. */
    @Test
    @Tag("system")
    void theFileThatFailsGivesTheReason() throws IOException {
        cluster = EmbeddedCluster.start(2);
        tell(0, "EVAL", "for i = 1, 50000 do redis.call('SET', '{b}' .. i, 1) end return 1", 1, "{b}");
        tell(1, "SET", "{a}", "1");
        Run.expecting(0, "backup", cluster.node(0).address(), folder.toString());
        tell(1, "SET", "old:{a}", "present");

        assertThat(restore(1, "--prefix", "old:").err()).contains("key 'old:{a}' was refused: BUSYKEY");
    }
}
