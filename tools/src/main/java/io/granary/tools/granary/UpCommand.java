package io.granary.tools.granary;

import io.granary.node.config.Promise;
import io.granary.tools.backup.ClusterCopy;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.RedisUri;
import io.granary.tools.cluster.ClusterPromise;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Formation;
import io.granary.tools.cluster.LocalCluster;
import io.granary.tools.cluster.Lockout;
import io.granary.tools.cluster.Placement;
import io.granary.tools.cluster.PromiseSwitch;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.SharedPorts;
import io.granary.tools.cluster.SiteRole;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Survival;
import io.granary.tools.cluster.VoterSwitch;
import io.granary.tools.cluster.WayIn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code granary up}: starts a cluster on this machine, or the stopped nodes of an existing one. */
@Command(name = "up", description = "Starts a local cluster in the background, creating it on first use.")
final class UpCommand implements Callable<Integer> {

    private static final int ANSWER_MS_MAX = 5000;
    /** How long to wait for a piece of the data that are copied. */
    private static final int COPY_MS_MAX = 60_000;
    /** The tool finds its nodes, their processes and their files by these. */
    private static final Set<String> OWN_DIRECTIVES = Set.of(
            "port", "dir", "logfile", "daemonize", "cluster-enabled", "cluster-config-file");
    private static final List<String> CLUSTER_OPTIONS = List.of("--nodes", "--replicas", "--promise", "--voters", "--witness",
            "--standalone-servers", "--sentinel-port", "--replica-port", "--from");

    @Option(names = "--shape", paramLabel = "SHAPE",
            description = "a setup of the Helm chart: cache (one node without cluster mode, which evicts keys and writes no "
                    + "files), three-nodes (one shard for a job queue, with Sentinel ports), or sharded (three shards)")
    private @Nullable LocalShape shape;

    @Option(names = "--nodes", paramLabel = "N",
            description = "the number of nodes (default: as in the data directory, else " + LocalCluster.NODES + ")")
    private @Nullable Integer nodes;

    @Option(names = "--replicas", paramLabel = "R",
            description = "replicas per primary in a new cluster (default: 1 if there is a witness or at least six nodes)")
    private @Nullable Integer replicas;

    @Mixin
    private PromiseOption promise = new PromiseOption();

    @Option(names = "--voters", description = VotersCommand.OPTION)
    private boolean voters;

    @Option(names = "--witness", description = "like --voters, but the last node is a witness, which votes and stores no keys")
    private boolean witness;

    @Option(names = "--port", paramLabel = "PORT",
            description = "the first of the nodes' consecutive ports (default: as in the data directory, else "
                    + LocalCluster.FIRST_PORT + "); with this option, the standalone port is the one just below it")
    private @Nullable Integer port;

    @Option(names = "--standalone-servers", paramLabel = "N",
            description = "the number of standalone servers for non-cluster clients, 1 to 4 (default: unchanged, else 1)")
    private @Nullable Integer standaloneServers;

    @Option(names = "--sentinel-port", paramLabel = "PORT",
            description = "serve the Sentinel protocol from new nodes, on consecutive ports starting here")
    private @Nullable Integer sentinelPort;

    @Option(names = "--replica-port", paramLabel = "PORT",
            description = "serve replica reads to --sentinel-port clients from new nodes, on consecutive ports starting here")
    private @Nullable Integer replicaPort;

    @Option(names = "--metrics-port", paramLabel = "PORT",
            description = "serve /metrics, /healthz and /readyz from new nodes, on consecutive ports starting here")
    private @Nullable Integer metricsPort;

    @Option(names = "--directive", paramLabel = "LINE",
            description = "a line for the configuration of new nodes, such as 'cluster-databases 16'; may be repeated")
    private List<String> directives = new ArrayList<>();

    @Option(names = "--timeout", defaultValue = "60", paramLabel = "SECONDS",
            description = "how long to wait (default: ${DEFAULT-VALUE})")
    private int timeoutSeconds;

    @Option(names = "--from", paramLabel = "HOST:PORT",
            description = "clone this running cluster's data into the new one, for testing; both use the same password")
    private @Nullable String source;

