package io.granary.node.endurance;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Folders;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.slots.transcript.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Shards with replicas, whose nodes are killed, paused, cut off and replaced. Several threads do that at the same time. The first
 * shard may have a node of the last release as a further replica.
 */
final class TrialCluster implements AutoCloseable {

    static final int NODE_TIMEOUT_MS = 3000;

    private static final int SHARDS = 3;
    /** So long that no node counts as failed because the machine of the test is busy. */
    private static final int CALM_TIMEOUT_MS = 60_000;
    private static final int FAULT_MS = 150;
    private static final int SHORT_SILENCE_MS_MAX = NODE_TIMEOUT_MS / 2;
    /** A replaced primary stays silent for at least so long, and at most twice as long, while clients use its successor. */
    private static final int REPLACED_MS = 300;
    /** A long silence ends after this time also without an election: other steps may have left no majority, or no replica that stands. */
    private static final long LONG_SILENCE_SECONDS_MAX = 6;
    private static final int SLOW_SYNC_MS = 20;
    private static final int DOWN_MS_MAX = 300;
    private static final int RESTART_MS = 200;
    /** Each check whether the cluster is whole makes many connections. */
    private static final int WHOLE_POLL_MS = 200;
    private static final int SLOW_LINK_MS_MAX = 300;
    private static final int FAULTS_PER_LONG_FAULT = 8;
    private static final int MOVED_SLOTS = 100;
    /** Some features use hundreds of slots. */
    private static final int MOVES_PER_STEP_MAX = 4;
    private static final long WAIT_SECONDS = 10;
    private static final long WHOLE_SECONDS = 60;

    private final Map<Integer, TrialDisk> disks = new ConcurrentHashMap<>();
    private final Machines machines = Simulation.isRunning() ? new SimulatedMachines() : new ThisMachine();
    private final Set<Integer> usedSlots = ConcurrentHashMap.newKeySet();
    private final EmbeddedCluster cluster;
    private final Course course;
    private final Shards shards;
    /** Null in real time. */
    private final Moments moments;
    /** Null if the course has none. */
    private final ReleasedNode released;
    /** Held during a long silence, and while a node is down if only the memory of the other one has all writes. */
    private final Object ending = new Object();
    private final AtomicInteger elections = new AtomicInteger();
    private volatile boolean over;

    TrialCluster(Conditions conditions, List<String> directives) {
        course = conditions.course();
        List<String> all = new ArrayList<>(List.of("--appendonly", "yes", "--appendfsync", "always", "--cluster-write-quorum", "majority",
                "--cluster-node-timeout", Integer.toString(course == Course.PLANNED ? CALM_TIMEOUT_MS : NODE_TIMEOUT_MS),
                "--enable-debug-command", "yes", "--logfile", "log"));
        all.addAll(conditions.directives());
        all.addAll(directives);
        cluster = machines.start(ClusterPlan.of(SHARDS, conditions.replicasEach(), all.toArray(String[]::new)),
                port -> disks.computeIfAbsent(port, _ -> new TrialDisk()));
        shards = new Shards(cluster);
        moments = Simulation.isRunning() ? new Moments(shards) : null;
        try {
            released = course == Course.WITH_LAST_RELEASE ? ReleasedNode.in(cluster.directory(), all) : null;
        } catch (RuntimeException | AssertionError missing) {
            cluster.close();
            throw missing;
        }
    }

