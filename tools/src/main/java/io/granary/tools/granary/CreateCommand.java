package io.granary.tools.granary;

import io.granary.node.config.Promise;
import io.granary.node.formation.Location;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Checkup;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Finding;
import io.granary.tools.cluster.Forecast;
import io.granary.tools.cluster.Formation;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Placement;
import io.granary.tools.cluster.PromiseSwitch;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.VoterSwitch;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary create}: makes a cluster of the given nodes. It does nothing if they already form one. */
@Command(name = "create",
        description = {
            "Creates a cluster from empty nodes.",
            "Slots are divided evenly among the primaries. Where possible, replicas are placed in different availability zones and on "
                    + "different hosts than their primaries. The command returns when all nodes report that the cluster is ok, and "
                    + "is safe to repeat, for example after an interruption. Fewer than three shards require --voters. Larger "
                    + "clusters get named voters if they need them to survive the loss of a machine or zone. A node with "
                    + "`cluster-witness yes` stores no keys."})
final class CreateCommand implements Callable<Integer> {

    private static final int PRIMARIES_LEAST = 3;

    @Parameters(arity = "1..*", paramLabel = "HOST:PORT", description = "the nodes")
    private List<String> nodes = List.of();

    @Option(names = {"--replicas", "--cluster-replicas"}, paramLabel = "N", defaultValue = "0",
            description = "replicas per primary; leftover nodes become additional replicas (default: ${DEFAULT-VALUE})")
    private int replicas;

    @Mixin
    private PromiseOption promise = new PromiseOption();

    @Option(names = "--voters", description = VotersCommand.OPTION)
    private boolean voters;

