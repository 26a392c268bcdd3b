package io.granary.node.endurance;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.VoterList;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.node.trial.Machine;
import io.granary.node.trial.Member;
import io.granary.node.trial.ProcessMachine;
import io.granary.node.trial.TrialDisk;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/**
 * A cluster under the random steps of a play. Several threads end and start nodes at the same time. A node is named by its port. The
 * first shard may have a node of the last release as a further replica.
 */
final class PlayCluster extends JvmCluster {

    static final long WAIT_SECONDS = 10;
    static final long WHOLE_SECONDS = 60;

    private static final int RESTART_MS = 200;
    /** Each check whether the cluster is whole makes many connections. */
    private static final int WHOLE_POLL_MS = 200;

    private final Set<Integer> usedSlots = ConcurrentHashMap.newKeySet();
    private final Conditions conditions;
    /** The node of the last release, if the course has one. */
    private final List<Released> released = new ArrayList<>();
    private volatile boolean over;

    private record Released(int port, Machine machine) implements Member {}

    PlayCluster(Conditions conditions, List<String> directives) {
        super((int) TimeUnit.SECONDS.toMillis(WHOLE_SECONDS));
        this.conditions = conditions;
        List<String> all = new ArrayList<>(List.of("--cluster-node-timeout", Integer.toString(conditions.nodeTimeoutMs()),
                "--enable-debug-command", "yes", "--logfile", "log"));
        all.addAll(conditions.course().directives());
        all.addAll(conditions.directives());
        all.addAll(directives);
        ClusterPlan plan = ClusterPlan.of(conditions.shards(), conditions.replicasEach(), all.toArray(String[]::new));
        launch(conditions.voting() == Voting.WITNESS ? plan.withWitness() : plan, (_, disk) -> disk);
        try {
            if (conditions.course() == Course.WITH_LAST_RELEASE) {
                addReleased(NodePorts.next(), all);
            }
        } catch (RuntimeException | AssertionError missing) {
            close();
            throw missing;
        }
    }

    private void addReleased(int port, List<String> directives) {
        Path folder = embedded().directory().resolve("released");
        List<String> words = new ArrayList<>(List.of(Programs.lastRelease().resolve("bin/granary-server").toString(),
                "--port", Integer.toString(port), "--bind", "127.0.0.1", "--dir", folder.toString(), "--cluster-enabled", "yes",
                "--io-threads", "1", "--repl-diskless-sync-delay", "0", "--save", ""));
        words.addAll(directives);
        ProcessBuilder program = new ProcessBuilder(words);
        program.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        program.environment().put("JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx128m");
        released.add(new Released(port, new ProcessMachine(program, folder.resolve("output"))));
    }

    /** Names the voters, or adds the node of the last release to the first shard, if the play has these. Returns what is wrong. */
    String complete() {
        if (conditions.voting() == Voting.NAMED) {
            new VoterChanges(this).begin();
        }
        if (released.isEmpty()) {
            return null;
        }
        Released old = released.getFirst();
        old.machine().start();
        boolean joined = await(WHOLE_SECONDS, () -> meets(old, node(0)))
                && await(WHOLE_SECONDS, () -> old.accepts("CLUSTER", "REPLICATE", node(0).id().hex()))
                && await(WHOLE_SECONDS, this::isWhole);
        return joined ? null : "the node of the last release does not join the cluster" + describe();
    }

    Conditions conditions() {
        return conditions;
    }

    Machine machine(int port) {
        return runsLastRelease(port) ? released.getFirst().machine() : at(port);
    }

    /** Leaves out the witness, which looks like a primary that has lost its replicas. */
    Health healthOfShards() {
        return new Health(memberPorts().stream().filter(port -> conditions.voting() != Voting.WITNESS || !port.equals(ports().getLast()))
                .toList());
    }

    /** All nodes, also those that have left. */
    List<Integer> ports() {
        return Stream.concat(nodes().stream(), released.stream()).map(Member::port).toList();
    }

    @Override
    protected List<Member> expected() {
        return Stream.concat(members().stream(), released.stream()).toList();
    }

    List<Integer> memberPorts() {
        return expected().stream().map(Member::port).toList();
    }

    /** The nodes that have left the cluster. They do not run. */
    List<Integer> spares() {
        return nodes().stream().filter(node -> !isMember(node)).map(JvmNode::port).toList();
    }

    boolean runsLastRelease(int port) {
        return released.stream().anyMatch(node -> node.port() == port);
    }

