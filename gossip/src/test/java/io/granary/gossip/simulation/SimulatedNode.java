package io.granary.gossip.simulation;

import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.DataChange;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.InSyncState;
import io.granary.gossip.Input;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.machine.Gossip;
import io.granary.gossip.nodesfile.NodesFile;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** One simulated node: a gossip machine, its disk, its clock, and the state of its process. */
final class SimulatedNode implements Station {

    private static final long TICK_MS = 100;

    /** After this time without a write, the lease is renewed only for the next write. */
    private static final long LEASE_REST_MS = 5000;

    /** The state of the process. */
    enum Fate {
        /** It runs. */
        RUNNING,
        /** The process is paused. Its sockets still accept data. */
        PAUSED,
        /** The process is dead, and its machine refuses connections. */
        KILLED,
        /** The machine is off, and does not answer at all. */
        POWERLESS
    }

    private final int number;
    private final NodeId id;
    private String ip;
    private int moves;
    private final Simulation simulation;
    private final Timeline timeline;
    private final SimulatedNetwork network;
    private final SimulatedDisk disk;
    private final RandomGenerator random;
    private final SimulatedReplication replication;
    private final Queue<Runnable> interrupted = new ArrayDeque<>();
    private final Queue<Input> backlog = new ArrayDeque<>();
    private final Map<Long, Consumer<Output.Answer>> questions = new HashMap<>();
    private GossipSettings settings;
    private Fate fate = Fate.KILLED;
    private Gossip machine;
    private ClusterView view;
    private InSyncState inSync = InSyncState.NONE;
    private ReplicationStatus told = ReplicationStatus.NONE;
    private Server server = Server.GRANARY;
    private int incarnation;
    private long lastAccepted;
    private long lastQuestion;
    private double clockRate = 1;
    private long leaseUntilMs = Long.MIN_VALUE;
    private long leaseUsedMs;
    private boolean leaseNeeded = true;
    /** The delay of the next tick, and the number of the last one that was scheduled. */
    private long tickMs;
    private int scheduled;

    SimulatedNode(int number, Simulation simulation, GossipSettings settings, RandomGenerator random) {
        this.number = number;
        this.id = idOf(number);
        this.ip = "10.0." + number / 250 + "." + (number % 250 + 1);
        this.simulation = simulation;
        this.timeline = simulation.timeline();
        this.network = simulation.network();
        this.settings = settings;
        this.random = random;
        this.disk = new SimulatedDisk(timeline, random);
        this.replication = new SimulatedReplication(this, timeline, network, random);
    }

    /** The ID of the node with this number. It is easy to distinguish from a random ID. */
    static NodeId idOf(int number) {
        return new NodeId(String.format("%04x", number).repeat(10));
    }

    int number() {
        return number;
    }

    /** The node's ID at its first start. */
    NodeId id() {
        return id;
    }

    @Override
    public String ip() {
        return ip;
    }

    int port() {
        return settings.port();
    }

    @Override
    public int busPort() {
        return settings.busPort();
    }

    GossipSettings settings() {
        return settings;
    }

    SimulatedDisk disk() {
        return disk;
    }

    SimulatedReplication replication() {
        return replication;
    }

    /** Sets the speed of the node's clock; 1 is correct. */
    void clockRate(double rate) {
        clockRate = rate;
    }

    /** The time on the node's own clock. */
    long clockMs() {
        return simulation.startMs() + (long) (simulation.elapsedMs() * clockRate);
    }

    /** Whether the node may acknowledge writes, according to its own clock. If the lease rests, this renews it for later writes. */
    boolean holdsLease() {
        leaseUsedMs = clockMs();
        boolean holds = !leaseIsOver();
        if (!holds && !leaseNeeded) {
            lookForWrites();
        }
        return holds;
    }

    boolean leaseIsOver() {
        return clockMs() > leaseUntilMs;
    }

    private void lookForWrites() {
        boolean needed = clockMs() - leaseUsedMs < LEASE_REST_MS;
        if (needed != leaseNeeded) {
            leaseNeeded = needed;
            give(new Input.LeaseDemand(needed));
        }
    }

    /** Whether the process exists, running or paused. */
    boolean isAlive() {
        return fate == Fate.RUNNING || fate == Fate.PAUSED;
    }

    /** Runs an action in the process. A paused process runs it first when it resumes. */
    void act(Runnable action) {
        if (fate == Fate.PAUSED) {
            interrupted.add(action);
        } else if (fate == Fate.RUNNING) {
            action.run();
        }
    }

    Fate fate() {
        return fate;
    }

    @Override
    public int incarnation() {
        return incarnation;
    }

    /** The node's view of the cluster. For a dead node, the last view of its process. */
    ClusterView view() {
        return view;
    }

    NodeView sees(SimulatedNode other) {
        return view.node(other.view.myself().id());
    }

    @Override
    public boolean isUnreachable() {
        return fate == Fate.POWERLESS;
    }

    @Override
    public boolean isListening() {
        return fate == Fate.RUNNING || fate == Fate.PAUSED;
    }

    @Override
    public long nextAccepted() {
        return --lastAccepted;
    }

    /** Gives a dead node another address for its next start, as happens to containers. */
    void move() {
        network.remove(this);
        moves++;
        ip = "10." + moves + ip.substring(ip.indexOf('.', ip.indexOf('.') + 1));
        network.add(this);
    }

