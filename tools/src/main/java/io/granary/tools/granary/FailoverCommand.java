package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.problem.ProblemCode;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Failover;
import io.granary.tools.cluster.Failover.Manner;
import io.granary.tools.cluster.Failover.Outcome;
import io.granary.tools.cluster.Host;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Spreading;
import io.granary.tools.cluster.StandaloneReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterSwitch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary failover}: makes a replica the primary of its shard. */
@Command(name = "failover",
        description = {
            "Promotes a replica to primary.",
            "By default this is a planned failover, which loses no writes. The command returns when all nodes know the new primary. "
                    + "--all-of drains a host for maintenance by failing over each of its primaries to another host. --force and "
                    + "--takeover report which writes may be lost, and ask for confirmation."})
final class FailoverCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "[HOST:PORT] NODE",
            description = "any node of the cluster (default: the named node, or the cluster of `granary up`), then the replica "
                    + "to promote, or a primary whose best replica is to be promoted, by ID or address")
    private List<String> words = List.of();

    @ArgGroup(exclusive = true)
    private @Nullable Insistence insistence;

    @Option(names = "--all-of", paramLabel = "HOST",
            description = "fail over all primaries with slots on this host, by name or address")
    private @Nullable String hostName;

    /** An automatic failover can promote the node at any moment after the dashboard has checked its plan. */
    @Option(names = "--only-replica", hidden = true, description = "fail if NODE is a primary, instead of replacing it")
    private boolean onlyReplica;

    @Mixin
    private MemoryOption limits = new MemoryOption();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    /** The options that skip the consent of the primary, or of all other nodes. */
    private static final class Insistence {
        @Option(names = "--force", description = "do not wait for the old primary, which may be down")
        private boolean force;
        @Option(names = "--takeover",
                description = "skip the election, for use when a majority of the voters is down. Replaces named voters like `granary "
                        + "voters --force`")
        private boolean takeover;

        Manner manner() {
            return takeover ? Manner.TAKEOVER : force ? Manner.FORCE : Manner.HAND_OVER;
        }
    }

    @Override
    public Integer call() throws IOException {
        boolean sensible = hostName == null ? !words.isEmpty() : words.size() <= 1;
        Usage.require(options.spec(), sensible, "name one NODE, or --all-of HOST");
        boolean named = words.size() == 2
                || !words.isEmpty() && !options.nodeGiven() && Words.isAddress(words.getFirst());
        Survey survey = options.cluster(named ? words.subList(0, 1) : List.of());
        Failover failover = new Failover(survey, options.access(), limits.isIgnored());
        List<NodeReport> replicas = hostName == null
                ? List.of(replicaFor(options.node(survey, words.getLast()), failover))
                : successorsOn(Host.named(hostName), survey, failover);
        List<String> lacks = replicas.stream().flatMap(replica -> failover.lackOfRoom(replica, manner()).stream()).toList();
        if (!lacks.isEmpty()) {
            throw new IOException("a replica is too small; nothing was changed. " + MemoryOption.ALTERNATIVE + "\n"
                    + String.join("\n", lacks));
        }
        if (manner() == Manner.HAND_OVER) {
            for (NodeReport replica : replicas) {
                requireRoomForClients(replica, survey);
            }
        }
        List<NodeReport> forced = agree(survey, replicas.stream().flatMap(replica -> failover.loss(replica, manner()).stream()).toList());
        Deadline deadline = options.deadline();
        List<Map<String, Object>> facts = new ArrayList<>();
        boolean ok = true;
        for (NodeReport replica : replicas) {
            Optional<Outcome> outcome = ok ? failover.run(replica, manner(), deadline) : Optional.empty();
            ok &= outcome.isPresent();
            facts.add(tell(replica, outcome));
        }
        if (ok && !forced.isEmpty()) {
            options.screen().say("Voters: " + new VoterSwitch(survey, options.access()).force(forced, deadline).voters().text());
        }
        if (ok && hostName != null) {
            Host host = Host.named(hostName);
            if (survey.voters().areNamed() && !survey.voters().isMajority(node -> node.runs() && !host.has(node))) {
                options.screen().warn("Without " + host + ", the voters have no majority. Change them before you stop it: granary voters");
            }
            Spreading.avoid(survey.answering().stream().filter(host::has).toList(), options.access());
        }
        options.screen().print(ImmutableMap.of("ok", ok, "failovers", facts));
        return ok ? ExitCode.OK : ExitCode.FAILED;
    }

    /**
     * States the losses, and asks. Without a majority of the named voters, a new primary would get no lease.
     *
     * @return the voters to force after the failovers; empty if the present ones stay
     */
    private List<NodeReport> agree(Survey survey, List<String> losses) throws IOException {
        if (manner() != Manner.TAKEOVER || !survey.voters().lackMajority()) {
            options.consent().requireFor(options.screen(), losses);
            return List.of();
        }
        List<NodeReport> voters = survey.voters().survivors();
        VoterSwitch change = new VoterSwitch(survey, options.access());
        change.requireForceable(voters);
        losses.forEach(options.screen()::sayAlways);
        options.screen().sayAlways(change.loss(voters));
        options.consent().require(options.screen(), "Do this?");
        return voters;
    }

    /** The clients of a standalone server keep their connections only if the old owner can pass them on, and the new one takes them. */
    private static void requireRoomForClients(NodeReport replica, Survey survey) throws IOException {
        NodeReport primary = survey.find(replica.self().primaryId()).filter(NodeReport::reachable).orElse(null);
        if (primary == null) {
            return;
        }
        List<String> lacks = new ArrayList<>(primary.problems().stream().filter(problem -> problem.is(ProblemCode.FILES_SCARCE))
                .map(problem -> primary.address() + " " + problem.cause() + ". " + problem.advice()).toList());
        long clients = StandaloneReport.clients(primary.info());
        long most = replica.info().number("maxclients");
        if (clients > 0 && most > 0 && clients + replica.info().number("connected_clients") > most) {
            lacks.add(replica.address() + " cannot take " + clients + " more clients with maxclients " + most + ". Raise it");
        }
        if (!lacks.isEmpty()) {
            throw new IOException("clients of the standalone port would lose their connections; nothing was changed. To accept that, send"
                    + " CLUSTER FAILOVER to " + replica.address() + "\n" + String.join("\n", lacks));
        }
    }

    private Manner manner() {
        return insistence == null ? Manner.HAND_OVER : insistence.manner();
    }

    private NodeReport replicaFor(NodeReport node, Failover failover) throws IOException {
        if (!node.isPrimary()) {
            node.requireReachable();
        } else if (onlyReplica) {
            throw new IOException(node.address() + " is already the primary; nothing was changed");
        }
        return failover.candidate(node, manner(), _ -> true).orElseThrow(() -> new ClusterUnhealthy(
                node.address() + " has no replica in step that could take over; granary check says why,"
                        + " --force takes one that is not. A replica with replica-priority 0 takes over only if you name it"));
    }

    /** For each primary on the host, the best replica on another host. If a primary has none, no failover begins. */
    private List<NodeReport> successorsOn(Host host, Survey survey, Failover failover) throws IOException {
        if (survey.reports().stream().noneMatch(host::has)) {
            throw new IOException("no node of the cluster is on " + host + "; granary info shows where they are");
        }
        List<NodeReport> replicas = new ArrayList<>();
        for (NodeReport primary : survey.answeringOwners()) {
            if (host.has(primary)) {
                replicas.add(failover.candidate(primary, manner(), replica -> !host.has(replica))
                        .orElseThrow(() -> new ClusterUnhealthy(
                                primary.address() + " has no replica in step on another host; nothing was changed."
                                        + " A replica with replica-priority 0 does not count")));
            }
        }
        if (replicas.isEmpty()) {
            options.screen().say("no primary with slots is on " + host);
        }
        return replicas;
    }

    private Map<String, Object> tell(NodeReport replica, Optional<Outcome> outcome) {
        Screen screen = options.screen();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", outcome.isPresent());
        facts.put("node", replica.address().toString());
        facts.put("id", replica.id());
        outcome.ifPresentOrElse(done -> {
            facts.put("former", done.former().address().toString());
            facts.put("slotCount", done.former().slots().size());
            facts.put("seconds", done.seconds());
            screen.say(screen.good(replica.address() + " is primary") + " in place of " + done.former().address() + ", with "
                    + Table.grouped(done.former().slots().size()) + " slots"
                    + String.format(Locale.ROOT, " (%.2f s)", done.seconds()));
        }, () -> screen.warn("granary: " + replica.address() + " has not taken over within " + options.timeout()
                + (manner() == Manner.HAND_OVER ? "; --force does not ask its primary, and can lose writes"
                        : manner() == Manner.FORCE ? "; --takeover needs no votes" : "")));
        return facts;
    }
}
