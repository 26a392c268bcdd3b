package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A compaction stays equal to the aggregate of its source, and a label query finds each series or fails, also while slots move and
 * primaries fail: docs/features/time-series.md.
 */
final class TimeSeries implements Feature {

    private static final String SOURCE = "{series}:raw";
    private static final String DESTINATION = "{series}:sums";
    private static final int CONSTANT = 40;
    private static final int TRIES_MAX = 3000;

    /** What a query may answer while a shard has no node that serves it. */
    private static final List<String> UNAVAILABLE = List.of("CLUSTERDOWN", "LOADING", "MASTERDOWN", "UNCONFIRMED", "Timeout limit");

    private final Progress number = new Progress("the latest timestamp of the source");

    @Override
    public void begin(ClusterClient client) throws IOException {
        client.transaction(0, SOURCE, new String[] {"TS.CREATE", SOURCE, "DUPLICATE_POLICY", "LAST"},
                new String[] {"TS.CREATE", DESTINATION}, new String[] {"TS.CREATERULE", SOURCE, DESTINATION, "AGGREGATION", "sum", "7"});
        for (int i = 0; i < CONSTANT; i++) {
            client.ask("TS.ADD", "series:" + i, "1", "1", "ON_DUPLICATE", "LAST", "LABELS", "kind", "constant");
        }
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::add, TimeSeries::findConstant);
    }

    private void add(ClusterClient client) throws IOException {
        long next = number.next();
        client.ask("TS.ADD", SOURCE, Long.toString(next), "1");
        number.confirm();
        client.ask("TS.ADD", SOURCE, Long.toString(ThreadLocalRandom.current().nextLong(next + 1)), Long.toString(next));
    }

    private static void findConstant(ClusterClient client) throws IOException {
        isComplete(client, client.anyPort());
        Pause.ms(5);
    }

    /** Returns false if the query has failed. */
    private static boolean isComplete(ClusterClient client, int port) throws IOException {
        Frame groups = client.askNode(port, "TS.MRANGE", "-", "+", "FILTER", "kind=constant", "GROUPBY", "kind", "REDUCE", "sum");
        if (groups.isError()) {
            assertThat(UNAVAILABLE).as(groups.text()).anyMatch(groups.text()::startsWith);
            return false;
        }
        assertThat(groups.items()).hasSize(1);
        Frame sample = groups.items().getFirst().items().getLast().items().getFirst();
        assertThat(sample.items().getLast().text()).as("the series that never change").isEqualTo(Integer.toString(CONSTANT));
        return true;
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        number.check(Long.parseLong(client.ask("TS.GET", SOURCE).items().getFirst().text()));
        assertThat(client.ask("TS.RANGE", DESTINATION, "-", "+", "LATEST"))
                .isEqualTo(client.ask("TS.RANGE", SOURCE, "-", "+", "AGGREGATION", "sum", "7"));
        for (int port : client.ports()) {
            for (int tries = 0; !isComplete(client, port); tries++) {
                assertThat(tries).as("failed queries at port %d", port).isLessThan(TRIES_MAX);
                Pause.ms(10);
            }
        }
    }
}