    @Option(names = "--rescue",
            description = "recover from an ACL lockout: restart the nodes and grant the user all permissions; with -a, also set its "
                    + "password")
    private boolean rescue;

    @Mixin
    private Credentials credentials = new Credentials();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private DataFolder data = new DataFolder();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        Usage.require(spec, nodes == null || nodes >= 1 && nodes <= 1000, "--nodes must be in 1..1000");
        Usage.require(spec, port == null || port >= 1 && port <= 55535, "--port must be in 1..55535");
        Usage.require(spec, replicas == null || replicas >= 0 && replicas <= 100, "--replicas must be in 0..100");
        Usage.require(spec, standaloneServers == null || standaloneServers >= 1 && standaloneServers <= 4,
                "--standalone-servers must be in 1..4");
        directives.forEach(this::requireUsable);
        if (shape != null) {
            apply(shape);
        }
        ClusterCopy copy = new ClusterCopy(data.path().resolve("copy"));
        if (source != null && shape != LocalShape.CACHE) {
            take(copy, source);
        }
        LocalCluster cluster = LocalCluster.resumed(data.path(), port, nodes);
        if (shape == LocalShape.CACHE || !cluster.isClustered()) {
            CLUSTER_OPTIONS.forEach(option -> Usage.require(spec, !spec.commandLine().getParseResult().hasMatchedOption(option),
                    option + " does not apply to a cache, which is one node without cluster mode"));
        }
        if (shape == LocalShape.THREE_NODES && sentinelPort == null) {
            sentinelPort = cluster.lastPort() + 1;
        }
        int count = cluster.nodes().size();
        int first = cluster.firstPort();
        Usage.require(spec, cluster.lastPort() <= 55535, "--port must leave room for the bus ports, 10000 above");
        Map<Address, Address> sentinels = furtherPorts(cluster, "--sentinel-port", sentinelPort);
        Map<Address, Address> reads = furtherPorts(cluster, "--replica-port", replicaPort);
        Map<Address, Address> metrics = furtherPorts(cluster, "--metrics-port", metricsPort);
        Usage.require(spec, count == 1 || !hasDirective("metrics-port"), "each node needs its own metrics-port: use --metrics-port");
        Usage.require(spec, timeoutSeconds >= 0, "--timeout must not be negative");
        Usage.require(spec, promise.chosen() != Promise.ZONES || !cluster.isNew(), "--promise zones needs nodes in two zones: start the "
                + "cluster without it, and give each node an availability-zone");
        Usage.require(spec, !voters || witness || replicas != null || cluster.replicasByDefault() > 0 || !cluster.isNew(),
                VotersCommand.NEEDS_REPLICAS);
        voters |= witness;
        Usage.require(spec, !voters || count >= ClusterVoters.USUAL, "--voters and --witness need three nodes");
        Screen screen = output.screen(spec);
        Deadline deadline = Deadline.inSeconds(timeoutSeconds);
        Access access = credentials.access(ANSWER_MS_MAX);
        Usage.require(spec, access.password() != null || !hasDirective("requirepass"),
                "this tool and the replicas need the password, too: use --password or --askpass in place of requirepass");

