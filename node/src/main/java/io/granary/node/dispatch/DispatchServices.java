package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.Caller;
import io.granary.node.client.Monitors;
import io.granary.node.client.ReplyGate;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.ActiveDefrag;
import io.granary.node.condition.BusyScripts;
import io.granary.node.condition.CallSettingsSource;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.condition.ReplicaExpiries;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.TextSetting;
import io.granary.node.fault.Faults;
import io.granary.node.metrics.Activity;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.routing.Endpoints;
import io.granary.node.spool.Spills;
import io.granary.node.system.Clock;
import io.granary.resp.Request;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the dispatchers of all event loops of one node share. */
public final class DispatchServices {

    private final Keyspace keyspace;
    private final CommandTable<NodeCall> table;
    private final CallSettingsSource callSettings;
    private final Clock clock;
    private final NodeCondition condition;
    private final PauseBarrier pauseBarrier;
    private final WriteLease lease;
    private final ReplyGate gate;
    private final ConfirmedReads reads;
    private final Activity activity = new Activity();
    private final ReplicaExpiries replicaExpiries;
    private final BusyScripts busyScripts;
    private final UnitLog log;
    private final MemoryGuard memory;
    private final ActiveDefrag defrag;
    private final Spills spills;
    private final GrowthAllowance growthAllowance;
    private final Demands demands;
    private final Monitors monitors;
    private final SlowLog slowLog;
    private final ObservedCalls observed;
    private final LatencyEvents latency;
    private final Supplier<ClusterView> view;
    private final Faults faults;
    private final LongSetting slowMicros;
    private final LongSetting slowLogLength;
    private final LongSetting latencyThresholdMs;
    private final LongSetting queryBytesMax;
    private final TextSetting primary;
    private final BooleanSetting readsWhenDown;
    private final BooleanSetting shardChannelsWhenDown;
    private final BooleanSetting latencyTracking;
    private final ChoiceSetting debugCommand;
    private final Watches watches;
    private final Endpoints endpoints;
    private final @Nullable SourcedKeys sources;
    private final @Nullable ClusterIndexes clusterIndexes;
    private volatile long slowNanos;
    private volatile WritesForPrimary forPrimary = (_, _, _, _) -> false;

    public DispatchServices(
            Keyspace keyspace, CommandTable<NodeCall> table, CallSettingsSource callSettings, Clock clock,
            NodeCondition condition, PauseBarrier pauseBarrier, BusyScripts busyScripts, UnitLog log, ActiveDefrag defrag,
            MemoryGuard memory, Spills spills, Monitors monitors, SlowLog slowLog, ObservedCalls observed, LatencyEvents latency,
            Supplier<ClusterView> view, Faults faults, Endpoints endpoints, @Nullable SourcedKeys sources,
            @Nullable ClusterIndexes clusterIndexes, Configuration configuration) {
        this.keyspace = keyspace;
        this.table = table;
        this.callSettings = callSettings;
        this.clock = clock;
        this.condition = condition;
        this.lease = new WriteLease(clock);
        this.gate = new ReplyGate(lease, this::hasNoSuccessor);
        this.reads = new ConfirmedReads(log, lease, gate, condition, clock, this::allowsStaleReads);
        this.replicaExpiries = new ReplicaExpiries(keyspace, condition);
        this.sources = sources;
        this.clusterIndexes = clusterIndexes;
        this.busyScripts = busyScripts;
        this.watches = new Watches(keyspace, busyScripts);
        this.pauseBarrier = pauseBarrier;
        this.log = log;
        this.memory = memory;
        this.defrag = defrag;
        this.spills = spills;
        this.growthAllowance = new GrowthAllowance(condition.budget(), keyspace, memory);
        this.demands = new Demands(table);
        this.monitors = monitors;
        this.slowLog = slowLog;
        this.observed = observed;
        this.latency = latency;
        this.view = view;
        this.faults = faults;
        slowMicros = configuration.number("slowlog-log-slower-than");
        slowLogLength = configuration.number("slowlog-max-len");
        latencyThresholdMs = configuration.number("latency-monitor-threshold");
        queryBytesMax = configuration.number("client-query-buffer-limit");
        primary = configuration.text("replicaof");
        latencyTracking = configuration.flag("latency-tracking");
        shardChannelsWhenDown = configuration.flag("cluster-allow-pubsubshard-when-down");
        readsWhenDown = configuration.flag("cluster-allow-reads-when-down");
        debugCommand = configuration.choice("enable-debug-command");
        this.endpoints = endpoints;
        slowMicros.onChange(this::refreshSlow);
        latencyThresholdMs.onChange(this::refreshSlow);
        refreshSlow();
    }

    /** Computes the lowest threshold of all listeners for slow commands, so that each command needs only one comparison. */
    private void refreshSlow() {
        long micros = slowMicros.value();
        long latencyMs = latencyThresholdMs.value();
        slowNanos = Math.min(micros < 0 ? Long.MAX_VALUE : TimeUnit.MICROSECONDS.toNanos(micros),
                latencyMs <= 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(latencyMs));
    }

