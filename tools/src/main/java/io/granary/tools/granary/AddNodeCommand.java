package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Finding.Kind;
import io.granary.tools.cluster.Inheritance;
import io.granary.tools.cluster.Joining;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterSwitch;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary add-node}: makes a node a member of a cluster. */
@Command(name = "add-node",
        description = {
            "Adds an empty node to a cluster.",
            "The node joins as a replica, or as a primary without slots, which you can then fill with `granary rebalance "
                    + "--use-empty-primaries`. It gets a vote if that completes an odd number of named voters, three or more. "
                    + "The command is safe to repeat."})
final class AddNodeCommand implements Callable<Integer> {

    private static final Set<Kind> HINDRANCES = EnumSet.of(Kind.STATE_FAIL, Kind.SLOT_UNCOVERED, Kind.SLOT_OWNERS,
            Kind.SLOT_OPEN, Kind.VIEW_DIFFERS, Kind.EPOCH_COLLISION);

    @Parameters(index = "0", paramLabel = "NEW", description = "the new node, as HOST:PORT")
    private String newcomer;

    @Parameters(index = "1..*", arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = {"--replica", "--slave", "--cluster-replica", "--cluster-slave"}, description = "add the node as a replica")
    private boolean replica;

    @Option(names = {"--primary-id", "--master-id", "--cluster-primary-id", "--cluster-master-id"}, paramLabel = "NODE",
            description = "add the node as a replica of this primary, by ID or address (default: a primary with the fewest "
                    + "replicas)")
    private String primaryName;

    @Mixin
    private ClusterOptions options;

    @Override
    public Integer call() throws IOException {
        Address address = options.nodes(List.of(newcomer)).getFirst().resolved();
        Survey survey = options.cluster(node).members();
        NodeReport fresh = NodeReport.of(address, options.access());
        fresh.requireReachable();
        Deadline deadline = options.deadline();
        try (Links links = new Links(options.access())) {
            NodeReport primary = primaryFor(survey, fresh);
            boolean follows = primary != null && !fresh.self().primaryId().equals(primary.id());
            Optional<String> lack = follows ? MemoryLimit.lackAsPrimary(fresh, primary, false, survey) : Optional.empty();
            if (lack.isPresent()) {
                throw new IOException("the new replica is too small; nothing was changed\n" + lack.get());
            }
            Joining joining = new Joining(survey, fresh, links);
            Inheritance inheritance = new Inheritance(survey, fresh, links);
            boolean added = !joining.isMember();
            if (added) {
                requireServing(survey, fresh, primary != null);
                join(joining, primary == null, deadline);
            }
            inheritance.awaitPromise(deadline);
            if (follows) {
                inheritance.copySettings(primary).ifPresent(options.screen()::warn);
                options.screen().say("... waiting until it has the data of " + primary.address());
                require(Joining.follow(fresh, primary, links, deadline), "has not the data of " + primary.address());
            }
            if (survey.voters().areNamed()) {
                new VoterSwitch(options.cluster(node), options.access()).fillSeat(fresh.id(), options.deadline())
                        .ifPresent(voters -> options.screen().say("Voters: " + voters.text()));
            }
            return tell(survey, address, primary, added);
        }
    }

    private void require(boolean held, String otherwise) throws IOException {
        if (!held) {
            throw new IOException(newcomer + " " + otherwise + " after " + options.timeout() + "; add-node may be repeated");
        }
    }

    /**
     * Requires that the members serve all slots and agree on their owners. Members may be down, because a node is often added
     * to replace one. The report of the new node is ignored: it may be a former member that has forgotten the cluster. A replica
     * may join while a slot is open, because its primary may need it for the writes that close the slot.
     */
    private static void requireServing(Survey survey, NodeReport newcomer, boolean asReplica) throws ClusterUnhealthy {
        List<NodeReport> members = survey.reports().stream().filter(node -> !node.id().equals(newcomer.id())).toList();
        for (Finding finding : Checkup.of(new Survey(members), 0)) {
            if (HINDRANCES.contains(finding.kind()) && !(asReplica && finding.kind() == Kind.SLOT_OPEN)) {
                throw new ClusterUnhealthy(finding.text() + "; nothing was changed, granary check tells all");
            }
        }
    }

    private void join(Joining joining, boolean asPrimary, Deadline deadline) throws IOException {
        String objection = joining.objection().orElse(null);
        if (objection != null) {
            throw new IOException(objection + "; only an empty node can be added: FLUSHALL and CLUSTER RESET make it so");
        }
        if (asPrimary && joining.copyFunctions()) {
            options.screen().say("... its functions are those of the cluster now");
        }
        options.screen().say("... waiting until all nodes know it");
        require(joining.join(deadline), "is not known to all nodes (one that was removed is let in again a minute later)");
    }

    private NodeReport primaryFor(Survey survey, NodeReport fresh) throws IOException {
        if (fresh.isWitness() && (replica || primaryName != null)) {
            throw new IOException(fresh.address() + " is a witness, which takes no data; add it without --replica and --primary-id");
        }
        if (primaryName == null) {
            return !replica || !fresh.isPrimary() ? null : Joining.primaryInNeed(survey, fresh)
                    .orElseThrow(() -> new ClusterUnhealthy("no primary of the cluster owns slots"));
        }
        NodeReport primary = options.node(survey, primaryName);
        if (!primary.isPrimary()) {
            throw new IOException(primary.address() + " is a replica itself; name a primary");
        }
        return primary;
    }

    private Integer tell(Survey survey, Address address, NodeReport primary, boolean added) {
        Screen screen = options.screen();
        NodeReport now = NodeReport.of(address, options.access());
        screen.print(ImmutableMap.of("ok", true, "added", added, "node", NodeFacts.of(now)));
        screen.say(screen.good(address + (added ? " is a member now" : " is a member already"))
                + (primary == null ? "" : ", a replica of " + primary.address()) + "; its id is " + now.id());
        new ClusterPromise(survey).weakness(now).ifPresent(weakness -> screen.warn("The promise falls short: " + weakness));
        return ExitCode.OK;
    }
}
