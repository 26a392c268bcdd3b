package io.granary.tools.compare;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.Survey;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which nodes have to be compared in which slots, as the nodes tell it at one moment.
 *
 * @param gaps the slots that cannot be compared at this moment
 * @param withoutReplica the slots that have no copy to compare
 */
public record Plan(List<Job> jobs, List<Gap> gaps, SlotSet withoutReplica) {

    /** Whether there is nothing to compare, and no reason to expect that this changes. */
    public boolean isEmpty() {
        return jobs.isEmpty() && gaps.isEmpty();
    }

    /** Slots that are not compared, and why. */
    public record Gap(SlotSet slots, String reason) {}

    /** A node, and how to reach it. */
    record Node(Address address, Access access) {}

    /**
     * Two nodes that have to have the same keys in some slots.
     *
     * @param subject what the job proves. It stays the same if the nodes swap their roles, so that no slot is compared again then
     */
    record Job(String subject, Node source, Node copy, SlotSet slots) {

        boolean hasNodesOf(Job other) {
            return source.address().equals(other.source.address()) && copy.address().equals(other.copy.address());
        }
    }

    /** The nodes of a cluster, and how to reach them. */
    public record Cluster(Survey survey, Access access) {

        /** Asks the nodes again, also those that were down. */
        public Cluster now() {
            return new Cluster(Survey.spreadingFrom(survey.reports().stream().map(NodeReport::address).toList(), access).members(), access);
        }

        private Node node(NodeReport report) {
            return new Node(report.address(), access);
        }

        /** The slots that exactly one running primary has as a whole. Adds the others to the gaps. */
        private SlotSet settled(List<Gap> gaps) {
            SlotSet owned = survey.covered();
            SlotSet open = survey.openSlots();
            Stream.of(new Gap(SlotSet.ALL.minus(owned), "no running primary owns them"),
                            new Gap(survey.coveredTwice(), "several primaries claim them"), new Gap(open, "they are moving key by key"))
                    .filter(gap -> !gap.slots().isEmpty()).forEach(gaps::add);
            return owned.minus(survey.coveredTwice()).minus(open);
        }

        private String state() {
            return SiteRole.of(survey).map(SiteRole::state).orElse("unknown");
        }
    }

    /** Each primary with each of its replicas, also with those that are down. */
    public static Plan ofReplicas(Cluster cluster) {
        Survey survey = cluster.survey();
        List<Job> jobs = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        SlotSet settled = cluster.settled(gaps);
        SlotSet alone = settled;
        for (NodeReport replica : survey.reports()) {
            if (!replica.hasEntry() || replica.self().primaryId().equals("-")) {
                continue;
            }
            NodeReport primary = survey.primaries().stream().filter(node -> node.id().equals(replica.self().primaryId())).findFirst()
                    .orElse(null);
            if (primary == null) {
                gaps.add(new Gap(SlotSet.EMPTY, "the replica " + replica.address() + " follows no running primary"));
            } else if (primary.slots().intersects(settled)) {
                String subject = Stream.of(primary.id(), replica.id()).sorted().collect(Collectors.joining());
                jobs.add(new Job(subject, cluster.node(primary), cluster.node(replica), primary.slots().and(settled)));
                alone = alone.minus(primary.slots());
            }
        }
        return new Plan(jobs, gaps, alone);
    }

    /** The owner of each slot at the active site with its owner at the standby. */
    public static Plan ofSites(Cluster one, Cluster other) {
        Cluster active = one.state().equals("active") ? one : other;
        Cluster standby = one.state().equals("active") ? other : one;
        if (!active.state().equals("active") || !standby.state().equals("standby")) {
            String reason = "the sites are " + one.state() + " and " + other.state() + ", not active and standby";
            return new Plan(List.of(), List.of(new Gap(SlotSet.ALL, reason)), SlotSet.EMPTY);
        }
        List<Job> jobs = new ArrayList<>();
        List<Gap> gaps = new ArrayList<>();
        SlotSet settled = active.settled(gaps).and(standby.settled(gaps));
        for (NodeReport source : active.survey().primaries()) {
            for (NodeReport copy : standby.survey().primaries()) {
                SlotSet common = source.slots().and(copy.slots()).and(settled);
                if (!common.isEmpty()) {
                    jobs.add(new Job("sites", active.node(source), standby.node(copy), common));
                }
            }
        }
        return new Plan(jobs, gaps, SlotSet.EMPTY);
    }
}
