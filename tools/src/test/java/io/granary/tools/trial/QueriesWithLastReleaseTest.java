package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of this release and of the last one give the same replies to queries over all shards, and store the same aggregates. */
@Tag("system")
class QueriesWithLastReleaseTest {

    /** The copies of a series with 2,000 samples are more than a batch of GROUPBY. */
    private static final String FILL = """
            for i = 1, 2000 do redis.call('TS.ADD', KEYS[1], i, math.sqrt(i + ARGV[1]), 'LABELS', 'kind', 'load') end
            for i = 1, 220 do
                redis.call('COPY', KEYS[1], i .. KEYS[1])
                redis.call('HSET', 'doc' .. i .. KEYS[1], 'n', i + ARGV[1], 'odd', i % 2)
            end""";

    @TempDir
    private Path directory;

    @Test
    void aMixedClusterGivesTheSameResultsAtEachNode() throws IOException {
        Program released = new Program("last release", List.of(TestLauncher.ofLastRelease(directory).toString()));
        Program present = Program.granary(TestLauncher.writeTo(directory));
        List<Program> programs = List.of(present, released, released, present);
        try (TrialCluster cluster = TrialCluster.start(programs, NodePorts.next(programs.size()), directory, 15_000);
                Connection upgraded = Connection.to(cluster.nodes().getFirst().port());
                Connection old = Connection.to(cluster.nodes().get(1).port());
                Connection oldReplica = Connection.to(cluster.nodes().get(2).port())) {
            String tag = TrialCluster.tagOf(cluster.nodes().getFirst());
            assertThat(upgraded.ask("EVAL", FILL, "1", tag, "0").isError()).isFalse();
            assertThat(old.ask("EVAL", FILL, "1", TrialCluster.tagOf(cluster.nodes().get(1)), "1000").isError()).isFalse();
            run(upgraded, "FT.CREATE docs PREFIX 1 doc SCHEMA n NUMERIC odd NUMERIC");
            await().until(() -> !old.ask("FT.INFO", "docs").isError());
            run(upgraded, "CLIENT NO-TOUCH ON");
            for (String request : List.of("TS.MRANGE - + FILTER kind=load GROUPBY kind REDUCE avg", "TS.MGET FILTER kind=load",
                    "FT.AGGREGATE docs * GROUPBY 1 @odd REDUCE QUANTILE 2 @n 0.7 REDUCE FIRST_VALUE 3 @n BY @n SORTBY 1 @odd")) {
                assertThat(run(upgraded, request).toString()).as(request).isEqualTo(run(old, request).toString());
            }

            run(oldReplica, "READONLY");
            List.of("TS.CREATE @raw RETENTION 10", "TS.CREATE @sums", "TS.CREATERULE @raw @sums AGGREGATION sum 100",
                    "TS.MADD @raw 100 1 @raw 150 2", "TS.INCRBY @raw 4 TIMESTAMP 150", "TS.ADD @raw 200 0")
                    .forEach(request -> run(upgraded, request.replace("@", tag)));
            await().untilAsserted(() -> assertThat(oldReplica.cli("TS.GET", tag + "sums")).isEqualTo("1) (integer) 100\n2) 7"));
        }
    }

    private static Frame run(Connection node, String request) {
        Frame reply = node.ask(request.split(" "));
        assertThat(reply.isError()).as(() -> request + ": " + reply).isFalse();
        return reply;
    }
}