        cluster.configure(access,
                node -> Stream.of(directives, line("sentinel-port", sentinels.get(node)), line("metrics-port", metrics.get(node)),
                        line("standalone-replica-port", reads.get(node)),
                        isWitness(node, cluster) ? List.of("cluster-witness yes") : List.<String>of())
                .flatMap(List::stream).toList());
        WayIn wayIn = new WayIn();
        if (rescue) {
            cluster.stop(deadline);
            cluster.startWith(wayIn);
        }
        LocalCluster startedNodes = cluster.start(launcher(), standaloneServers == null ? 0 : standaloneServers, deadline);
        int started = startedNodes.nodes().size();
        if (rescue) {
            wayIn.open(cluster.addresses(), access);
            deadline.await(() -> Survey.of(cluster.addresses(), access).reachable());
        }
        requireEntrance(cluster, access);
        try {
            requirePassword(cluster);
        } catch (IOException open) {
            startedNodes.stopAfter(open);
            throw open;
        }
        if (!cluster.isClustered()) {
            showCache(cluster, started, deadline.elapsedSeconds(), screen);
            return ExitCode.OK;
        }
        stopRemovedNodes(cluster, deadline, screen);
        boolean formed = form(cluster, access, deadline);
        if (formed) {
            cluster.markJoined();
        }
        Optional<Survey> settled = formed ? Optional.of(settle(cluster, access, deadline)) : Optional.empty();
        Optional<ClusterPromise> promised = settled.flatMap(ClusterPromise::of);
        Optional<ClusterVoters> named = settled.map(Survey::voters).filter(ClusterVoters::areNamed);
        Optional<Survival> survival = settled.flatMap(Survival::of);
        Optional<SiteRole> site = settled.flatMap(SiteRole::of);
        long copied = formed && source != null
                ? copy.write(Survey.of(cluster.addresses(), access), credentials.access(COPY_MS_MAX),
                        () -> Deadline.inSeconds(timeoutSeconds), screen::warn) : 0;
        double seconds = deadline.elapsedSeconds();
        List<Integer> standalonePorts = SharedPorts.of(cluster.addresses().getFirst(), access);
        if (formed) {
            String news = started == 0 ? "all ran already" : started + " started";
            Optional<String> refusal = site.flatMap(SiteRole::refusal);
            screen.say(String.format(Locale.ROOT, "%s: %d nodes on 127.0.0.1:%d-%d, %s (%.1f s), data in %s",
                    refusal.isEmpty() ? screen.good("The cluster is ok") : screen.bad("The cluster refuses writes"),
                    count, first, cluster.lastPort(), news, seconds, shown(data.path())));
            refusal.ifPresent(reason -> screen.say("  site      " + reason));
            String password = cluster.openNodes().isEmpty() ? " --askpass" : "";
            if (source != null) {
                screen.say("  copied    " + Table.counted(copied, "key", "keys") + " from " + source);
            }
            promised.ifPresent(known -> screen.say("  promise   " + known.text()));
            named.ifPresent(known -> screen.say("  voters    " + known.text()));
            // without a promise, the cluster survives a loss but its last writes may not
            survival.filter(_ -> promised.filter(ClusterPromise::isNone).isEmpty())
                    .ifPresent(known -> screen.say("  survives  " + known.text()));
            screen.say("  connect   redis-cli -c -p " + first + password);
            for (int standalonePort : standalonePorts) {
                screen.say("  or        redis-cli -p " + standalonePort + password
                        + "   for applications without cluster support: redis://127.0.0.1:" + standalonePort);
            }
            showNextSteps(cluster, screen);
        } else {
            explain(Survey.spreadingFrom(cluster.addresses(), access), screen);
        }
        Map<String, Object> facts = facts(cluster, standalonePorts, formed, started, seconds);
        if (source != null) {
            facts.put("copiedKeys", copied);
        }
        promised.ifPresent(known -> facts.put("promise", known.facts()));
        named.ifPresent(known -> facts.put("voters", known.facts()));
        survival.ifPresent(known -> facts.put("survives", known.facts()));
        site.ifPresent(known -> facts.put("site", known.facts()));
        screen.print(facts);
        return formed ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    /** Sets the options that a shape stands for. A line of {@code --directive} takes precedence. */
    private void apply(LocalShape wanted) throws IOException {
        Usage.require(spec, nodes == null && replicas == null && !witness, "--shape replaces --nodes, --replicas and --witness");
        LocalCluster present = LocalCluster.members(data.path());
        boolean cache = wanted == LocalShape.CACHE;
        if (!present.nodes().isEmpty() && (present.nodes().size() != wanted.nodes() || present.isClustered() == cache)) {
            throw new IOException(shown(data.path()) + " has another setup. To run both, name another directory and a free port, such as"
                    + " --data " + wanted + " --port " + (present.lastPort() + 10));
        }
        nodes = present.nodes().isEmpty() ? wanted.nodes() : null;
        replicas = wanted.replicasEach();
        voters |= wanted == LocalShape.THREE_NODES;
        directives.addAll(0, Stream.concat(wanted.directives().stream(),
                        cache && present.nodes().isEmpty() ? LocalShape.OF_NEW_CACHE.stream() : Stream.empty())
                .filter(line -> !hasDirective(line.split(" ", 2)[0])).toList());
    }

