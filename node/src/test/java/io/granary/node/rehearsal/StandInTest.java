package io.granary.node.rehearsal;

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

class StandInTest {

    private static StandIn standIn() throws IOException {
        return new StandIn(Configuration.of("--cluster-enabled", "yes", "--bind", "127.0.0.2"), null, "a-secret-of-the-test",
                (configuration, disk) -> new Node(configuration, NodeLog.silent(), Surroundings.MACHINE.with(disk), new Shutdown()));
    }

    @Test
    void strangersCannotUseItsPorts() throws IOException {
        try (StandIn standIn = standIn(); Connection stranger = Connection.raw(standIn.port())) {
            assertThat(stranger.request("SET", "key", "value").reply()).contains("NOAUTH");
            assertThat(standIn.ask("CONFIG GET bind")).contains("\r\n127.0.0.1\r\n");
            assertThat(standIn.ask("CONFIG GET cluster-bus-secret")).contains("a-secret-of-the-test");
        }
    }

    @Test
    void aRehearsalHasEnoughReadsForC2ToCompileTheNetworkCode() throws IOException {
        Matcher flag = Pattern.compile("Tier2InvokeNotifyFreqLog=(\\d+)").matcher(Files.readString(Path.of("../bin/granary-server")));
        assertThat(flag.find()).isTrue();
        int rounds = 10;
        try (StandIn standIn = standIn(); Cast cast = new Cast(Script.read(), standIn::open, () -> { })) {
            standIn.order("CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> standIn.ask("SET a b").startsWith("+OK"));
            cast.enter();
            standIn.order("CONFIG RESETSTAT");

            cast.playUnpipelined(rounds);

            long reads = Long.parseLong(standIn.field("INFO stats", "total_reads_processed:"));
            assertThat(reads * Rehearsal.Length.USUAL.rounds() / rounds).isGreaterThan(2L << Integer.parseInt(flag.group(1)));
        }
    }

    /** The rehearsal drops the replies, so a wrong line would rehearse only its error. */
    @Test
    void noFrequentLineOfTheScriptFails() throws IOException {
        Script script = Script.read();
        try (StandIn standIn = standIn()) {
            standIn.order("CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> standIn.ask("SET a b").startsWith("+OK"));
            Script frequent = new Script(script.often(), script.together(), List.of(new Line("PING")));
            try (Cast visitors = new Cast(script, standIn::open, () -> { }); Cast cast = new Cast(frequent, standIn::open, () -> { })) {
                visitors.enter();
                standIn.order("CONFIG RESETSTAT");
                cast.enter();
                cast.play(100);
            }
            assertThat(standIn.ask("INFO errorstats")).doesNotContain("errorstat_");
            assertThat(standIn.ask("INFO commandstats")).contains("cmdstat_evalsha", "cmdstat_xreadgroup");
        }
    }
}
