package io.granary.tools.shape;

import io.granary.gossip.ReplicaPriority;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Forecast;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Stability;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterReport;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A survey of the desired members, and of all other nodes that belong to their cluster.
 *
 * @param listed the reports of the desired members
 * @param all also has the nodes that leave, and the nodes whose addition or removal is incomplete
 */
record Roster(Survey listed, Survey all) {

    static Roster of(List<Address> members, Access access) {
        Survey listed = Survey.of(members.stream().map(Address::resolved).toList(), access);
        // a node that is still joining knows only a part of the cluster
        Survey cluster = listed.answering().stream()
                .max(Comparator.comparing((NodeReport node) -> !node.slots().isEmpty()).thenComparingInt(node -> node.known().size()))
                .map(node -> Survey.spreadingFrom(List.of(node.address()), access)).orElse(listed);
        Map<String, NodeReport> nodes = new LinkedHashMap<>();
        Stream.of(listed.reports(), cluster.reports(), forgottenReplicas(cluster, access)).flatMap(List::stream)
                .forEach(node -> nodes.putIfAbsent(node.id(), node));
        return new Roster(listed, new Survey(List.copyOf(nodes.values()), access.caller()));
    }

    /** A removal that stops between CLUSTER FORGET and CLUSTER RESET leaves a replica that only the INFO of its primary shows. */
    private static List<NodeReport> forgottenReplicas(Survey cluster, Access access) {
        List<Address> unknown = cluster.primaries().stream()
                .filter(primary -> primary.info().number("connected_slaves") > cluster.replicasOf(primary).size())
                .flatMap(primary -> LongStream.range(0, primary.info().number("connected_slaves"))
                        .mapToObj(index -> primary.info().parts("slave" + index)))
                .filter(replica -> replica.number("port") > 0)
                .map(replica -> new Address(replica.text("ip"), (int) replica.number("port")))
                .filter(address -> cluster.find(address).isEmpty()).toList();
        return Survey.of(unknown, access).answering().stream().filter(node -> cluster.find(node.self().primaryId()).isPresent()).toList();
    }

    NodeReport node(String id) {
        return all.find(id).orElseThrow();
    }

    /** The full members. */
    Survey cluster() {
        List<NodeReport> owners = all.owners();
        return new Survey(all.reports().stream().filter(node -> !node.slots().isEmpty()
                || owners.stream().allMatch(owner -> knows(owner, node) && knows(node, owner))).toList(), all.caller());
    }

    private static boolean knows(NodeReport one, NodeReport other) {
        return one.known().stream().anyMatch(entry -> entry.id().equals(other.id()));
    }

    /** Refuses owners of the same slots that do not know each other. Waiting would not help. */
    void requireOneCluster() throws IOException {
        for (NodeReport one : all.primaries()) {
            for (NodeReport other : all.primaries()) {
                if (one.slots().intersects(other.slots()) && !knows(one, other) && !knows(other, one)) {
                    throw new IOException(one.address() + " and " + other.address() + " belong to different clusters");
                }
            }
        }
    }

    /** Why no step may begin now; empty if one may. */
    Optional<String> problem() {
        for (NodeReport node : all.reports()) {
            if (node.contact().says(ErrorText.CLUSTER_DISABLED)) {
                return Optional.of(node.address() + " is a standalone port, or a server without cluster mode; list the nodes' data ports");
            }
            if (!node.reachable()) {
                boolean leaves = node.hasEntry() && node.slots().isEmpty() && !node.runs();
                return Optional.of(node.address() + " does not answer (" + node.problem() + ")"
                        + (leaves ? ". If it is lost for good, run " + all.command("del-node", node.id()) : ""));
            }
        }
        return all.owners().isEmpty() ? Optional.of("no node owns slots; granary create forms a new cluster")
                : Stability.problem(cluster());
    }

    /** Requires that there is no {@link #problem}. */
    Layout layout() {
        Survey cluster = cluster();
        List<Member> members = all.reports().stream().map(node -> new Member(node.id(), node.location(), kind(node),
                listed.find(node.id()).isPresent(), cluster.find(node.id()).isPresent(),
                cluster.find(node.self().primaryId()).filter(NodeReport::isPrimary).orElse(node).id(), node.slots())).toList();
        VoterReport voters = cluster.owners().getFirst().voters();
        return new Layout(members, voters == null ? List.of() : voters.lists().getLast(), all.voters().canBeNamed());
    }

    /**
     * The steps to a shape, with named voters if the result survives more with them. A cluster that already has the shape gets no voters
     * if a failover would do, because the nodes spread their primaries by themselves.
     */
    List<Step> plan(Shape shape) {
        Layout layout = layout();
        List<Step> steps = Planner.plan(layout, shape, false);
        Forecast result = forecast(layout.after(steps));
        return result.needsVoters() && (!steps.isEmpty() || result.survival().advisesVoters()) ? Planner.plan(layout, shape, true) : steps;
    }

    Forecast forecast(Layout planned) {
        return Forecast.of(cluster(), planned.members().stream()
                .map(member -> new Forecast.Role(node(member.id()), node(member.shard()), member.slots())).toList(), planned.voters());
    }

    private static Member.Kind kind(NodeReport node) {
        if (node.isWitness()) {
            return Member.Kind.WITNESS;
        }
        return node.priority() == ReplicaPriority.NEVER ? Member.Kind.NEVER_PRIMARY : Member.Kind.ORDINARY;
    }
}
