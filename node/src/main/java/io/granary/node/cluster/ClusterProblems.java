package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;
import io.granary.gossip.Duplicate;
import io.granary.gossip.Electorate;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.VotersView;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.WayOut;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports this node's cluster problems: why it or another node serves no clients, and which nodes and slots are unhealthy. */
public final class ClusterProblems implements ProblemSource {

    private final Cluster cluster;
    private final WriteLease lease;
    private final NodeCondition condition;
    private final BooleanSupplier linearizable;
    private final BooleanSetting readsWhenDown;

    /** @param linearizable whether reads need the lease now */
    public ClusterProblems(
            Cluster cluster, WriteLease lease, NodeCondition condition, BooleanSupplier linearizable, Configuration configuration) {
        this.linearizable = linearizable;
        this.cluster = cluster;
        this.lease = lease;
        this.condition = condition;
        readsWhenDown = configuration.flag("cluster-allow-reads-when-down");
    }

    @Override
    public void report(ProblemReport report) {
        DiagnosedView diagnosed = cluster.diagnosed();
        if (diagnosed == null) {
            return;
        }
        ClusterView view = diagnosed.view();
        Diagnostics diagnostics = diagnosed.diagnostics();
        if (view.size() == 0) {
            report.add(Problem.of(ProblemCode.NO_CLUSTER, Effect.NO_SERVICE, "serves no client, because no slot has an owner")
                    .in(SlotSet.ALL));
        } else {
            ownSlots(report, view, diagnostics);
            otherSlots(report, view);
        }
        for (NodeView node : view.nodes()) {
            if (node.isUnreachable()) {
                report.add(Problem.of(ProblemCode.NODE_UNREACHABLE, Effect.AT_RISK, "gets no answer from " + node.address() + " on the bus")
                        .with(addresses(Stream.of(node))).fact("id", node.id().hex()));
            }
        }
        if (!diagnostics.election().isEmpty()) {
            report.ifLasting().add(Problem.of(ProblemCode.NO_ELECTION, Effect.AT_RISK, "does not replace its failed primary: "
                    + diagnostics.election()).with(addresses(known(view, Stream.ofNullable(view.myself().primary()))))
                    .endedBy(forShard(view, view.myself().shard())));
        }
        if (!diagnostics.unsaved().isEmpty()) {
            report.add(Problem.of(ProblemCode.NODES_FILE_FAILED, Effect.AT_RISK,
                    "takes no part in elections and slot migrations, because it cannot write its nodes file ("
                            + diagnostics.unsaved() + ")"));
        }
        for (Duplicate second : diagnostics.duplicates()) {
            known(view, Stream.of(second.id())).forEach(member -> report.add(Problem.of(ProblemCode.DUPLICATE_ID, Effect.AT_RISK,
                            "ignores a second process at " + second.address() + ", which has the node ID of " + member.address())
                    .with(List.of(second.address())).fact("id", second.id().hex())));
        }
        voters(report, view, diagnostics);
        cluster.guard().report(report);
        cluster.driver().unsupportedPeers().report(report);
        handOvers(report, view);
        if (view.myself().isPrimary()) {
            movesKeyByKey(report, view);
        }
    }

    private static void voters(ProblemReport report, ClusterView view, Diagnostics diagnostics) {
        for (NodeId id : view.voters().list().target()) {
            if (view.node(id) == null) {
                report.ifLasting().add(Problem.of(ProblemCode.VOTER_LOST, Effect.AT_RISK, "counts the voter " + id + ", which is no member")
                        .fact("id", id.hex()));
            }
        }
        List<String> awaited = diagnostics.delayingVoters().stream()
                .map(id -> known(view, Stream.of(id)).map(NodeView::address).findAny().orElse(id.hex())).toList();
        if (!awaited.isEmpty()) {
            report.add(Problem.of(ProblemCode.VOTERS_CHANGING, Effect.AT_RISK,
                    "cannot complete a change of the voters without " + String.join(" and ", awaited)).with(awaited));
        }
    }

