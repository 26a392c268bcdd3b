package io.granary.tools.following;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.NodePorts;
import io.granary.node.trial.JvmCluster;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.TestLauncher;
import io.granary.tools.granary.Run;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialCluster;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The move of applications from a cluster with two shards to a cluster with three, with the commands that an operator would type. The line
 * between both can be cut.
 */
final class ClusterMove implements AutoCloseable {

    private static final int NODES = 4;
    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int WRITERS = 8;
    private static final int BATCH = 1000;
    private static final Access ACCESS = Access.within(60_000);

    private final boolean stopsWriters;
    private final TrialCluster source;
    private final MoveTarget target;
    private final Applications applications = new Applications();

    /** @param replicas how many each primary of the new cluster has */
    ClusterMove(OldServer program, Path folder, int replicas) throws IOException {
        this(program.program(), program.allowingDebug(), program.needsStoppedWriters(), folder, replicas);
    }

    /** A move from a cluster of Granary. */
    ClusterMove(Path folder, int replicas) throws IOException {
        this(Program.granary(TestLauncher.writeTo(folder)), List.of("--enable-debug-command", "yes"), false, folder, replicas);
    }

    private ClusterMove(Program program, List<String> directives, boolean stopsWriters, Path folder, int replicas) throws IOException {
        this.stopsWriters = stopsWriters;
        source = TrialCluster.start(
                Collections.nCopies(NODES, program), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS, directives.toArray(String[]::new));
        target = new MoveTarget(JvmCluster.startOnOneHost(ClusterPlan.of(3, replicas, "--enable-debug-command", "yes"),
                source.nodes().stream().map(TrialNode::port).toArray(Integer[]::new)));
    }

    /** The nodes of the new cluster get no answer from the old one. */
    void cutLine() {
        source.nodes().forEach(old -> target.cluster().nodes().forEach(node -> target.cluster().cut(old, node)));
    }

    void mendLine() {
        target.cluster().heal();
    }

    /** Gives the old cluster keys of some types in all its slots. */
    void fill(int keys) throws IOException {
        List<NodeReport> primaries = Survey.spreadingFrom(List.of(anySource()), ACCESS).primaries();
        for (NodeReport primary : primaries) {
            try (Connection connection = Connection.open(primary.address(), ACCESS)) {
                for (int i = 0; i < keys; i += BATCH) {
                    connection.callAll(IntStream.range(i, Math.min(keys, i + BATCH)).mapToObj(Move::firstValue)
                            .filter(request -> primary.slots().contains(slot((String) request[1]))).toList());
                }
            }
        }
    }

    private static int slot(String key) {
        return Slot.of(key.getBytes(StandardCharsets.US_ASCII));
    }

    /** Starts applications whose keys lie in different slots. */
    void startWriters(long seed, long paceNanos) {
        for (int i = 0; i < WRITERS; i++) {
            String name = "{writer:" + i + "}";
            applications.add(new NumberedWriter(name, 0, seed, paceNanos, () -> owner(name), NewPlaces.of(target.addresses(), 0)));
        }
    }

    Applications applications() {
        return applications;
    }

    /** The node of the old cluster that takes the writes of a key. */
    private Address owner(String key) {
        Address any = anySource();
        try (Connection connection = Connection.open(any, ACCESS)) {
            connection.call("EXISTS", key);
            return any;
        } catch (ErrorReply refusal) {
            String[] words = String.valueOf(refusal.getMessage()).split(" ");
            return words[0].equals("MOVED") ? Address.parse(words[2]) : any;
        } catch (IOException _) {
            return any;   // it has just failed
        }
    }

    private Address anySource() {
        return source.nodes().stream().filter(TrialNode::isRunning).findFirst().orElseThrow().address();
    }

    MoveTarget target() {
        return target;
    }

    /** Waits until the new cluster has all changes up to now. */
    void awaitChanges() throws IOException {
        List<TrialNode> primaries = source.primaries();
        target.awaitChanges(primaries.size(), address -> {
            for (TrialNode primary : primaries) {
                if (primary.address().equals(address)) {
                    return primary.info("replication").number("master_repl_offset");
                }
            }
            return MoveTarget.FAILED;
        });
    }

    /** Runs {@code granary follow}, which returns when the new cluster has all keys. */
    void follow() {
        Run.expecting(0, "follow", anySource().toString(), target.any());
    }

    /** Moves slots key by key from the first primary of the old cluster to the second, among them those of some applications. */
    void moveSlotsOfSource(int count) throws IOException {
        List<TrialNode> primaries = source.primaries();
        Run.expecting(0, "reshard", anySource().toString(), "--from", primaries.get(0).ask("CLUSTER", "MYID"),
                "--to", primaries.get(1).ask("CLUSTER", "MYID"), "--slots", Integer.toString(count), "--yes");
    }

    /** A primary of the old cluster fails without notice. Its replica takes over without a vote, because there are only two primaries. */
    TrialNode failOverSource() throws IOException {
        TrialNode primary = source.primaries().getFirst();
        TrialNode replica = source.replicaOf(primary);
        primary.kill();
        replica.ask("CLUSTER", "FAILOVER", "TAKEOVER");
        await().until(() -> replica.info("replication").text("role").equals("master")
                && replica.ask("CLUSTER", "INFO").contains("cluster_state:ok"));
        return primary;
    }

    /** The next failure needs a replica again. */
    void restart(TrialNode failed) throws IOException {
        failed.start();
        await().ignoreExceptions().until(() -> failed.info("replication").text("master_link_status").equals("up"));
    }

    /** Moves the applications, and checks that nothing is missing, changed or done twice, and how long they waited. */
    void takeOver(double waitMsMax) throws IOException {
        applications.takeOver(target.any(), waitMsMax, stopsWriters);
        try (Contents before = Contents.ofCluster(anySource()); Contents after = Contents.ofCluster(Address.parse(target.any()))) {
            applications.check(before.withoutReadFence(), after);
        }
    }

    @Override
    public void close() {
        applications.close();
        source.close();
        target.cluster().close();
    }
}
