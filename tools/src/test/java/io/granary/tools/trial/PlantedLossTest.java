package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.Writer;
import io.granary.node.simulation.Simulated;
import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;

/** Each workload reports a write that the test removes from a healthy shard. */
class PlantedLossTest extends ClusterStories {
    private static final long PACE_NANOS = 2_000_000;

    private TrialNode primary;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.start(List.of(granary, granary), NodePorts.next(2), folder, NODE_TIMEOUT_MS);
    }

    @Override
    protected void prepare() throws IOException {
        cluster.awaitSettled();
        primary = cluster.primaries().getFirst();
    }

    @Simulated
    void aLostKeyIsReported() throws IOException {
        try (Writer writer = Trials.startWriter("{b}", cluster, primary); Connection connection = primary.connect()) {
            await().until(() -> writer.confirmed() > 0);
            writer.stop();
            FillingWriter filling = new FillingWriter(FillingWriter.BATCH_BYTES / 2);
            filling.write(connection);
            filling.requireAt(primary, _ -> true);

            primary.ask("DEL", writer.key(writer.replicated().acknowledged().getFirst()));
            assertThat(Loss.of(writer, primary)).isEqualTo(new Loss(writer.count(), writer.confirmed(), 1, 1));
            primary.ask("DEL", "key:0");
            assertThatThrownBy(() -> filling.requireAt(primary, _ -> true)).hasMessageContaining("the acknowledged values");
        }
    }

    @Simulated
    void aLostWriteOfEachKindIsReported() throws IOException {
        try (CheckedLoad load = CheckedLoad.startConfirmed(cluster.addresses(), _ -> true, 1, 5, PACE_NANOS)) {
            await().until(() -> load.count() > 10);
            load.stop();
            assertThat(load.faults()).isEmpty();

            for (Frame key : primary.call("KEYS", "*").items()) {
                String value = primary.ask("GET", key.text());
                primary.ask("SET", key.text(), value.contains(",") ? value.replaceFirst("\\d+,$", "") : "1", "KEEPTTL");
            }
            assertThat(load.faults()).hasSize(4).allMatch(fault -> fault.contains("LOST"));
        }
    }

    @Simulated
    void aLostJobIsReported() throws IOException {
        Address server = Address.local(NodePorts.next());
        primary.ask("CONFIG", "SET", "standalone-port", server.port());
        try (StandaloneJobs jobs = new StandaloneJobs(List.of(server), PACE_NANOS); Connection thief = Connection.open(server, 10_000)) {
            thief.call("SELECT", StandaloneJobs.DATABASE);
            thief.call("BRPOP", "jobs", 0);
            assertThat(jobs.finish()).singleElement().asString().startsWith("LOST 1 of");
        }
    }
}
