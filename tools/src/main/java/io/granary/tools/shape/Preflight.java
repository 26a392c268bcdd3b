package io.granary.tools.shape;

import io.granary.node.formation.Location;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Joining;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.ShardGrowth;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Survival;
import io.granary.tools.move.Measure;
import io.granary.tools.move.SlotCensus;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Plans all steps, and refuses a plan that could not finish or would weaken the cluster. It changes nothing. */
final class Preflight {

    private final Roster roster;
    private final Survey cluster;
    private final Layout start;
    private final Shape shape;
    private final Links links;

    Preflight(Roster roster, Shape shape, Links links) {
        this.roster = roster;
        this.shape = shape;
        this.links = links;
        cluster = roster.cluster();
        start = roster.layout();
    }

    List<Step> plan() throws IOException {
        requireMembers();
        List<Step> steps = roster.plan(shape);
        Layout expected = start;
        for (Step step : steps) {
            refuse(objection(step, expected));
            expected = expected.after(step);
            requireWritable(expected);
        }
        if (!shape.allowsNoFailover()) {
            requireTolerance(expected);
        }
        for (Step step : steps) {
            if (step instanceof Step.MoveSlots(Plan plan)) {
                requireCapacity(plan, expected);
            }
        }
        return steps;
    }

    private void requireMembers() throws IOException {
        List<NodeReport> listed = roster.listed().reports();
        refuse(listed.stream().filter(node -> roster.listed().find(node.id()).isEmpty()).findFirst()
                .map(node -> node.address() + " is listed twice"));
        long dataNodes = listed.stream().filter(node -> !node.isWitness()).count();
        if (dataNodes != shape.dataNodes()) {
            throw refusal("a cluster of " + shape + " needs " + shape.dataNodes() + " data nodes, but the list has " + dataNodes);
        }
    }

    private Optional<String> objection(Step step, Layout before) throws IOException {
        return switch (step) {
            case Step.Add(String id) -> {
                NodeReport node = roster.node(id);
                boolean returns = cluster.find(node.self().primaryId()).isPresent();
                yield returns ? Optional.empty() : new Joining(roster.all(), node, links).objection();
            }
            case Step.Detach(String id) -> roster.node(id).isGranary() ? neverPrimary(id) : Optional.of(
                    roster.node(id).address() + " has to become an empty primary. Remove it with granary del-node, and try again");
            case Step.Replicate(String id, String primary) -> tooSmall(id, primary);
            case Step.Promote(String id) -> neverPrimary(id).or(() -> tooSmall(id, before.member(id).shard()));
            case Step.SetVoters _, Step.MoveSlots _, Step.Remove _ -> Optional.empty();
        };
    }

    private Optional<String> neverPrimary(String id) {
        return Optional.of(roster.node(id).address() + " has to become a primary, but has replica-priority 0")
                .filter(_ -> start.member(id).kind() == Member.Kind.NEVER_PRIMARY);
    }

    private Optional<String> tooSmall(String id, String primary) {
        return MemoryLimit.lackAsPrimary(roster.node(id), roster.node(primary), false, cluster);
    }

    /** The promise {@code zones} needs two zones in each shard, and {@code min-replicas-to-write} a number of replicas. */
    private void requireWritable(Layout layout) throws IOException {
        for (Member owner : layout.owners()) {
            NodeReport node = roster.node(owner.id());
            if (!layout.spans(owner.id(), Location::zone) && start.allShardsSpan(Location::zone)
                    && cluster.owners().getFirst().info().text("write_quorum").equals("zones")) {
                throw refusal(node.address() + " would refuse writes without a replica in another zone");
            }
        }
        int fewest = fewestReplicas(layout);
        if (fewest < fewestReplicas(start) && fewest < Integer.parseInt(setting("min-replicas-to-write"))) {
            throw refusal("a shard would have fewer replicas than min-replicas-to-write, and refuse writes");
        }
    }

    private static int fewestReplicas(Layout layout) {
        return layout.owners().stream().mapToInt(owner -> layout.shard(owner.id()).size() - 1).min().orElse(0);
    }

    private String setting(String name) throws IOException {
        return Replies.setting(links.require(cluster.owners().getFirst(), "CONFIG", "GET", name));
    }

    private void requireTolerance(Layout end) throws IOException {
        Survival now = Survival.of(cluster).orElseThrow();
        Survival planned = roster.forecast(end).survival();
        if (now.exceeds(planned)) {
            throw refusal("automatic failover would be lost. The cluster survives the loss of any one " + now.survived().getLast()
                    + " now. Afterwards it survives: " + planned.text() + ". --allow-no-failover accepts this");
        }
    }

    /** Checks replicas, too: they ignore their limits only until the next failover. */
    private void requireCapacity(Plan plan, Layout end) throws IOException {
        if (roster.listed().reports().stream().noneMatch(node -> node.isGranary() || node.maxMemory() > 0)) {
            return;
        }
        SlotCosts bytes = new SlotCensus(links.access(), _ -> { }).take(cluster.owners(), Measure.MEMORY);
        for (String target : plan.targets()) {
            Map<NodeReport, SlotSet> arriving = new HashMap<>();
            SlotSet own = end.member(target).slots();
            for (Move move : plan.moves()) {
                if (move.target().equals(target)) {
                    arriving.put(currentOwner(move.slots()).orElseThrow(), move.slots());
                    own = own.minus(move.slots());
                }
            }
            ShardGrowth growth = new ShardGrowth(currentOwner(own).orElse(null), arriving, bytes::of);
            for (Member node : end.shard(target)) {
                refuse(growth.lack(roster.node(node.id()), roster.node(target), cluster).map(lack -> "the data would not fit: " + lack));
            }
        }
    }

    private Optional<NodeReport> currentOwner(SlotSet slots) {
        return cluster.owners().stream().filter(owner -> owner.slots().intersects(slots)).findFirst();
    }

    private static void refuse(Optional<String> reason) throws IOException {
        if (reason.isPresent()) {
            throw refusal(reason.get());
        }
    }

    private static IOException refusal(String reason) {
        return new IOException("nothing was changed, because " + reason);
    }
}