    void start() {
        fate = Fate.RUNNING;
        incarnation++;
        byte[] content = disk.content();
        machine = switch (NodesFile.load(content, content)) {
            case NodesFile.Absent _ -> Gossip.fresh(id, settings, random);
            case NodesFile.Loaded loaded -> Gossip.restored(loaded, settings, random);
            case NodesFile.Refused(String reason) -> throw new AssertionError("node " + number + " cannot start: " + reason);
        };
        leaseUntilMs = Long.MIN_VALUE;
        leaseUsedMs = clockMs();
        leaseNeeded = true;
        tickMs = TICK_MS;
        inSync = InSyncState.NONE;
        handle(new Input.Started());
        if (content != null) {
            replication.startBehind();
            handle(new Input.Replicated(replication.status()));
            handle(new Input.StartedBehind());
        }
        scheduleTick(random.nextLong(TICK_MS));
    }

    InSyncState inSync() {
        return inSync;
    }

    void appearAs(Server other) {
        server = other;
    }

    Server server() {
        return server;
    }

    /** Whether the machine needs ticks less often, because the cluster is calm. */
    boolean isCalm() {
        return tickMs > TICK_MS;
    }

    private void scheduleTick(long delayMs) {
        int life = incarnation;
        int order = ++scheduled;
        tickMs = delayMs;
        timeline.in(delayMs, () -> {
            if (life == incarnation && order == scheduled && isListening()) {
                // a process that was paused has one tick due, not all those that it has missed
                if (fate == Fate.RUNNING) {
                    tick();
                }
                scheduleTick(machine.tickMs());
            }
        });
    }

    private void tick() {
        lookForWrites();
        give(new Input.Replicated(replication.status()));
        give(new Input.Tick());
        replication.look(view);
    }

    void pause() {
        fate = Fate.PAUSED;
    }

    void resume() {
        fate = Fate.RUNNING;
        while (!interrupted.isEmpty() && fate == Fate.RUNNING) {
            interrupted.remove().run();
        }
        while (!backlog.isEmpty() && fate == Fate.RUNNING) {
            handle(backlog.remove());
        }
    }

    /** Lets a paused process handle the oldest input that waits for it. */
    void handleOneInput() {
        if (!backlog.isEmpty()) {
            handle(backlog.remove());
        }
    }

    /** The number of connections that the host has accepted for this process. */
    long accepted() {
        return -lastAccepted;
    }

    /** Kills the process at once. {@code powerless}: the whole machine loses power. */
    void kill(boolean powerless) {
        fate = powerless ? Fate.POWERLESS : Fate.KILLED;
        incarnation++;
        backlog.clear();
        interrupted.clear();
        questions.clear();
        replication.forget();
        disk.powerCut();
        network.drop(this, powerless);
        lastAccepted = 0;
    }

    void reconfigure(GossipSettings newSettings) {
        settings = newSettings;
        give(new Input.Reconfigured(newSettings));
    }

    void ask(OperatorRequest request, Consumer<Output.Answer> answer) {
        questions.put(++lastQuestion, answer);
        give(new Input.Asked(lastQuestion, request));
    }

    /** Processes the input now, or when the node resumes. */
    @Override
    public void give(Input input) {
        if (fate == Fate.PAUSED) {
            backlog.add(input);
        } else if (fate == Fate.RUNNING) {
            handle(input);
        }
    }

    private void handle(Input input) {
        boolean rare = tickMs > TICK_MS;
        boolean moved = !inSync.copies().isEmpty() && (told.offset() != replication.offset() || told.log().term() != replication.term());
        if (rare || (input instanceof Input.Received && moved)) {
            // the node's answer contains its offset, and a candidate relies on it
            process(new Input.Replicated(replication.status()));
        }
        process(input);
        if (rare && machine.tickMs() < tickMs) {
            scheduleTick(machine.tickMs());
        }
    }

    private void process(Input input) {
        told = input instanceof Input.Replicated(ReplicationStatus status) ? status : told;
        simulation.gives(this, input);
        List<Output> outputs = machine.handle(clockMs(), input);
        for (Output output : outputs) {
            simulation.observe(this, output);
            carryOut(output);
        }
        simulation.handled(this, input);
    }

    private void carryOut(Output output) {
        switch (output) {
            case Output.Connect(long link, String host, int busPort) -> network.connect(this, link, host, busPort);
            case Output.Send(long link, BusMessage message) -> network.send(this, link, server.translate(message));
            case Output.Close(long link) -> network.close(this, link);
            case Output.Save save -> save(save);
            case Output.Publish(ClusterView published) -> view = published;
            case Output.DropKeys _, Output.Restarted _ -> { }
            case Output.Promote(long epoch) -> {
                replication.promote();
                replication.beginHistory(epoch);
            }
            case Output.Follow follow -> replication.follow(follow);
            case Output.PauseWrites(long forMs) -> replication.pause(forMs);
            case Output.ResumeWrites _ -> replication.resume();
            case Output.AwaitOffset(long offset) -> replication.await(offset);
            case Output.Lease(long untilMs) -> leaseUntilMs = untilMs;
            case Output.Reelected(long epoch) -> replication.beginHistory(epoch);
            case Output.InSyncChanged(InSyncState state) -> {
                inSync = state;
                replication.look(view);
            }
            case Output.DataChanged(DataChange change) -> {
                if (change == DataChange.ACCEPTED || change == DataChange.ACCEPTED_ALONE) {
                    replication.serve();
                }
            }
            case Output.Answer answer -> {
                Consumer<Output.Answer> asker = questions.remove(answer.number());
                if (asker == null) {
                    throw new AssertionError("node " + number + " answers a request that is not open: " + answer);
                }
                asker.accept(answer);
            }
            case Output.Log(Output.Level level, String text) -> simulation.log(this, level, text);
        }
    }

    private void save(Output.Save save) {
        int life = incarnation;
        disk.save(save, (saved, failure) -> {
            if (life == incarnation) {
                give(failure == null ? new Input.Saved(saved) : new Input.SaveFailed(saved, failure));
            }
        });
    }

    @Override
    public String toString() {
        return "n" + number;
    }
}
