package io.granary.node.endurance;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.VoterList;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.Machines;
import io.granary.node.trial.ProcessMachine;
import io.granary.node.trial.Shards;
import io.granary.node.trial.TrialDisk;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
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
 * The nodes of a play, with their disks and machines. Several threads end and start them at the same time. A node is named by its port. The
 * first shard may have a node of the last release as a further replica.
 */
final class PlayCluster implements AutoCloseable {

    static final long WAIT_SECONDS = 10;
    static final long WHOLE_SECONDS = 60;

    private static final int RESTART_MS = 200;
    /** Each check whether the cluster is whole makes many connections. */
    private static final int WHOLE_POLL_MS = 200;

    private final Machines machines = new Machines();
    private final Set<Integer> usedSlots = ConcurrentHashMap.newKeySet();
    /** The nodes that have left the cluster. They do not run. */
    private final Set<Integer> spares = ConcurrentHashMap.newKeySet();
    private final Conditions conditions;
    private final EmbeddedCluster cluster;
    /** The port of the node of the last release, if the course has one. */
    private final List<Integer> released = new ArrayList<>();
    private volatile boolean over;

    PlayCluster(Conditions conditions, List<String> directives) {
        this.conditions = conditions;
        List<String> all = new ArrayList<>(List.of("--cluster-node-timeout", Integer.toString(conditions.nodeTimeoutMs()),
                "--enable-debug-command", "yes", "--logfile", "log"));
        all.addAll(conditions.course().directives());
        all.addAll(conditions.directives());
        all.addAll(directives);
        ClusterPlan plan = ClusterPlan.of(conditions.shards(), conditions.replicasEach(), all.toArray(String[]::new));
        cluster = machines.start(conditions.voting() == Voting.WITNESS ? plan.withWitness() : plan);
        try {
            if (conditions.course() == Course.WITH_LAST_RELEASE) {
                addReleased(NodePorts.next(), all);
            }
        } catch (RuntimeException | AssertionError missing) {
            cluster.close();
            throw missing;
        }
    }

    private void addReleased(int port, List<String> directives) {
        Path folder = cluster.directory().resolve("released");
        List<String> words = new ArrayList<>(List.of(Programs.lastRelease().resolve("bin/granary-server").toString(),
                "--port", Integer.toString(port), "--bind", "127.0.0.1", "--dir", folder.toString(), "--cluster-enabled", "yes",
                "--io-threads", "1", "--repl-diskless-sync-delay", "0", "--save", ""));
        words.addAll(directives);
        ProcessBuilder program = new ProcessBuilder(words);
        program.environment().put("JAVA25_HOME", System.getProperty("java.home"));
        program.environment().put("JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx128m");
        machines.add(port, new ProcessMachine(program, folder.resolve("output")));
        released.add(port);
    }

