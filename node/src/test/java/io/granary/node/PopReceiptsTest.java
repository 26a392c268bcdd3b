package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the sockets of the operating system tell a node without cluster mode whether the reply to a pop has arrived. */
class PopReceiptsTest {

    @TempDir
    private Path folder;
    @AutoClose
    private TestNode node;
    @AutoClose
    private Connection operator;

    @BeforeEach
    void start() {
        // a configuration of release 0.7
        node = TestNode.start("--dir", folder.toString(), "--appendonly", "yes", "--enable-debug-command", "yes",
                "--pop-delivery", "at-least-once");
        operator = Connection.raw(node);
        operator.cli("RPUSH", "jobs", "first", "second");
    }

    private String settledLength() {
        await().until(() -> node.node().keyspace().deliveries().isEmpty());
        return operator.cli("LLEN", "jobs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"stay", "close", "reset", "quit", "half-close"})
    void aClientThatReadsItsReplyKeepsTheElement(String end) {
        try (Connection worker = Connection.raw(node)) {
            // after some exchanges, Linux delays its acknowledgements
            for (int i = 0; i < 20; i++) {
                worker.cli("PING");
            }
            worker.send(end.equals("quit") ? "LPOP jobs\r\nQUIT\r\n" : "LPOP jobs\r\n");
            if (end.equals("half-close")) {
                worker.sendNoMore();
            }
            assertThat(worker.reply()).contains("first");
            if (end.equals("reset")) {
                worker.reset();
            } else if (end.equals("stay")) {
                assertThat(settledLength()).isEqualTo("(integer) 1");
            }
        }
        assertThat(settledLength()).isEqualTo("(integer) 1");
    }

    /** The node reads the FIN only after the reset has arrived. */
    @Test
    void aFinAcknowledgesTheReplyAlthoughAResetFollows() {
        try (Connection worker = Connection.raw(node)) {
            // after some quick exchanges, Linux delays its acknowledgements
            for (int i = 0; i < 20; i++) {
                worker.cli("RPUSH", "other", "job");
                worker.cli("LPOP", "other");
            }
            String reply = worker.cli("LPOP", "jobs");
            node.whileOccupied(() -> {
                worker.sendNoMore();
                worker.reset();
            });
            assertThat(reply).contains("first");
        }
        assertThat(settledLength()).isEqualTo("(integer) 1");
    }

    @Test
    void aNodeWithoutFilesAndReplicasKeepsNoRecords() {
        try (TestNode cache = TestNode.start("--appendonly", "no"); Connection worker = Connection.raw(cache)) {
            worker.cli("RPUSH", "jobs", "first");
            assertThat(worker.cli("LPOP", "jobs")).contains("first");
            assertThat(cache.node().keyspace().deliveries().slots()).isEmpty();
        }
    }

    @Test
    void theElementOfAClientThatHasGivenUpReturns() {
        operator.cli("CLIENT", "PAUSE", "100000", "WRITE");
        try (Connection worker = Connection.raw(node)) {
            worker.request("LPOP", "jobs");
            await().until(() -> operator.cli("CLIENT", "LIST").contains("cmd=lpop"));
        }
        operator.cli("CLIENT", "UNPAUSE");
        await().until(() -> operator.cli("INFO", "commandstats").contains("cmdstat_lpop:calls=1"));
        assertThat(settledLength()).isEqualTo("(integer) 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"RELOAD", "LOADAOF"})
    void aReloadRepeatsNoPopWhoseReplyIsOnItsWay(String reload) {
        try (Connection worker = Connection.raw(node)) {
            worker.request("BRPOP", "other", "0");
            await().until(() -> operator.cli("INFO", "clients").contains("blocked_clients:1"));
            operator.send("LPUSH other mail\r\nDEBUG " + reload + "\r\n");
            assertThat(worker.reply()).contains("mail");
            assertThat(operator.reply() + operator.reply()).isEqualTo("(integer) 1OK");
            assertThat(settledLength()).isEqualTo("(integer) 2");
            assertThat(operator.cli("DBSIZE")).isEqualTo("(integer) 1");
        }
    }
}
