package io.granary.node.simulation;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A machine with at most one process: its clocks, its threads, its sockets, and its place in the network. */
public final class Host {

    private static final long BEGIN_UNIX_NANOS = TimeUnit.SECONDS.toNanos(Instant.parse("2030-01-01T00:00:00Z").getEpochSecond());
    /** The write lease assumes that the rates of two clocks differ by less than a sixteenth. */
    private static final double DRIFT_MAX = 0.03;
    private static final long SKEW_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long UPTIME_NANOS_MAX = TimeUnit.DAYS.toNanos(100);

    private final String name;
    private final Scheduler scheduler;
    private final double rate;
    private final long uptimeNanos;
    private final long skewNanos;
    private final List<Endpoint> endpoints = new ArrayList<>();
    /** The hosts that get no packets from this one. */
    private final List<Host> cutOff = new ArrayList<>();
    /** The hosts whose connections with this one a firewall rejects. */
    private final List<Host> rejected = new ArrayList<>();
    /** The cables that lead to distant hosts. */
    private final Map<Host, Cable> cables = new HashMap<>();
    private final boolean ofClients;
    private long delayNanos;
    private double lostShare;
    private int kills;
    private int lossesOfPower;
    private long slowThreads;
    private boolean dropsHandshakes;
    private boolean paused;
    private boolean ending;
    private boolean powered = true;

    private Host(String name, boolean ofClients, Scheduler scheduler, double rate, long uptimeNanos, long skewNanos) {
        this.name = name;
        this.ofClients = ofClients;
        this.scheduler = scheduler;
        this.rate = rate;
        this.uptimeNanos = uptimeNanos;
        this.skewNanos = skewNanos;
    }

    /** A machine for clients of the test. Its clocks are exact. */
    static Host ofClients(String name, Scheduler scheduler) {
        return new Host(name, true, scheduler, 1, 0, 0);
    }

    static Host withDriftingClocks(String name, Scheduler scheduler, RandomGenerator random) {
        return new Host(name, false, scheduler, 1 + random.nextDouble(-DRIFT_MAX, DRIFT_MAX), random.nextLong(UPTIME_NANOS_MAX),
                random.nextLong(-SKEW_NANOS_MAX, SKEW_NANOS_MAX));
    }

    public String name() {
        return name;
    }

    boolean isOfClients() {
        return ofClients;
    }

    // ---- the process ----

    /** The calling thread belongs to this host from now on, and so do the threads and sockets that it makes. */
    public void enter() {
        scheduler.moveTo(this);
    }

    /** Runs a task on this host, which has power from now on. */
    public void run(Runnable task) {
        Host before = scheduler.host();
        powered = true;
        enter();
        try {
            task.run();
        } finally {
            before.enter();
        }
    }

    /**
     * Ends the process as {@code kill -9} does. Its connections end at this instant.
     *
     * @param withoutPower whether the machine also loses its power. Then its peers hear nothing until the host runs a task again
     * @param release frees the memory of the process. Its threads run until this task has returned, but their sockets fail
     */
    public void kill(boolean withoutPower, Runnable release) {
        Host before = scheduler.host();
        enter();
        Simulation.note(withoutPower ? "loses its power" : "is killed");
        kills++;
        lossesOfPower += withoutPower ? 1 : 0;
        ending = true;
        powered = !withoutPower;
        List.copyOf(endpoints).forEach(endpoint -> endpoint.endWithProcess(withoutPower));
        resume();
        try {
            release.run();
        } finally {
            before.enter();
            scheduler.dropThreadsOf(this);
            ending = false;
        }
    }

    /** The machine has power and a network again, but no process yet. So it refuses connections. */
    public void boot() {
        powered = true;
    }

    /** How many processes of this host have been killed. */
    public int kills() {
        return kills;
    }

    /** What Linux calls the boot ID: it changes with each loss of power. */
    String bootId() {
        return name + "-" + lossesOfPower;
    }

    /**
     * Stops all threads, as SIGSTOP does. The operating system still accepts connections and bytes. Returns false if the process is paused
     * already, or has been killed.
     */
    public boolean pause() {
        if (paused || ending) {
            return false;
        }
        paused = true;
        return true;
    }