    /** The slots that clients use, which are moved. Clients add theirs. */
    Set<Integer> usedSlots() {
        return usedSlots;
    }

    /** One of the slots that clients use. */
    int usedSlot(Step step) {
        List<Integer> slots = usedSlots.stream().sorted().toList();
        return slots.isEmpty() ? 0 : slots.get((step.slot() == Step.ANY_SLOT ? step.node() : step.slot()) % slots.size());
    }

    /** How the running nodes see the cluster. Unlike a command, this does not wait for a paused node. */
    Stream<ClusterView> runningViews() {
        return embedded().nodes().stream().mapMulti((node, views) -> {
            synchronized (node) {
                if (node.isRunning()) {
                    views.accept(node.view());
                }
            }
        });
    }

    /** Most calls return false, so the checks without connections come first. */
    @Override
    public boolean isWhole() {
        return members().stream().allMatch(PlayCluster::isWell) && agreesOnVoters() && super.isWhole();
    }

    /** Whether all running nodes have the same list of voters, which does not change. */
    boolean agreesOnVoters() {
        List<VoterList> lists = runningViews().map(view -> view.voters().list()).distinct().toList();
        return lists.size() == 1 && !lists.getFirst().isChanging();
    }

    /** Whether the voters have a majority without these running nodes. */
    boolean hasMajorityWithout(List<Integer> ports) {
        List<NodeId> lost = ports.stream().map(port -> at(port).id()).toList();
        return runningViews().allMatch(view -> view.voters().isMajority(id -> !lost.contains(id)));
    }

    private static boolean isWell(JvmNode node) {
        synchronized (node.embedded()) {
            return node.isWell();
        }
    }

    /** Whether the cluster has recovered from all faults. */
    boolean isCalm() {
        return isWhole() && new Health(memberPorts()).isInStep();
    }

    /** Whether no further step should be taken. */
    boolean isOver() {
        return over;
    }

    /** Waits until the condition holds. Returns false if that takes too long, or if no further step should be taken. */
    boolean await(long seconds, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (int attempt = 0; !condition.getAsBoolean(); attempt++) {
            if (over || System.nanoTime() - deadline > 0) {
                return false;
            }
            Pause.afterAttempt(attempt);
        }
        return true;
    }

    // ---- Processes. A thread that holds the monitor of an embedded node keeps other threads from ending it. ----

    /** Ends a member, and starts it again after an action. Does nothing if no further step should be taken. */
    void restart(int port, boolean withoutPower, Runnable whileDown) {
        synchronized (at(port).embedded()) {
            if (!over && isMember(at(port))) {
                at(port).kill(withoutPower);
                whileDown.run();
                start(port);
            }
        }
    }

    /** Starts the node, again and again while its disk is full: it refuses to start then. */
    void start(int port) {
        at(port).disk().turnOn();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (true) {
            try {
                at(port).startOnDiskAsItIs();
                return;
            } catch (IllegalStateException failure) {
                if (!failure.getMessage().contains(TrialDisk.FULL) || System.nanoTime() - deadline > 0) {
                    throw failure;
                }
                Pause.ms(RESTART_MS);
            }
        }
    }

    /** Runs an action for all members at the same time. */
    void forAllMembers(IntConsumer action) {
        memberPorts().stream().map(port -> CompletableFuture.runAsync(() -> action.accept(port))).toList().forEach(CompletableFuture::join);
    }

    // ---- the end ----

    /** Ends all faults. Returns what is wrong if not all nodes serve then. */
    String repair() {
        over = true;
        heal();
        for (JvmNode node : nodes()) {
            synchronized (node.embedded()) {
                node.disk().full(false);
                node.disk().syncMs(0);
            }
        }
        boolean whole = Pause.until(this::isWhole, TimeUnit.SECONDS.toMillis(WHOLE_SECONDS), _ -> Pause.ms(WHOLE_POLL_MS));
        return whole ? null : "not all nodes serve" + describe();
    }

    /** Stops all nodes. The folder gets their files and logs, and what their threads were doing. */
    void keepFiles(Path folder) throws IOException {
        Path threads = folder.resolve("threads");
        if (Simulation.isRunning()) {
            Files.writeString(threads, Simulation.stacks());
        } else {
            ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .dumpThreads(threads.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
        }
        released.forEach(Member::kill);
        embedded().nodes().forEach(EmbeddedNode::stop);
        Folders.copy(embedded().directory(), folder);
    }

    @Override
    public void close() {
        over = true;
        released.forEach(Member::kill);
        super.close();
    }
}
