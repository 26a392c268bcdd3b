package io.granary.node.formation;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.config.Configuration;
import io.granary.node.replication.replicas.ReplicaFitness;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.system.Clock;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The part that each node has in the {@link PrimarySpread}: it watches the cluster for changes, and answers CLUSTER SPREAD. */
final class SpreadMember {

    private final ClusterServices cluster;
    private final PrimarySpread.OwnState own;
    private final Choices choices;
    private final Configuration configuration;
    private final Clock clock;
    @GuardedBy("this")
    private final Steadiness steadiness = new Steadiness();
    @GuardedBy("this")
    private Set<Standing> standings = Set.of();
    @GuardedBy("this")
    private long changes;
    private volatile long pauseEndMs;

    private record Standing(NodeId id, String ip, String zone, @Nullable NodeId primary, boolean hasSlots, boolean failed) {}

    SpreadMember(ClusterServices cluster, PrimarySpread.OwnState own, Choices choices, Configuration configuration, Clock clock) {
        this.cluster = cluster;
        this.own = own;
        this.choices = choices;
        this.configuration = configuration;
        this.clock = clock;
        pauseEndMs = nowMs();
    }

    /** A scheduler that places seeds on machines does not know which are primaries. So they need no promise. */
    boolean isEnabled() {
        return configuration.flag("cluster-spread-primaries").value()
                && (configuration.promise().isLinearizable()
                        || (!configuration.text(Machines.DIRECTIVE).isEmpty() && !configuration.text("cluster-seed-nodes").isEmpty()));
    }

    /** Checks whether a node has changed its role, its place or its health. Returns the number of such changes so far. */
    synchronized long countChanges() {
        ClusterView view = cluster.view();
        Set<NodeId> primaries = Set.copyOf(SpreadSurvey.primaries(view));
        Set<Standing> now = view.nodes().stream().filter(node -> !node.is(NodeFlag.HANDSHAKE))
                .map(node -> new Standing(node.id(), node.ip(), node.zone(), node.primary(), primaries.contains(node.id()),
                        node.is(NodeFlag.MYSELF) ? own.diskHangs().getAsBoolean() : node.is(NodeFlag.FAIL)))
                .collect(Collectors.toSet());
        if (!now.equals(standings)) {
            standings = now;
            changes++;
            steadiness.changed(nowMs(), now.stream().filter(Standing::failed).map(Standing::id).collect(Collectors.toSet()));
        }
        return changes;
    }

    /** For how much longer this node wants no primary to move. */
    synchronized long waitMs() {
        countChanges();
        ClusterView view = cluster.view();
        boolean troubled = !view.ok() || view.nodes().stream().anyMatch(node -> node.is(NodeFlag.PFAIL));
        return troubled ? nodeTimeoutMs() : Math.max(pauseEndMs - nowMs(), steadiness.waitMs(nowMs(), nodeTimeoutMs()));
    }

    long nodeTimeoutMs() {
        return configuration.number("cluster-node-timeout").value();
    }

    long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos());
    }

    SpreadReport report() {
        long limit = configuration.number("maxmemory").value();
        long needed = ReplicaFitness.neededBytes(own.dataBytes().getAsLong(), limit);
        return new SpreadReport(machine(), waitMs(), keepsRole(), isLeaving(), needed, limit == 0 ? Long.MAX_VALUE : limit,
                choices.avoided(), own.diskStallMs().getAsLong());
    }

    private String machine() {
        return Location.of("", configuration.text(Machines.DIRECTIVE).value(), cluster.view().myself().ip()).host();
    }

    private boolean isLeaving() {
        return cluster.ending() || own.diskHangs().getAsBoolean() || pauseEndMs > nowMs();
    }

    private boolean keepsRole() {
        NodeView me = cluster.view().myself();
        String preferred = configuration.text("cluster-preferred-zone").value();
        boolean ordered = me.isPrimary() ? choices.isChosen()
                : ReplicaFitness.objection(me) != Objection.NONE || (!preferred.isEmpty() && !preferred.equals(me.zone()));
        return ordered || !isEnabled() || isLeaving() || !own.fitForFailover().getAsBoolean();
    }

    List<Command<SlotCall>> commands() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER SPREAD", "<REPORT | REPLACE node-id | AVOID | PAUSE milliseconds:integer>",
                                cluster.inCluster(this::run))
                        .doc("Granary 0.4.0", "O(N) where N is the number of nodes",
                                "An internal command. Nodes and tools agree with it on failovers that spread the primaries.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, NO_MULTI));
    }

    private void run(SlotCall call) {
        if (call.argc() == 3 && call.is(2, "REPORT")) {
            call.reply().bulk(report().text());
            return;
        }
        if (call.argc() == 3 && call.is(2, "AVOID")) {
            choices.avoid(machine());
        } else if (call.argc() == 4 && call.is(2, "PAUSE")) {
            long ms = Arguments.atLeast(0, call.request(), 3, "timeout is not an integer or out of range");
            pauseEndMs = nowMs() + Math.min(ms, Integer.MAX_VALUE);
        } else if (call.argc() == 4 && call.is(2, "REPLACE")) {
            replace(call.request().toText(3));
        } else {
            throw Errors.SYNTAX;
        }
        call.reply().status("OK");
    }

    /** Begins a planned failover that is no choice of an operator. */
    void replace(String primary) {
        NodeId followed = cluster.view().myself().primary();
        if (followed == null || !followed.hex().equals(primary) || keepsRole()) {
            throw Errors.err("This node cannot replace that primary now");
        }
        String error = cluster.ask(new OperatorRequest.Failover(OperatorRequest.FailoverKind.AGREED)).error();
        if (error != null) {
            throw new CommandException(error);
        }
    }
}
