package io.granary.node.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Node;
import io.granary.node.Surroundings;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TemporaryNodeTest {

    private static TemporaryNode startNode() throws IOException {
        return new TemporaryNode(Configuration.of("--cluster-enabled", "yes", "--bind", "127.0.0.2"), null, "a-secret-of-the-test",
                (configuration, disk) -> new Node(configuration, NodeLog.silent(), Surroundings.MACHINE.with(disk), new Shutdown()));
    }

    @Test
    void strangersCannotUseItsPorts() throws IOException {
        try (TemporaryNode node = startNode(); Connection stranger = Connection.raw(node.port())) {
            assertThat(stranger.request("SET", "key", "value").reply()).contains("NOAUTH");
            assertThat(node.ask("CONFIG GET bind")).contains("\r\n127.0.0.1\r\n");
            assertThat(node.ask("CONFIG GET cluster-bus-secret")).contains("a-secret-of-the-test");
        }
    }

    @Test
    void aWarmUpHasEnoughReadsForC2ToCompileTheNetworkCode() throws IOException {
        Matcher flag = Pattern.compile("Tier2InvokeNotifyFreqLog=(\\d+)").matcher(Files.readString(Path.of("../bin/granary-server")));
        assertThat(flag.find()).isTrue();
        int rounds = 10;
        try (TemporaryNode node = startNode(); Workload workload = new Workload(Script.read(), node::open, () -> { })) {
            node.require("CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> node.ask("SET a b").startsWith("+OK"));
            workload.start();
            node.require("CONFIG RESETSTAT");

            workload.runUnpipelined(rounds);

            long reads = Long.parseLong(node.field("INFO stats", "total_reads_processed:"));
            assertThat(reads * WarmUp.Length.DEFAULT.rounds() / rounds).isGreaterThan(2L << Integer.parseInt(flag.group(1)));
        }
    }

    /** The warm-up drops the replies, so a wrong line would warm up only its error. */
    @Test
    void noFrequentLineOfTheScriptFails() throws IOException {
        Script script = Script.read();
        try (TemporaryNode node = startNode()) {
            node.require("CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> node.ask("SET a b").startsWith("+OK"));
            Script frequent = new Script(script.frequent(), script.blocking(), List.of(new Line("PING")));
            try (Workload all = new Workload(script, node::open, () -> { });
                    Workload workload = new Workload(frequent, node::open, () -> { })) {
                all.start();
                node.require("CONFIG RESETSTAT");
                workload.start();
                workload.run(100);
            }
            assertThat(node.ask("INFO errorstats")).doesNotContain("errorstat_");
            assertThat(node.ask("INFO commandstats")).contains("cmdstat_evalsha", "cmdstat_xreadgroup");
        }
    }
}
