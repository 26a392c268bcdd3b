package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.Frame;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code stream-idmp-duration} and {@code stream-idmp-maxsize} hold for new streams, and each copy of a stream has its limits. */
@Timeout(60)
class NewStreamLimitsTest {

    private static String limits(Peer node, String key) {
        List<Frame> info = node.ask("XINFO", "STREAM", key).items();
        int duration = info.indexOf(Frame.Bulk.of("idmp-duration"));
        return info.get(duration + 1).text() + " " + info.get(duration + 3).text();
    }

    private static void assertLimits(Peer node) {
        for (String key : List.of("plain", "idempotent", "empty")) {
            assertThat(limits(node, key)).as(key).isEqualTo("70 2");
        }
        assertThat(limits(node, "standard")).isEqualTo("100 100");
        assertThat(limits(node, "later")).isEqualTo("70 3");
        assertThat(node.text("XLEN", "idempotent")).isEqualTo("3");
    }

    @Test
    void aReplicaAndARestartKeepThem(@TempDir Path folder) {
        String[] file = {"--dir", folder.toString(), "--appendonly", "yes"};
        try (Peer primary = Peer.start(Kind.GRANARY, file);
                Peer replica = Peer.start(Kind.GRANARY, "--stream-idmp-maxsize", "50")) {
            primary.text("XADD", "standard", "IDMP", "p", "1", "*", "a", "1");
            primary.text("CONFIG", "SET", "stream-idmp-duration", "70", "stream-idmp-maxsize", "2");
            primary.text("XADD", "plain", "1-1", "a", "1");
            replica.follow(primary.port());
            replica.awaitLink();
            for (String id : List.of("1", "2", "3")) {
                primary.text("XADD", "idempotent", "IDMP", "p", id, "*", "a", id);
            }
            primary.text("XGROUP", "CREATE", "empty", "group", "$", "MKSTREAM");
            primary.text("CONFIG", "SET", "stream-idmp-maxsize", "3");
            primary.text("XADD", "plain", "1-2", "a", "1");
            primary.text("XADD", "later", "MAXLEN", "~", "5", "*", "a", "1");
            replica.awaitSame(primary);
            assertLimits(primary);
            assertLimits(replica);
            // the producer still knows the entry before the last one, but not the first
            replica.lead();
            replica.text("XADD", "idempotent", "IDMP", "p", "2", "*", "a", "2");
            assertThat(replica.text("XLEN", "idempotent")).isEqualTo("3");
            replica.text("XADD", "idempotent", "IDMP", "p", "1", "*", "a", "1");
            assertThat(replica.text("XLEN", "idempotent")).isEqualTo("4");
        }
        try (Peer restarted = Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes",
                "--stream-idmp-duration", "5")) {
            await().until(() -> restarted.info("persistence").get("loading").equals("0"));
            assertLimits(restarted);
        }
    }
}