    /** Makes the node of the last release a replica of the first shard, if the course has one. Returns what is wrong. */
    String complete() {
        if (released == null) {
            return null;
        }
        int primary = cluster.node(0).port();
        released.start();
        boolean joined = await(WHOLE_SECONDS,
                () -> ask(released.port(), "CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary)).equals("OK"))
                && await(WHOLE_SECONDS, () -> ask(released.port(), "CLUSTER", "REPLICATE", ask(primary, "CLUSTER", "MYID")).equals("OK"))
                && await(WHOLE_SECONDS, this::isWhole);
        return joined ? null : "the node of the last release does not join the cluster" + views();
    }

    List<Integer> ports() {
        Stream<Integer> embedded = cluster.nodes().stream().map(EmbeddedNode::port);
        return (released == null ? embedded : Stream.concat(embedded, Stream.of(released.port()))).toList();
    }

    /** Has a folder for each node. */
    Path directory() {
        return cluster.directory();
    }

    /** The slots that clients use, which are moved. Clients add theirs. */
    Set<Integer> usedSlots() {
        return usedSlots;
    }

    /** How often a replica has replaced a primary during a long silence. */
    int elections() {
        return elections.get();
    }

    // ---- steps ----

    /** Takes a step. Returns when it is done, with a message if the node could not go on. */
    String take(Step step) {
        List<Integer> ports = ports();
        int port = Simulation.isRunning() ? aim(step) : ports.get(step.node() % ports.size());
        if (over) {
            return null;
        }
        Simulation.note("step " + step + " at " + port);
        if (step.promotes()) {
            Thread.startVirtualThread(() -> promoteSoon(port));
        }
        switch (step.kind()) {
            case BLACKOUT -> {
                return cluster.nodes().stream().map(node -> CompletableFuture.supplyAsync(() -> end(node, true))).toList().stream()
                        .map(CompletableFuture::join).filter(Objects::nonNull).findFirst().orElse(null);
            }
            case RESET -> simulated().reset(port);
            case SLOW_LINK ->
                simulated().slowFor(port, faultMs(SHORT_SILENCE_MS_MAX), ThreadLocalRandom.current().nextInt(SLOW_LINK_MS_MAX));
            case SLOW_THREADS -> simulated().slowThreadsFor(port, ThreadLocalRandom.current().nextInt(NODE_TIMEOUT_MS));
            case NO_NEW_CONNECTIONS -> simulated().dropHandshakesFor(port, ThreadLocalRandom.current().nextInt(2 * NODE_TIMEOUT_MS));
            case TURN_OFF -> ask(port, "CONFIG", "SET", "appendonly", "no");
            case TURN_ON -> ask(port, "CONFIG", "SET", "appendonly", "yes");
            case SHORT_SILENCE -> silence(port, step.silence(), () -> Pause.ms(ThreadLocalRandom.current().nextInt(SHORT_SILENCE_MS_MAX)));
            case LONG_SILENCE -> silenceUntilReplaced(usedSlot(step), step.silence(), LONG_SILENCE_SECONDS_MAX);
            case REWRITE -> ask(port, "BGREWRITEAOF");
            case BGSAVE -> ask(port, "BGSAVE");
            case FAILOVER -> ask(port, "CLUSTER", "FAILOVER");
            case MOVE_SLOTS -> move(port, usedSlot(step), false);
            case MOVE_SLOTS_THERE_AND_BACK -> move(port, usedSlot(step), true);
            default -> {
                return released != null && port == released.port() ? endReleased()
                        : disturb(cluster.node(ports.indexOf(port)), step.kind());
            }
        }
        return null;
    }

    /** Waits for the moment of a simulated step, and returns its node. */
    private int aim(Step step) {
        OptionalInt ofMoment = switch (step.moment()) {
            case NOW -> OptionalInt.empty();
            case RARE -> moments.awaitRare();
            case FULL_SYNC -> moments.awaitFullSync(() -> over);
        };
        int port = ofMoment.orElseGet(() -> {
            List<Integer> shard = step.slot() == Step.ANY_SLOT ? List.of() : shards.ofSlot(usedSlot(step));
            List<Integer> choices = shard.isEmpty() ? ports() : shard;
            return choices.get(step.node() % choices.size());
        });
        return withRoleFor(step.kind(), port);
    }

    /** The node, or another one of its shard if only that one has the role for the step. */
    private int withRoleFor(Step.Kind kind, int port) {
        List<Integer> shard = shards.ofNode(port);
        return shard.isEmpty() ? port : switch (kind) {
            case MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK -> shard.getFirst();
            case FAILOVER -> port == shard.getFirst() ? shard.getLast() : port;
            default -> port;
        };
    }

    private void promoteSoon(int port) {
        Pause.ms(ThreadLocalRandom.current().nextInt(NODE_TIMEOUT_MS));
        if (!over) {
            take(Step.at(Step.Kind.FAILOVER, ports().indexOf(port)));
        }
    }

    private SimulatedMachines simulated() {
        return (SimulatedMachines) machines;
    }

    /** How long a fault lasts. In a simulation, time is cheap, so some faults outlast the node timeout. */
    private static int faultMs(int usualMs) {
        RandomGenerator random = ThreadLocalRandom.current();
        return Simulation.isRunning() && random.nextInt(FAULTS_PER_LONG_FAULT) == 0 ? random.nextInt(2 * NODE_TIMEOUT_MS) : usualMs;
    }

    private String disturb(EmbeddedNode node, Step.Kind kind) {
        TrialDisk disk = disks.get(node.port());
        switch (kind) {
            case KILL -> {
                return course == Course.WITHOUT_FILES ? endAlone(node) : end(node, false);
            }
            case POWER_LOSS -> {
                return end(node, true);
            }
            case FULL_DISK -> disk.fullFor(faultMs(FAULT_MS));
            case SLOW_DISK -> disk.slowFor(faultMs(FAULT_MS), SLOW_SYNC_MS);
            default -> throw new IllegalArgumentException(kind + " is no step of a cluster");
        }
        return null;
    }

    /** Kills the process and starts it again. This replaces all faults of its disk, which is that of this machine. */
    private String endReleased() {
        synchronized (released) {
            if (!over) {
                released.kill();
                Pause.ms(ThreadLocalRandom.current().nextInt(DOWN_MS_MAX));
                released.start();
            }
            return null;
        }
    }

    /** Waits until the condition holds. Returns false if that takes too long, or if no further step should be taken. */
    private boolean await(long seconds, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        for (int attempt = 0; !condition.getAsBoolean(); attempt++) {
            if (over || System.nanoTime() - deadline > 0) {
                return false;
            }
            Pause.afterAttempt(attempt);
        }
        return true;
    }

    /** Ends the node as soon as each write is also on another one. Does nothing if that takes too long. */
    private String endAlone(EmbeddedNode node) {
        synchronized (ending) {
            return await(WAIT_SECONDS, () -> ports().stream().allMatch(TrialCluster::isInStep)) ? end(node, false) : null;
        }
    }

    /** Whether a node is a replica in sync, or a primary that counts its replica. */
    private static boolean isInStep(int port) {
        String replication = ask(port, "INFO", "replication");
        return replication.contains("master_link_status:up") || replication.contains("write_quorum_replicas:1");
    }

    /** Ends the node and starts it again after a while. */
    private String end(EmbeddedNode node, boolean withoutPower) {
        synchronized (node) {
            if (over) {
                return null;
            }
            TrialDisk disk = disks.get(node.port());
            machines.kill(node, disk, withoutPower);
            try {
                if (withoutPower) {
                    disk.losePower(ThreadLocalRandom.current());
                }
                Pause.ms(faultMs(ThreadLocalRandom.current().nextInt(DOWN_MS_MAX)));
                disk.turnOn();
                start(node);
                return null;
            } catch (IOException | IllegalStateException failure) {
                return "node " + node.port() + " does not start again: " + failure.getMessage();
            }
        }
    }

    /** Starts the node, again and again while its disk is full: it refuses to start then. */
    private void start(EmbeddedNode node) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (true) {
            try {
                machines.start(node);
                return;
            } catch (IllegalStateException failure) {
                if (!failure.getMessage().contains(TrialDisk.FULL) || System.nanoTime() - deadline > 0) {
                    throw failure;
                }
                Pause.ms(RESTART_MS);
            }
        }
    }

    /** One of the slots that clients use. */
    int usedSlot(Step step) {
        List<Integer> slots = usedSlots.stream().sorted().toList();
        return slots.isEmpty() ? 0 : slots.get((step.slot() == Step.ANY_SLOT ? step.node() : step.slot()) % slots.size());
    }

    /**
     * Makes the primary of a slot silent until a replica has replaced it. No other step may run, so the election has to happen. Returns
     * what is wrong.
     */
    String replacePrimary(int slot, Silence silence) {
        if (!await(WHOLE_SECONDS, () -> isWhole() && ports().stream().allMatch(TrialCluster::isReplaceable))) {
            return "not all replicas may stand for election" + views();
        }
        int before = elections();
        silenceUntilReplaced(slot, silence, WHOLE_SECONDS);
        return elections() > before ? null : "no replica has replaced the primary of slot " + slot + " during a " + silence + views();
    }

    /** Whether a node is a replica, or a primary whose replicas know that they count for its quorum. It tells them in its log. */
    private static boolean isReplaceable(int port) {
        String replication = ask(port, "INFO", "replication");
        return replication.contains("role:slave") || numbers(replication, "write_quorum_replicas:").anyMatch(counted -> counted > 0)
                && numbers(replication, "master_repl_offset:").allMatch(offset -> replicasReach(port, offset));
    }

    private static boolean replicasReach(int port, long offset) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
        while (numbers(ask(port, "INFO", "replication"), ",offset=").anyMatch(reached -> reached < offset)) {
            if (System.nanoTime() - end > 0) {
                return false;
            }
            Pause.ms(10);
        }
        return true;
    }