    @Option(names = "--wait", description = "wait for nodes that are not up yet")
    private boolean wait;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), !options.nodeGiven(), "create takes its nodes as HOST:PORT, without -h, -p and -u");
        List<Address> addresses = nodes.stream().map(options::address).map(Address::resolved).distinct().toList();
        Usage.require(options.spec(), replicas >= 0, "--replicas must be 0 at least");
        int least = PRIMARIES_LEAST * (1 + replicas);
        Usage.require(options.spec(), voters || addresses.size() >= least, "a cluster needs " + PRIMARIES_LEAST + " primaries, so " + least
                + " nodes with --replicas " + replicas + ". With --voters, one primary is enough");
        Usage.require(options.spec(), addresses.size() >= ClusterVoters.USUAL, "--voters needs three nodes");
        Usage.require(options.spec(), !voters || replicas > 0, VotersCommand.NEEDS_REPLICAS);
        Screen screen = options.screen();
        Deadline deadline = options.deadline();
        if (wait) {
            screen.say("... waiting until all nodes answer");
            deadline.await(() -> Survey.of(addresses, options.access()).reachable());
        }
        Survey survey = Survey.ofNamed(addresses, options.access());
        Placement placement = placement(survey);
        List<Address> identified = survey.reports().stream().map(NodeReport::address).toList();
        Formation formation = new Formation(identified, placement, options.access(), text -> screen.say("... " + text));
        Forecast forecast = Forecast.of(survey, placement, promise.chosen());
        voters |= forecast.needsVoters();
        if (formation.isFormed()) {
            return finish(addresses, formation.awaitOk(deadline), false, deadline);
        }
        requirePossible(formation);
        if (promise.chosen() == Promise.ZONES) {
            requireSecondZones(placement);
        }
        show(placement, screen);
        screen.say("Survives: " + (voters ? forecast.withBestVoters() : forecast).survival().text());
        options.consent().require(screen, "Form this cluster?");
        return finish(addresses, formation.form(deadline), true, deadline);
    }

    private Placement placement(Survey survey) throws IOException {
        List<Address> withData = survey.reports().stream().filter(node -> !node.isWitness()).map(NodeReport::address).toList();
        Usage.require(options.spec(), voters || withData.size() == survey.reports().size(), "a witness needs --voters");
        Usage.require(options.spec(), withData.size() > replicas,
                "--replicas " + replicas + " needs " + (1 + replicas) + " nodes that are no witnesses");
        if (voters && !survey.voters().canBeNamed()) {
            throw new IOException("--voters needs Granary on all nodes, but they run " + Checkup.buildsText(survey.answering()));
        }
        for (NodeReport node : survey.reports()) {
            node.requireReachable();
        }
        return Placement.of(
                withData, survey.reports().stream().collect(Collectors.toMap(NodeReport::address, NodeReport::location)), replicas);
    }

    private static void requirePossible(Formation formation) throws IOException {
        String objection = formation.objection().orElse(null);
        if (objection != null) {
            throw new IOException(objection + "; nothing was changed. Only empty nodes become a cluster: FLUSHALL and"
                    + " CLUSTER RESET make a node so");
        }
    }

    private static void requireSecondZones(Placement placement) throws IOException {
        Map<Address, Location> locations = placement.locations();
        for (Address primary : placement.slots().keySet()) {
            if (placement.primaries().entrySet().stream().filter(entry -> entry.getValue().equals(primary))
                    .flatMap(entry -> Stream.of(primary, entry.getKey())).flatMap(node -> Stream.ofNullable(locations.get(node)))
                    .map(Location::zone).filter(zone -> !zone.isEmpty()).distinct().count() < 2) {
                throw new IOException("--promise zones needs a replica of " + primary
                        + " in another availability-zone; nothing was changed");
            }
        }
    }

    private static void show(Placement placement, Screen screen) {
        Table table = new Table("primary", "slots", "replicas");
        placement.slots().forEach((primary, slots) -> table.row(primary.toString(), slots.toString(),
                placement.primaries().entrySet().stream().filter(entry -> entry.getValue().equals(primary))
                        .map(entry -> entry.getKey().toString()).collect(Collectors.joining(" "))));
        screen.print(table);
        boolean hosts = placement.locations().values().stream().map(Location::host).distinct().count() > 1;
        if (hosts) {
            warn("on the host of their primary", placement.onOneHost(), screen);
        }
        boolean zones = placement.locations().values().stream().map(Location::zone).distinct().count() > 1;
        if (zones) {
            warn("in the zone of their primary", placement.inOneZone(), screen);
        }
    }

    private static void warn(String where, List<Address> replicas, Screen screen) {
        if (!replicas.isEmpty()) {
            screen.warn(where + ": " + replicas.stream().map(Address::toString).collect(Collectors.joining(" ")));
        }
    }

    private Integer finish(List<Address> addresses, boolean ok, boolean created, Deadline deadline) throws IOException {
        Screen screen = options.screen();
        Survey survey = Survey.of(addresses, options.access());
        if (ok && voters) {
            screen.say("... naming the voters");
            survey = new VoterSwitch(survey, options.access()).requireNamed(deadline);
        }
        if (ok) {
            survey = new PromiseSwitch(survey, options.access(), deadline, text -> screen.say("... " + text)).choose(promise.chosen());
        }
        List<Finding> findings = Checkup.of(survey, 0);
        Map<String, Object> facts = CheckCommand.facts(survey, findings);
        facts.put("ok", ok);
        facts.put("created", created);
        if (voters) {
            facts.put("voters", survey.voters().facts());
        }
        screen.print(facts);
        if (!ok) {
            findings.stream().filter(Finding::isProblem).forEach(finding -> screen.warn(finding.text()));
            screen.warn("granary: the cluster is not ok after " + options.timeout()
                    + "; create may be run again, and granary check says what is missing");
            return ExitCode.UNHEALTHY;
        }
        screen.say(screen.good("The cluster is ok") + ": " + addresses.size() + " nodes, "
                + Table.counted(survey.dataPrimaries().size(), "primary", "primaries")
                + (created ? String.format(Locale.ROOT, " (%.1f s)", deadline.elapsedSeconds()) : "; it was formed already"));
        if (voters) {
            screen.say("Voters: " + survey.voters().text());
            survey.voters().findings().forEach(screen::say);
        }
        ClusterPromise.of(survey).ifPresent(screen::say);
        return ExitCode.OK;
    }
}