    /** Names the voters, or adds the node of the last release to the first shard, if the play has these. Returns what is wrong. */
    String complete() {
        if (conditions.voting() == Voting.NAMED) {
            new VoterChanges(this).begin();
        }
        if (released.isEmpty()) {
            return null;
        }
        int primary = cluster.node(0).port();
        int port = released.getFirst();
        machines.at(port).start();
        boolean joined = await(WHOLE_SECONDS, () -> ask(port, "CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary)).equals("OK"))
                && await(WHOLE_SECONDS, () -> ask(port, "CLUSTER", "REPLICATE", ask(primary, "CLUSTER", "MYID")).equals("OK"))
                && await(WHOLE_SECONDS, this::isWhole);
        return joined ? null : "the node of the last release does not join the cluster" + health().views();
    }

    Conditions conditions() {
        return conditions;
    }

    Machines machines() {
        return machines;
    }

    Shards shards() {
        return new Shards(cluster);
    }

    Health health() {
        return new Health(members());
    }

    /** Leaves out the witness, which looks like a primary that has lost its replicas. */
    Health healthOfShards() {
        return new Health(members().stream().filter(port -> conditions.voting() != Voting.WITNESS || !port.equals(ports().getLast()))
                .toList());
    }

    /** All nodes, also those that have left. */
    List<Integer> ports() {
        return Stream.concat(cluster.nodes().stream().map(EmbeddedNode::port), released.stream()).toList();
    }

    List<Integer> members() {
        return ports().stream().filter(port -> !spares.contains(port)).toList();
    }

    /** The nodes that have left the cluster. {@link Membership} changes this set. */
    Set<Integer> spares() {
        return spares;
    }

    boolean runsLastRelease(int port) {
        return released.contains(port);
    }

    /** A thread that holds the monitor of the node keeps other threads from ending it. */
    EmbeddedNode node(int port) {
        return cluster.node(ports().indexOf(port));
    }

    TrialDisk disk(int port) {
        return machines.of(node(port)).disk();
    }

    /** Has a folder for each node. */
    Path directory() {
        return cluster.directory();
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
        return cluster.nodes().stream().mapMulti((node, views) -> {
            synchronized (node) {
                if (node.isRunning()) {
                    views.accept(node.view());
                }
            }
        });
    }

    /** As {@link Health#isWhole}. Most calls return false, so a check without connections comes first. */
    boolean isWhole() {
        return cluster.nodes().stream().filter(node -> !spares.contains(node.port())).allMatch(PlayCluster::seemsWell)
                && agreesOnVoters() && health().isWhole();
    }

    /** Whether all running nodes have the same list of voters, which does not change. */
    boolean agreesOnVoters() {
        List<VoterList> lists = runningViews().map(view -> view.voters().list()).distinct().toList();
        return lists.size() == 1 && !lists.getFirst().isChanging();
    }

    /** Whether the voters have a majority without these running nodes. */
    boolean hasMajorityWithout(List<Integer> ports) {
        List<NodeId> lost = ports.stream().map(port -> node(port).id()).toList();
        return runningViews().allMatch(view -> view.voters().isMajority(id -> !lost.contains(id)));
    }

    private static boolean seemsWell(EmbeddedNode node) {
        synchronized (node) {
            return node.isRunning() && node.view().ok() && node.isInSync()
                    && node.view().nodes().stream().noneMatch(other -> other.is(NodeFlag.PFAIL) || other.is(NodeFlag.FAIL));
        }
    }

    /** Whether the cluster has recovered from all faults. */
    boolean isCalm() {
        return isWhole() && health().isInStep();
    }

    /** Returns the reply; an empty text if the node has ended. */
    static String ask(int port, String... words) {
        try (Connection client = Connection.to(port)) {
            return client.ask(words).text();
        } catch (IOException | UncheckedIOException _) {
            return "";
        }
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

    // ---- processes ----

    /** Ends a member, and starts it again after an action. Does nothing if no further step should be taken. */
    void restart(int port, boolean withoutPower, Runnable whileDown) {
        synchronized (node(port)) {
            if (!over && !spares.contains(port)) {
                end(port, withoutPower);
                whileDown.run();
                start(port);
            }
        }
    }

    void end(int port, boolean withoutPower) {
        machines.of(node(port)).kill(withoutPower);
    }

    /** Starts the node, again and again while its disk is full: it refuses to start then. */
    void start(int port) {
        disk(port).turnOn();
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (true) {
            try {
                machines.of(node(port)).startOnDiskAsItIs();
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
        members().stream().map(port -> CompletableFuture.runAsync(() -> action.accept(port))).toList().forEach(CompletableFuture::join);
    }

    // ---- the end ----

    /** Ends all faults. Returns what is wrong if not all nodes serve then. */
    String repair() {
        over = true;
        ports().forEach(one -> ports().forEach(other -> machines.heal(one, other)));
        for (EmbeddedNode node : cluster.nodes()) {
            synchronized (node) {
                disk(node.port()).full(false);
                disk(node.port()).syncMs(0);
            }
        }
        boolean whole = Pause.until(this::isWhole, TimeUnit.SECONDS.toMillis(WHOLE_SECONDS), _ -> Pause.ms(WHOLE_POLL_MS));
        return whole ? null : "not all nodes serve" + health().views();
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
        released.forEach(port -> machines.at(port).kill());
        cluster.nodes().forEach(EmbeddedNode::stop);
        Folders.copy(cluster.directory(), folder);
    }

    @Override
    public void close() {
        over = true;
        released.forEach(port -> machines.at(port).kill());
        cluster.close();
    }
}