    /** The numbers that follow a label in a text. */
    private static LongStream numbers(String text, String label) {
        return Pattern.compile(label + "(\\d+)").matcher(text).results().mapToLong(match -> Long.parseLong(match.group(1)));
    }

    /** Does nothing if no running node of this JVM owns the slot. */
    private void silenceUntilReplaced(int slot, Silence silence, long seconds) {
        synchronized (ending) {
            runningViews().filter(view -> view.isMine(slot)).findFirst().ifPresent(old -> silence(old.myself().knownPort(), silence, () -> {
                if (await(seconds, () -> runningViews().anyMatch(view -> hasSucceeded(view.owner(slot), old)))) {
                    elections.incrementAndGet();
                    Pause.ms(REPLACED_MS + ThreadLocalRandom.current().nextInt(REPLACED_MS));
                }
            }));
        }
    }

    /** Whether the owner of a slot, which may be null, is a former replica of the primary that had the old view. */
    private static boolean hasSucceeded(NodeView owner, ClusterView old) {
        return owner != null && owner.configEpoch() > old.myself().configEpoch()
                && old.replicasOf(old.myself().id()).stream().anyMatch(replica -> replica.id().equals(owner.id()));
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

    /** Makes a node silent while an action runs. A cut does not stop the connections that the node of the last release has opened. */
    private void silence(int port, Silence silence, Runnable meanwhile) {
        if (silence == Silence.PAUSE) {
            pause(port, meanwhile);
            return;
        }
        List<Integer> others = ports().stream().filter(other -> other != port).toList();
        for (int other : others) {
            if (silence != Silence.DEAF) {
                machines.cutOneWay(port, other);
            }
            if (silence != Silence.MUTE) {
                machines.cutOneWay(other, port);
            }
        }
        meanwhile.run();
        others.forEach(other -> machines.heal(port, other));
    }

    /** Does nothing if the node is down or paused already. */
    private void pause(int port, Runnable meanwhile) {
        if (released != null && port == released.port()) {
            synchronized (released) {
                released.pause(meanwhile);
            }
            return;
        }
        machines.pause(cluster.node(ports().indexOf(port)), meanwhile);
    }

    /**
     * Asks the node to move slots that clients use to another primary, and that primary to move them back. A node refuses this if it is
     * not their primary.
     */
    private void move(int port, int preferredSlot, boolean andBack) {
        List<Integer> slots = usedSlots.stream().sorted(Comparator.comparing(slot -> slot != preferredSlot)).toList();
        String nodes = ask(port, "CLUSTER", "NODES");
        List<String> others = nodes.lines().filter(line -> line.contains("master") && !line.contains("myself")).toList();
        if (slots.isEmpty() || others.isEmpty()) {
            return;
        }
        String there = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        String here = nodes.lines().filter(line -> line.contains("myself")).findFirst().orElseThrow();
        for (int i = 0, moves = 0; i < slots.size() && moves < MOVES_PER_STEP_MAX; i++) {
            int first = Math.min(slots.get(i), Slot.COUNT - MOVED_SLOTS);
            moves += move(port, first, there) ? 1 : 0;
            if (moves > 0 && andBack) {
                ports().stream().filter(other -> there.contains(":" + other + "@")).findFirst()
                        .ifPresent(target -> await(WAIT_SECONDS, () -> move(target, first, here)));
                return;
            }
        }
    }

    /** Asks a node to move some slots. Returns whether it does. */
    private static boolean move(int from, int first, String lineOfTarget) {
        return ask(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", Integer.toString(first), Integer.toString(first + MOVED_SLOTS - 1),
                "NODE", lineOfTarget.substring(0, lineOfTarget.indexOf(' '))).equals("OK");
    }

    /** Returns the reply; an empty text if the node has ended. */
    static String ask(int port, String... words) {
        try (Connection client = Connection.to(port)) {
            return client.ask(words).text();
        } catch (IOException | UncheckedIOException _) {
            return "";
        }
    }

    // ---- the end ----

    /** Ends all faults. Returns what is wrong if not all nodes serve then. */
    String repair() {
        over = true;
        ports().forEach(one -> ports().forEach(other -> machines.heal(one, other)));
        for (EmbeddedNode node : cluster.nodes()) {
            synchronized (node) {
                disks.get(node.port()).full(false);
                disks.get(node.port()).syncMs(0);
            }
        }
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(WHOLE_SECONDS);
        while (!isWhole()) {
            if (System.nanoTime() - deadline > 0) {
                return "not all nodes serve" + views();
            }
            Pause.ms(WHOLE_POLL_MS);
        }
        return null;
    }

    /** Whether all nodes serve, know each other, suspect none, and are in sync with their primaries. */
    private boolean isWhole() {
        List<Integer> ports = ports();
        return ports.stream().allMatch(port -> {
            List<String> nodes = ask(port, "CLUSTER", "NODES").lines().toList();
            return nodes.size() == ports.size() && nodes.stream().noneMatch(line -> line.contains("fail") || line.contains("handshake"))
                    && ask(port, "CLUSTER", "INFO").contains("cluster_state:ok")
                    && ask(port, "INFO", "replication").contains(
                            nodes.stream().anyMatch(line -> line.contains("myself,slave")) ? "master_link_status:up" : "role:master");
        });
    }

    /** How each node sees the cluster. */
    String views() {
        StringBuilder views = new StringBuilder();
        for (int port : ports()) {
            views.append('\n').append(port).append(":\n").append(ask(port, "CLUSTER", "NODES")).append(ask(port, "INFO", "replication"));
        }
        return views.toString();
    }

    /** Stops all nodes. The folder gets their files and logs, and what their threads were doing. */
    void keepFiles(Path folder) throws IOException {
        machines.dumpThreads(folder.resolve("threads"));
        if (released != null) {
            released.kill();
        }
        cluster.nodes().forEach(EmbeddedNode::stop);
        Folders.copy(cluster.directory(), folder);
    }

    @Override
    public void close() {
        over = true;
        if (released != null) {
            released.close();
        }
        cluster.close();
    }
}
