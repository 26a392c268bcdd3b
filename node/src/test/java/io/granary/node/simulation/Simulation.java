package io.granary.node.simulation;

import io.granary.node.simulation.hooks.Hooks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** One play of a {@link Simulated} test. The static methods concern the play of the calling thread. */
public final class Simulation {

    private static final long SYNC_NANOS_MIN = 50_000;

    /** Null between two plays. */
    private static volatile Simulation current;

    private final Play chosen;
    private final SplittableRandom random;
    private final Scheduler scheduler;
    private final Network network;
    private final List<Line> lines = new ArrayList<>();
    /** The log without the printed lines, which must not change the play. */
    private final List<Line> notes = new ArrayList<>();
    private final Signal newLine = new Signal();
    private final Decisions decisions = new Decisions();
    private final Map<String, Integer> situations = new TreeMap<>();
    private final Set<Threshold> lowered = EnumSet.noneOf(Threshold.class);
    private final Set<Threshold> crossed = EnumSet.noneOf(Threshold.class);
    private List<String> steps = List.of();
    private List<String> cases = List.of();

    /** A line of a node's log, or a note of the test. */
    public record Line(long nanos, Host host, String text) {

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%11.6f %-5s %s", nanos / 1e9, host.name(), text);
        }
    }

    Simulation(Play chosen) {
        this.chosen = chosen;
        // the test derives its own choices from the seed itself
        random = new SplittableRandom(chosen.seed()).split();
        scheduler = new Scheduler(random.split());
        network = new Network(scheduler, random.split(), Host.ofClients("test", scheduler));
    }

    /** Plays on the calling thread. Returns what has gone wrong, or null. */
    Throwable play(Runnable test) {
        current = this;
        Hooks.install(new HooksOfPlay());
        try {
            return scheduler.run(network.outside(), test);
        } finally {
            Hooks.install(null);
            current = null;
        }
    }

    private final class HooksOfPlay extends Hooks {

        private final RandomGenerator chance = random.split();
        private final long syncNanos = SYNC_NANOS_MIN << random.nextInt(7);

        @Override
        protected long hostNanos() {
            return scheduler.host().nanos();
        }

        @Override
        protected long hostUnixNanos() {
            return scheduler.host().unixNanos();
        }

        @Override
        protected RandomGenerator chance() {
            return chance;
        }

        @Override
        protected Thread thread(String name, Runnable task) {
            return scheduler.newThread(name, task);
        }

        @Override
        protected Future<?> timer(Runnable task, long hostNanos) {
            return scheduler.timeout(scheduler.host().trueNanos(hostNanos), task);
        }

        @Override
        protected void awaitDisk() {
            long nanos = scheduler.fastMachines ? SYNC_NANOS_MIN : syncNanos;
            scheduler.stall(nanos + chance.nextLong(nanos));
        }
    }

    // ---- for tests ----

    /** Whether the calling thread belongs to a play. */
    public static boolean isRunning() {
        return Hooks.isSimulated();
    }

    public static long seed() {
        return current().chosen.seed();
    }

    /** A further machine. Its clocks are a little wrong. */
    public static Host newHost(String name) {
        Simulation play = current();
        return Host.withDriftingClocks(name, play.scheduler, play.random);
    }

    /** A further machine for clients, which has a place in the network. Its clocks are exact. */
    public static Host newHostOfClients(String name) {
        return Host.ofClients(name, current().scheduler);
    }

    /** The host on which the test begins. Its clocks are exact. */
    public static Host outside() {
        return current().network.outside();
    }

    /** Which of these steps the test must take. After a failure, further plays leave steps out, to find those that matter. */
    public static <T> List<T> steps(List<T> all) {
        Simulation play = current();
        play.steps = all.stream().map(Object::toString).toList();
        List<Integer> kept = play.chosen.steps();
        return IntStream.range(0, all.size()).filter(i -> kept == null || kept.contains(i)).mapToObj(all::get).toList();
    }

    /** The case that a {@link Swept} test must play; nothing in its recording. */
    public static Optional<String> chosenCase() {
        return Optional.ofNullable(current().chosen.chosenCase());
    }

    /** The result of a recording. A name must be fit for a command line and for a path. */
    public static void offerCases(List<String> names) {
        current().cases = List.copyOf(names);
    }

    /** Lets other threads run, by chance. Does nothing outside a play. */
    public static void mayStall() {
        if (isRunning()) {
            current.scheduler.mayStall();
        }
    }

    /** For a play that bounds a latency: from now on, disks are fast, and no thread stalls as on a busy machine. */
    public static void useFastMachines() {
        current.scheduler.fastMachines = true;
    }

    /** From now on, the threads of nodes may also stall at each access to a volatile field or an atomic variable. */
    public static void preemptThreads() {
        current().scheduler.preempts = true;
    }

    /** Adds a line to the log of the play. Does nothing outside a play. */
    public static void note(String text) {
        if (isRunning() && !current.scheduler.host().isEnding()) {
            current.lines.add(new Line(current.scheduler.nowNanos(), current.scheduler.host(), text.stripTrailing()));
            current.notes.add(current.lines.getLast());
            current.newLine.fire();
        }
    }

    /** The log of the play, without printed lines. The list grows with the log. */
    public static List<Line> lines() {
        return Collections.unmodifiableList(current().notes);
    }

    /** Waits until {@link #lines} has a line with this index. Returns false after the timeout. */
    public static boolean awaitLine(int index, long timeoutMs) {
        Simulation play = current();
        return play.newLine.await(() -> play.notes.size() > index, Math.max(1, timeoutMs));
    }

    /** Returns as soon as a node has logged a text, in the line with this index or a later one. */
    public static void awaitLogged(String text, int from) {
        awaitLogged(text, from, TimeUnit.SECONDS.toMillis(30));
    }

    /** @param silenceMs the test fails if no line appears for so long */
    public static void awaitLogged(String text, int from, long silenceMs) {
        for (int index = from; awaitLine(index, silenceMs); index++) {
            if (lines().get(index).text().contains(text)) {
                return;
            }
        }
        throw new AssertionError("No node logs '" + text + "'");
    }

    /** The time since the beginning of the play. Unlike a clock, this takes no time and lets no other thread run. */
    public static long nowNanos() {
        return current().scheduler.nowNanos();
    }

    /** Shows the watcher each decision of each gossip machine from now on, on the thread of the node. The watcher must not wait. */
    public static void watch(Consumer<Decision> watcher) {
        current().decisions.watch(watcher);
    }

    /** Says whether the play has reached a rare situation. A long run fails if none of its plays has. */
    public static void count(String situation, boolean reached) {
        current().situations.merge(situation, reached ? 1 : 0, Math::max);
    }

    /** Lowers these thresholds for all nodes. */
    public static void lower(List<Threshold> thresholds) {
        current().lowered.addAll(thresholds);
        note("lowered thresholds: " + thresholds);
    }

    public static boolean hasCrossed(Threshold threshold) {
        return current().crossed.contains(threshold);
    }

    /** The stacks of all threads. */
    public static String stacks() {
        return current().scheduler.stacks();
    }

    // ---- for this package ----

    static Simulation current() {
        if (!isRunning()) {
            throw new IllegalStateException("this thread belongs to no play; the test needs @Simulated");
        }
        return current;
    }

    /** Runs at each shared access, so it returns early in a play without preemption. */
    static void mayPreempt(int point) {
        Simulation play = current;
        if (play != null && play.scheduler.preempts && isRunning()) {
            play.scheduler.mayPreempt(point);
        }
    }

    /** As {@link #note}, but the line is no event for {@link #awaitLine}. So a line for debugging does not change the play. */
    void print(String text) {
        lines.add(new Line(scheduler.nowNanos(), network.outside(), scheduler.host().name() + " prints: " + text.stripTrailing()));
    }

    /** The limit of a threshold in this play. Notes whether a value reaches it. */
    long limit(Threshold threshold, long value, long usual) {
        long limit = lowered.contains(threshold) ? Math.min(usual, threshold.lowered()) : usual;
        if (value >= limit) {
            crossed.add(threshold);
        }
        return limit;
    }

    Scheduler scheduler() {
        return scheduler;
    }

    Decisions decisions() {
        return decisions;
    }

    Network network() {
        return network;
    }

    TcpSocket newSocket() {
        return new TcpSocket(network, scheduler.host());
    }

    List<Line> log() {
        return lines;
    }

    /** @param failure null if the play has passed */
    Outcome outcome(String failure) {
        return new Outcome(scheduler.hash(), scheduler.nowNanos(), scheduler.turns(), steps, cases, situations, failure);
    }
}