    /** Sets what becomes of writes that this replica would refuse. */
    public void forPrimary(WritesForPrimary forwarding) {
        forPrimary = forwarding;
    }

    ActiveDefrag defrag() {
        return defrag;
    }

    WritesForPrimary forPrimary() {
        return forPrimary;
    }

    /** What answers a request if it concerns an index over all slots; otherwise null. */
    @Nullable ClusterIndexes clusterIndexes(Caller caller, Command<?> command, Request request) {
        ClusterIndexes all = clusterIndexes;
        return all != null && command.group() == Group.SEARCH && !caller.trusted() && keyspace.numbers().areDistributed(caller.database())
                && all.concern(command, request) ? all : null;
    }

    /** The scripts that run for long. */
    public BusyScripts busyScripts() {
        return busyScripts;
    }

    /** The keys that come from databases; null if there are none. */
    @Nullable SourcedKeys sources() {
        return sources;
    }

    /** Whether requests run. */
    public Activity activity() {
        return activity;
    }

    /** The keys to which clients of a writable replica have given an expiry. */
    public ReplicaExpiries replicaExpiries() {
        return replicaExpiries;
    }

    public Keyspace keyspace() {
        return keyspace;
    }

    public CommandTable<NodeCall> table() {
        return table;
    }

    /** A check of permissions for one thread. */
    Permissions newPermissions() {
        return new Permissions(keyspace.numbers(), table, clock);
    }

    public CallSettings callSettings() {
        return callSettings.current();
    }

    /** For the calls that a primary's stream consists of. */
    CallSettings streamSettings() {
        return callSettings.ofStream();
    }

    CallSettings streamSettings(Caller trusted) {
        return trusted.isRedis() ? callSettings.ofRedis() : callSettings.ofStream();
    }

    public Clock clock() {
        return clock;
    }

    public NodeCondition condition() {
        return condition;
    }

    /** Until when writes may be acknowledged. */
    public WriteLease lease() {
        return lease;
    }

    /** What releases the replies to writes. */
    public ReplyGate gate() {
        return gate;
    }

    /** What lets replies wait for the changes that they show. */
    public ConfirmedReads reads() {
        return reads;
    }

    /** Reports when the last write that began before a pause has ended. */
    PauseBarrier pauseBarrier() {
        return pauseBarrier;
    }

    /** The log to which changes are written. */
    public UnitLog log() {
        return log;
    }

    MemoryGuard memory() {
        return memory;
    }

    public Spills spills() {
        return spills;
    }

    GrowthAllowance growthAllowance() {
        return growthAllowance;
    }

    Demands demands() {
        return demands;
    }

    public Monitors monitors() {
        return monitors;
    }

    /** The current view of the cluster; null without a cluster. */
    public ClusterView view() {
        return view.get();
    }

    Faults faults() {
        return faults;
    }

    public boolean tracksLatency() {
        return latencyTracking.value();
    }

    /** Whether shard channels are served while the cluster is down. */
    boolean shardChannelsWhenDown() {
        return shardChannelsWhenDown.value();
    }

    boolean readsWhenDown() {
        return readsWhenDown.value();
    }

    /** Whether this node knows no replica that could replace it. */
    boolean hasNoSuccessor() {
        ClusterView view = view();
        return view == null || view.replicasOf(view.myself().id()).isEmpty();
    }

    private boolean allowsStaleReads() {
        return readsWhenDown() && keyspace.clustered() && (lease.abandoned() || (!view().ok() && !lease.request()));
    }

    /** Whether a client may use DEBUG. {@code local} tells whether the client runs on this machine. */
    boolean allowsDebug(boolean local) {
        return debugCommand.is("yes") || local && debugCommand.is("local");
    }

    public Watches watches() {
        return watches;
    }

    public Endpoints endpoints() {
        return endpoints;
    }

    long queryBytesMax() {
        return queryBytesMax.value();
    }

    /** The calls that are reported because of their size. */
    ObservedCalls observed() {
        return observed;
    }

    /** The primary of this replica as {@code host:port}, without cluster mode. */
    String primary() {
        return primary.value().replace(' ', ':');
    }

    long slowNanos() {
        return slowNanos;
    }

    /**
     * Notes a call that took at least {@link #slowNanos()}.
     *
     * @param calls how often the event loop has run the command, this call included
     */
    void slow(
            Caller caller, Command<NodeCall> command, List<byte[]> arguments, long elapsedNanos, long nowMs, long calls) {
        long micros = elapsedNanos / 1_000;
        long limit = slowMicros.value();
        boolean logged = limit >= 0 && micros >= limit && !command.is(CommandFlag.SKIP_SLOWLOG);
        if (logged && (limit == 0 || !ReportingCommands.isCold(command.fullName(), calls))) {
            slowLog.add(arguments, nowMs / 1_000, micros, caller.profile().address(), caller.profile().name(), slowLogLength.value());
        }
        long threshold = latencyThresholdMs.value();
        if (threshold > 0 && micros / 1_000 >= threshold) {
            latency.add(command.is(CommandFlag.FAST) ? "fast-command" : "command", nowMs / 1_000, micros / 1_000);
        }
    }
}