    /** Reports the first reason why this node cannot be certain that it still owns its slots. */
    private void ownSlots(ProblemReport report, ClusterView view, Diagnostics diagnostics) {
        VotersView voters = view.voters();
        String noun = voters.list().isNamed() ? "voters" : "primaries";
        Electorate<NodeId> lost = voters.electorates().stream().filter(each -> !each.isMajority(view::reaches)).findFirst().orElse(null);
        if (lost != null) {
            List<NodeView> unreachable = view.nodes().stream()
                    .filter(node -> node.isUnreachable() && lost.members().contains(node.id())).toList();
            List<NodeView> silent = unreachable.stream().filter(ClusterProblems::isSilent).toList();
            report.addForOwnSlots(Problem.of(ProblemCode.NO_MAJORITY, whenDown(),
                    refusal() + ", because it reaches only " + lost.count(view::reaches) + " of " + lost.seats() + " " + noun)
                    .with(addresses(unreachable.stream()))
                    .endedBy(silent.isEmpty() ? null : WayOut.abandoning(view.myself(), silent)));
        }
        if (diagnostics.behind()) {
            report.addForOwnSlots(awaiting(view, known(view, diagnostics.awaited().stream()).toList()));
        } else if (lost == null && diagnostics.confirming()) {
            report.addForOwnSlots(Problem.of(ProblemCode.UNCONFIRMED_SLOTS, whenDown(),
                    refusal() + " before a majority of the " + noun + " has confirmed its slots"));
        } else if (view.ok() && lease.leads() && (diagnostics.contested() || lease.isMissed())) {
            // the contest is resolved when the other nodes of the shard report that they have not won
            Stream<NodeView> awaited = view.nodes().stream().filter(node -> node.isUnreachable()
                    && (voters.ids().contains(node.id()) || (diagnostics.contested() && node.shard().equals(view.myself().shard()))));
            (lease.abandoned() ? report : report.ifLasting()).addForOwnSlots(Problem.of(ProblemCode.NO_LEASE,
                    withoutWrites(linearizable.getAsBoolean()),
                    "confirms no write, because " + (diagnostics.contested() ? "a replica has received votes, and may have replaced it"
                            : "a majority of the " + noun + " does not renew its write lease")).with(addresses(awaited))
                    .endedBy(diagnostics.contested() ? forShard(view, view.myself().shard()) : null));
        }
    }

    /** The way out for a shard that waits for its silent nodes; null if it has none. */
    private static @Nullable WayOut forShard(ClusterView view, String shard) {
        List<NodeView> silent = view.nodes().stream().filter(node -> node.shard().equals(shard) && isSilent(node)).toList();
        if (silent.isEmpty()) {
            return null;
        }
        return silent.stream().allMatch(node -> view.ownedBy(node).isEmpty())
                ? WayOut.removing(view.myself(), silent) : WayOut.abandoning(view.myself(), silent);
    }

    /** A restarted primary that waits for its replica counts as failed, too, but answers. */
    private static boolean isSilent(NodeView node) {
        return node.isUnreachable() && (!node.linked() || node.pingSentMs() != 0);
    }

    private Problem awaiting(ClusterView view, List<NodeView> awaited) {
        List<NodeView> absent = awaited.stream().filter(node -> node.isUnreachable() || !node.linked()).toList();
        String cause = "has restarted, and waits for "
                + (awaited.isEmpty() ? "a majority to name its replicas" : String.join(" and ", addresses(awaited.stream())))
                + ", which may have more data";
        if (absent.isEmpty() && !awaited.isEmpty() && awaited.stream().allMatch(node -> node.is(NodeFlag.NOFAILOVER))) {
            NodeView successor = Collections.max(awaited, Comparator.comparingLong(NodeView::offset));
            String price = "continue with the data of " + WayOut.name(successor) + ", and discard any write that it lacks";
            return Problem.of(ProblemCode.AWAITS_REPLICA, whenDown(), cause + ", but cluster-replica-no-failover forbids an election")
                    .fact("successor", successor.id().hex())
                    .endedBy(new WayOut(view.myself(), List.of(), price, "failover", successor.id() + " --force"));
        }
        return Problem.of(ProblemCode.AWAITS_REPLICA, whenDown(), cause).with(addresses(absent.stream()))
                .endedBy(absent.isEmpty() ? null : WayOut.removing(view.myself(), absent));
    }

    /** The slots that no node serves. With {@code cluster-require-full-coverage}, they stop the slots of this node, too. */
    private void otherSlots(ProblemReport report, ClusterView view) {
        List<ClusterView.OwnedRange> ranges = view.ranges();
        if (ranges.stream().mapToInt(range -> range.last() - range.first() + 1).sum() < Slot.COUNT) {
            SlotSet free = SlotSet.ALL.filter(slot -> view.owner(slot) == null);
            unserved(report, view, Problem.of(ProblemCode.SLOTS_UNOWNED, Effect.NO_SERVICE, "knows no owner of " + counted(free)).in(free));
        }
        ranges.stream().map(ClusterView.OwnedRange::owner).filter(owner -> owner.is(NodeFlag.FAIL)).distinct().forEach(owner -> {
            SlotSet slots = view.ownedBy(owner);
            unserved(report, view, Problem.of(ProblemCode.SHARD_FAILED, Effect.NO_SERVICE,
                            "knows that " + owner.address() + " has failed with " + counted(slots) + ", and no replica has taken over")
                    .in(slots).with(addresses(Stream.concat(Stream.of(owner), view.replicasOf(owner.id()).stream())))
                    .endedBy(isSilent(owner) ? forShard(view, owner.shard()) : null));
        });
    }