    /** A removed node would still accept its share of the clients of the standalone port. */
    private void stopRemovedNodes(LocalCluster cluster, Deadline deadline, Screen screen) throws IOException {
        LocalCluster removed = cluster.others();
        if (removed.stop(deadline) > 0) {
            screen.warn("Stopped the nodes that were removed from the cluster: " + removed.addresses() + ". --nodes adds them again");
        }
    }

    private void showCache(LocalCluster cache, int started, double seconds, Screen screen) {
        Address node = cache.addresses().getFirst();
        screen.say(String.format(Locale.ROOT, "%s: 1 node on %s, %s (%.1f s), data in %s", screen.good("The cache is ok"), node,
                started == 0 ? "ran already" : "started", seconds, shown(data.path())));
        screen.say("  connect   redis-cli -p " + node.port() + (cache.openNodes().isEmpty() ? " --askpass" : "") + "   or redis://" + node);
        showNextSteps(cache, screen);
        screen.print(facts(cache, List.of(), true, started, seconds));
    }

    private void showNextSteps(LocalCluster cluster, Screen screen) {
        services(cluster).forEach((name, addresses) -> screen.say("  %-9s %s".formatted(name, String.join(",", addresses))));
        screen.say("  look      " + Suggestion.of("status") + data.option() + (credentials.given() ? " --askpass" : ""));
        screen.say("  stop      " + Suggestion.of("down") + data.option());
    }

    /** A further address for each node, from the port of an option on; none without the option. */
    private Map<Address, Address> furtherPorts(LocalCluster cluster, String option, @Nullable Integer first) {
        Map<Address, Address> further = new LinkedHashMap<>();
        if (first != null) {
            Usage.require(spec, first >= 1 && first <= 65535 - (cluster.lastPort() - cluster.firstPort()),
                    option + " must leave room for a port of each node in 1..65535");
            for (Address node : cluster.addresses()) {
                further.put(node, new Address(node.host(), first + node.port() - cluster.firstPort()));
            }
        }
        return further;
    }

    private static List<String> line(String directive, @Nullable Address further) {
        return further == null ? List.of() : List.of(directive + " " + further.port());
    }

    /** The addresses of the Sentinel ports and of the metrics ports, if the nodes have them. */
    private static Map<String, List<String>> services(LocalCluster cluster) {
        Map<String, List<String>> services = new LinkedHashMap<>();
        services.put("sentinels", cluster.addresses("sentinel-port").stream().map(Address::toString).toList());
        services.put("metrics", cluster.addresses("metrics-port").stream().map(Address::toString).toList());
        services.values().removeIf(List::isEmpty);
        return services;
    }

    private boolean hasDirective(String name) {
        return directives.stream().anyMatch(directive -> directive.strip().split("\\s", 2)[0].equalsIgnoreCase(name));
    }

    private void requireUsable(String directive) {
        String[] words = directive.strip().split("\\s", 2);
        Usage.require(spec, words.length == 2 && directive.lines().count() == 1,
                "--directive needs a name and a value in one line, such as 'maxmemory 1gb'");
        String name = words[0].toLowerCase(Locale.ROOT);
        Usage.require(spec, !OWN_DIRECTIVES.contains(name), "--directive cannot set " + name + ", which this command chooses");
        Usage.require(spec, !name.equals("sentinel-port"), "each node needs its own sentinel-port: use --sentinel-port");
        Usage.require(spec, !name.equals("standalone-replica-port"), "each node needs its own " + name + ": use --replica-port");
        Usage.require(spec, !name.equals("standalone-forwarding"), "the nodes share one standalone port, so they always forward");
        Usage.require(spec, !name.equals("cluster-witness"), "not all nodes can be witnesses: use --witness");
    }

    /** Takes the data of the other cluster. The new cluster must not have data of its own. */
    private void take(ClusterCopy copy, String from) throws IOException {
        if (!copy.isUnfinished() && !LocalCluster.existing(data.path()).nodes().isEmpty()) {
            throw new IOException(data.path() + " has a cluster already; use a new directory with --data");
        }
        RedisUri cluster = ClusterOptions.uri(spec, from);
        credentials.add(cluster);
        copy.take(cluster.address(), credentials.access(COPY_MS_MAX));
    }