    public void resume() {
        paused = false;
        scheduler.resumed();
    }

    /** Some threads lose the processor again and again from now on, as on a busy machine. Each bit stands for a 64th of the threads. */
    public void slowThreads(long bits) {
        slowThreads = bits;
    }

    boolean isSlow(long threadNumber) {
        return (slowThreads >>> threadNumber & 1) != 0 && !ending;
    }

    boolean isPaused() {
        return paused;
    }

    /** Whether the process has been killed, and only frees its memory. */
    boolean isEnding() {
        return ending;
    }

    // ---- clocks ----

    long nanos() {
        return uptimeNanos + (long) (scheduler.nowNanos() * rate);
    }

    long unixNanos() {
        return BEGIN_UNIX_NANOS + skewNanos + scheduler.nowNanos();
    }

    /** How long it takes until the monotonic clock has advanced by a duration. */
    long trueNanos(long hostNanos) {
        return (long) Math.ceil(hostNanos / rate);
    }

    // ---- the network ----

    /** Applies a fault or its repair, such as {@link #cutTowards}, to both directions between this host and each other one. */
    public void bothWays(BiConsumer<Host, Host> change, Stream<Host> others) {
        others.filter(other -> other != this).forEach(other -> {
            change.accept(this, other);
            change.accept(other, this);
        });
    }

    /** Holds back the packets to another host. */
    public void cutTowards(Host other) {
        cutOff.add(other);
    }

    /** A firewall resets the connections with another host, and refuses the new ones that this host makes to it. */
    public void rejectTowards(Host other) {
        rejected.add(other);
        resetConnectionsWith(other);
    }

    boolean isRejectedTowards(Host other) {
        return rejected.contains(other);
    }

    public void admitTowards(Host other) {
        rejected.removeIf(each -> each == other);
    }

    /** Ends cuts and rejections. */
    public void healTowards(Host other) {
        admitTowards(other);
        cutOff.removeIf(each -> each == other);
    }

    /** The packets to another host pass a cable from now on. */
    public void route(Host other, Cable cable) {
        cables.put(other, cable);
    }

    /** Sends a packet into the cable to another host. Returns how long it needs there; 0 without a cable. */
    long carry(Host other, int bytes) {
        Cable cable = cables.get(other);
        return cable == null ? 0 : cable.carry(bytes, scheduler.nowNanos());
    }

    /** Each packet from or to this host takes so much longer from now on. */
    public void delayMs(long ms) {
        delayNanos = TimeUnit.MILLISECONDS.toNanos(ms);
    }

    /** This share of the packets between this host and other nodes is lost from now on. Each loss delays only its own connection. */
    public void losePackets(double share) {
        lostShare = share;
    }

    double lostShare() {
        return lostShare;
    }

    /** Resets the connections with another host at both ends, as a firewall does. */
    public void resetConnectionsWith(Host other) {
        for (Endpoint endpoint : List.copyOf(endpoints)) {
            if (endpoint instanceof TcpSocket socket) {
                socket.resetIfWith(other);
            }
        }
    }

    /** The open connections with other nodes deliver nothing for this time, as during TCP's retransmission backoff. New ones work. */
    public void stallConnections(long ms) {
        for (Endpoint endpoint : endpoints) {
            if (endpoint instanceof TcpSocket socket) {
                socket.stallUntil(scheduler.nowNanos() + TimeUnit.MILLISECONDS.toNanos(ms));
            }
        }
    }

    /** Whether new connections with other nodes have to wait from now on, as after a firewall has filled its table. Open ones go on. */
    public void dropHandshakes(boolean on) {
        dropsHandshakes = on;
    }

    boolean dropsHandshakes() {
        return dropsHandshakes;
    }

    boolean reaches(Host other) {
        Cable cable = cables.get(other);
        return powered && other.powered && !cutOff.contains(other) && (cable == null || !cable.isCut());
    }

    long delayNanos() {
        return delayNanos;
    }

    /** The open sockets of the process. */
    List<Endpoint> endpoints() {
        return endpoints;
    }
}