    private void unserved(ProblemReport report, ClusterView view, Problem problem) {
        SlotSet stopped = view.ok() ? SlotSet.EMPTY : view.ownedBy(view.myself());
        if (stopped.isEmpty() || whenDown() == Effect.NO_SERVICE) {
            report.add(problem.in(problem.slots().plus(stopped)));
        } else {
            report.add(problem);
            report.add(problem.in(stopped).causing(Effect.NO_WRITES));
        }
    }

    private Effect whenDown() {
        return readsWhenDown.value() ? Effect.NO_WRITES : Effect.NO_SERVICE;
    }

    private String refusal() {
        return readsWhenDown.value() ? "accepts no write" : "serves no client";
    }

    /** A linearizable read waits for the lease and for held slots, as a write does. */
    private static Effect withoutWrites(boolean readsWait) {
        return readsWait ? Effect.NO_SERVICE : Effect.NO_WRITES;
    }

    private void handOvers(ProblemReport report, ClusterView view) {
        HandOvers open = view.handOvers();
        if (!open.frozen().isEmpty()) {
            List<String> others = addresses(known(view, Stream.concat(open.grants().stream().map(HandOvers.Grant::target),
                    open.imports().stream().filter(each -> each.slots().intersects(open.frozen())).map(HandOvers.Import::source))));
            report.ifLasting().add(Problem.of(ProblemCode.HAND_OVER_OPEN, withoutWrites(condition.linearizable()),
                    "delays writes to " + counted(open.frozen()) + " until their move"
                            + (others.isEmpty() ? "" : " with " + String.join(" and ", others)) + " is decided").in(open.frozen())
                    .with(others));
        }
        for (HandOvers.Grant grant : open.grants()) {
            SlotSet claimed = grant.slots().minus(open.frozen());
            if (!claimed.isEmpty()) {
                report.ifLasting().add(Problem.of(ProblemCode.HAND_OVER_OPEN, Effect.AT_RISK,
                                "has granted " + counted(claimed) + " to another node, and keeps the keys until the move is decided")
                        .in(claimed).with(addresses(known(view, Stream.of(grant.target())))));
            }
        }
    }

    private void movesKeyByKey(ProblemReport report, ClusterView view) {
        openSlots(report, view.migrating(), "migrates", "to");
        openSlots(report, view.importing(), "imports", "from");
        SlotSet interrupted = cluster.interruptedSlots();
        if (!interrupted.isEmpty()) {
            report.add(Problem.of(ProblemCode.MOVE_INTERRUPTED, Effect.NO_WRITES,
                    "refuses writes to its keys of " + counted(interrupted) + ", because their move was interrupted").in(interrupted));
        }
        SlotSet stray = cluster.straySlots();
        if (!stray.isEmpty()) {
            report.add(Problem.of(ProblemCode.STRAY_KEYS, Effect.AT_RISK,
                    "has keys of " + counted(stray) + " that are not its own, so no client finds them").in(stray));
        }
    }

    private static void openSlots(ProblemReport report, Map<Integer, NodeView> open, String verb, String direction) {
        Map<String, SlotSet> byPeer = new TreeMap<>();
        open.forEach((slot, peer) -> byPeer.merge(peer.address(), SlotSet.of(slot), SlotSet::plus));
        byPeer.forEach((peer, slots) -> report.add(Problem.of(ProblemCode.SLOT_OPEN, Effect.AT_RISK,
                verb + " " + counted(slots) + " " + direction + " " + peer + " key by key").in(slots).with(List.of(peer))
                .fact("direction", direction)));
    }

    private static Stream<NodeView> known(ClusterView view, Stream<NodeId> ids) {
        return ids.map(view::node).filter(Objects::nonNull);
    }

    private static List<String> addresses(Stream<NodeView> nodes) {
        return nodes.map(NodeView::address).toList();
    }

    private static String counted(SlotSet slots) {
        return String.format(Locale.ROOT, "%,d %s", slots.size(), slots.size() == 1 ? "slot" : "slots");
    }
}