    /** Requires that all nodes have started and answer this tool. The nodes of an earlier cluster go on in any case: clients need them. */
    private void requireEntrance(LocalCluster cluster, Access access) throws IOException {
        Optional<Lockout> lockout = Lockout.of(cluster, access);
        if (lockout.isPresent()) {
            IOException failure = new IOException(cluster.isNew(lockout.get().node())
                    ? "the new nodes refuse this tool, and are stopped again: " + lockout.get().refusal()
                            + "\nLeave out the --directive that causes this, or log in as a user with all rights (--user NAME --askpass)"
                    : lockout.get().advice(Suggestion.of("up", "--rescue") + data.option()));
            cluster.discardNewNodes(failure);
            throw failure;
        }
        if (!cluster.failures().isEmpty()) {
            throw othersRun(String.join("\n", cluster.failures()), cluster, access);
        }
    }

    /** If a node fails meanwhile, the others go on: they may serve clients already, or have the last copy of a shard. */
    private boolean form(LocalCluster cluster, Access access, Deadline deadline) throws ClusterUnhealthy {
        try {
            List<Address> withData = cluster.addresses().stream().filter(node -> !isWitness(node, cluster)).toList();
            return new Formation(cluster.addresses(), Placement.of(withData, Map.of(), replicas(cluster)), access, _ -> { }).form(deadline);
        } catch (IOException failure) {
            throw othersRun(Reason.of(failure), cluster, access);
        }
    }

    private boolean isWitness(Address node, LocalCluster cluster) {
        return witness && node.port() == cluster.lastPort();
    }

    private int replicas(LocalCluster cluster) {
        return replicas != null ? replicas : witness ? 1 : cluster.replicasByDefault();
    }

    /** Names voters and sets the promise, as far as the user has asked for it. Returns the cluster afterwards. */
    private Survey settle(LocalCluster cluster, Access access, Deadline deadline) throws IOException {
        Survey survey = Survey.spreadingFrom(cluster.addresses(), access);
        if (voters) {
            survey = new VoterSwitch(survey, access).requireNamed(deadline);
        }
        return new PromiseSwitch(survey, access, deadline, _ -> { }).choose(promise.chosen());
    }

    private static ClusterUnhealthy othersRun(String failure, LocalCluster cluster, Access access) {
        Survey survey = Survey.spreadingFrom(cluster.addresses(), access);
        return new ClusterUnhealthy(failure + (survey.answering().isEmpty() ? "" : "\nThe other nodes run. " + survey.service().text()));
    }

    /** Requires that the nodes have a password if the user has given one. */
    private void requirePassword(LocalCluster cluster) throws IOException {
        List<Address> open = credentials.given() ? cluster.openNodes() : List.of();
        if (!open.isEmpty()) {
            throw new IOException("node " + open.getFirst() + " was configured without a password: add requirepass and"
                    + " masterauth to the granary.conf of each node in " + data.path() + ", and start the nodes again");
        }
    }

    private Map<String, Object> facts(LocalCluster cluster, List<Integer> standalonePorts, boolean formed, int started, double seconds) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", formed);
        facts.put("nodes", cluster.addresses().stream().map(Address::toString).toList());
        facts.put("standalonePort", standalonePorts.isEmpty() ? 0 : standalonePorts.getFirst());
        facts.put("standalonePorts", standalonePorts);
        facts.put("started", started);
        facts.put("seconds", Math.round(seconds * 1000) / 1000.0);
        facts.put("data", data.path().toString());
        facts.putAll(services(cluster));
        return facts;
    }

    private static Path launcher() {
        return Path.of(System.getProperty("granary.dist", "target/dist"), "bin", "granary-server").toAbsolutePath();
    }

    private void explain(Survey survey, Screen screen) {
        List<String> obstacles = Formation.obstacles(survey);
        screen.say("The nodes run, but after " + timeoutSeconds + " s the cluster "
                + (obstacles.isEmpty() ? "was not ok. Now it is." : "is not ok:"));
        obstacles.forEach(obstacle -> screen.say("  " + obstacle));
    }

    private static Path shown(Path path) {
        Path here = Path.of("").toAbsolutePath();
        return path.startsWith(here) ? here.relativize(path) : path;
    }
}
