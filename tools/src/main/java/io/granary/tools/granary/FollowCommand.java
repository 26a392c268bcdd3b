package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.config.Latin1;
import io.granary.node.tls.TlsClient;
import io.granary.tools.backup.ClosedServer;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.RedisUri;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.Findings;
import io.granary.tools.following.FollowState;
import io.granary.tools.following.Follower;
import io.granary.tools.following.Lack;
import io.granary.tools.following.MemoryEstimate;
import io.granary.tools.following.MonitoredServer;
import io.granary.tools.following.Upstream;
import io.granary.tools.following.UpstreamCheck;
import io.granary.tools.following.UpstreamSideState;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary follow}: lets a cluster copy the keys of another server or cluster, and follow its changes. */
@Command(name = "follow",
        description = {
            "Replicates a running server or cluster, for live migration or disaster recovery.",
            "Applications keep using the old server until you cut over with `granary take-over`. The command first checks the old "
                    + "server for unsupported features, and never modifies its data. Replication continues if you interrupt the "
                    + "command."})
final class FollowCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "OLD [NEW]",
            description = "the old server, one of its Sentinels, or any node of the old cluster, as HOST:PORT; then any node of the new "
                    + "cluster, which must have no keys (default: the cluster of `granary up`)")
    private List<String> words = List.of();

    @Mixin
    private SourceLogin login = new SourceLogin();

    @Mixin
    private SentinelOptions sentinel = new SentinelOptions();

    @Option(names = "--standby",
            description = "make NEW a cross-region standby of the Granary cluster OLD. If they are already paired, refresh their "
                    + "addresses and credentials")
    private boolean standby;

    @Option(names = "--standalone-server", paramLabel = "N",
            description = "copy into the Nth standalone server, which has 16 databases; 1 is the server on the first standalone-port")
    private int standaloneServer;

    @Option(names = "--leave-out", paramLabel = "NAME", split = ",",
            description = "skip this unsupported data type or command, or give up this state of the keys, as named by the preflight check")
    private List<String> leaveOut = List.of();

    @Option(names = "--search-names", paramLabel = "NAME", split = ",",
            description = "index aliases and dictionaries to copy; needed for a Redis source, which cannot list them")
    private List<String> searchNames = List.of();

    @Option(names = "--dry-run", description = "only run the preflight check, and report what it covered")
    private boolean dryRun;

    @Mixin
    private MemoryOption limits = new MemoryOption();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), !words.isEmpty(), "missing: OLD, the server to follow");
        Usage.requireStandaloneServer(options.spec(), standaloneServer);
        RedisUri old = options.uri(words.getFirst());
        TlsClient tls = options.tlsFor(old);
        Survey survey = options.coveredCluster(words.subList(1, words.size()));
        Access access = login.access(old, tls, options.access().timeoutMs());
        if (standby) {
            return standby(old.address(), access, survey).run(dryRun);
        }
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        Optional<MonitoredServer> monitored = sentinel.ask(old.address(), access);
        Address source = monitored.map(MonitoredServer::primary).orElse(old.address());
        facts.put("source", source.toString());
        if (monitored.isPresent()) {
            tell(old.address(), monitored.get(), facts);
        }
        requireReachable(source, survey);
        Follower.Order order = check(new Follower.Order(source, tls != null, access.user(), access.password(), standaloneServer, leaveOut),
                access, survey, facts);
        if (order == null) {
            facts.put("ok", false);
            options.screen().print(facts);
            return ExitCode.FAILED;
        }
        boolean ok = dryRun || follow(order, access, survey, facts);
        facts.put("ok", ok);
        options.screen().print(facts);
        return ok ? ExitCode.OK : ExitCode.FAILED;
    }

    /** The sites of a pair have the same users, so the login at the standby is the default for the active site. */
    private NewStandby standby(Address old, Access given, Survey survey) {
        Usage.require(options.spec(), standaloneServer == 0 && leaveOut.isEmpty(),
                "a standby gets all keys, so --standby excludes --standalone-server and --leave-out");
        Usage.require(options.spec(), !sentinel.areGiven(), "--standby needs a node of the active site, and no Sentinel");
        requireReachable(old, survey);
        Access here = options.access();
        Access there = given.password() == null ? new Access(here.user(), here.password(), given.tls(), given.timeoutMs()) : given;
        Survey active = Survey.spreadingFrom(List.of(old.resolved()), there);
        Address address = words.size() > 1 ? options.uri(words.getLast()).address() : survey.primaries().getFirst().address();
        requireReachable(address, active);
        return new NewStandby(options, limits, new NewStandby.Side(old, there, active), new NewStandby.Side(address, here, survey));
    }

    /** The nodes connect to the address that the user has typed, or that a Sentinel has named. */
    private void requireReachable(Address old, Survey survey) {
        boolean here = isLoopback(old);
        Usage.require(options.spec(), !here || survey.answering().stream().allMatch(node -> isLoopback(node.address())),
                "the nodes cannot reach " + old + ", which names their own machine; use an address that is valid on all machines");
    }

    private static boolean isLoopback(Address address) {
        String host = address.resolved().host();
        return host.startsWith("127.") || host.equals("::1") || host.equals("0:0:0:0:0:0:0:1");
    }

    /** Says what Granary lacks, and what a take-over would find. Returns the order for the nodes, or null if they cannot follow. */
    private Follower.@Nullable Order check(Follower.Order given, Access access, Survey survey, Map<String, Object> facts)
            throws IOException {
        Address old = given.source();
        try (Upstream upstream = Upstream.open(old, access); TargetNodes nodes = new TargetNodes(survey, options.access());
                Follower follower = new Follower(survey, options.access())) {
            Connection target = nodes.connection(new TargetDatabase(standaloneServer - 1, 0));
            UpstreamCheck check = new UpstreamCheck(upstream, target);
            check.requireReplication();
            check.requireDatabases();
            check.advice().forEach(options.screen()::warn);
            Follower.Order order = new Follower.Order(old, given.tls(), given.user(), given.password(), standaloneServer,
                    new UpstreamSideState(upstream, nodes, standaloneServer - 1, leaveOut)
                            .require(hasLibrariesOf(old, follower), options.screen()::warn));
            List<Lack> lacks = check.lacks();
            List<String> modules = check.unknownModules();
            facts.put("lacks", lacks.stream().map(FollowCommand::facts).toList());
            facts.put("unknownModules", modules);
            tell(follower.check(order, upstream.addresses(), options.patientAccess()), facts);
            if (standaloneServer > 0) {
                ClosedServer.in(survey, standaloneServer - 1).ifPresent(options.screen()::warn);
            }
            MemoryEstimate estimate = MemoryEstimate.of(upstream, survey, standaloneServer);
            tell(estimate, facts);
            facts.put("examinedKeys", check.examinedKeys());
            if (dryRun) {
                tellChecked(upstream.addresses(), check.examinedKeys(), estimate);
            }
            return tell(old, lacks, modules) ? order : null;
        } catch (ErrorReply refused) {
            throw SourceLogin.refused(old, refused);
        }
    }

    private static boolean hasLibrariesOf(Address old, Follower follower) throws IOException {
        try {
            return follower.state().hasLibrariesOf(old);
        } catch (ErrorReply _) {
            // the start reports the refusal, which must not be blamed on the old server
            return false;
        }
    }

    private static Map<String, Object> facts(Lack lack) {
        return ImmutableMap.of("kind", lack.kind().text(), "name", lack.name(), "uses", lack.uses(), "blocks", lack.blocks());
    }

    private void tellChecked(List<Address> primaries, long examinedKeys, MemoryEstimate estimate) {
        Screen screen = options.screen();
        screen.say("Checked the old primaries " + primaries.stream().map(Address::toString).collect(Collectors.joining(", ")) + ":");
        screen.say("  that they accept replicas, and that the cluster has their databases");
        screen.say("  the version, the modules, the commands that clients have called, and the types of "
                + Table.counted(examinedKeys, "random key", "random keys"));
        screen.say("  the compaction rules and the settings of modules, and the libraries of functions");
        screen.say("  the users and cached scripts, which are not copied");
        screen.say("  whether a take-over can make them refuse writes");
        screen.say("  " + sizes(estimate));
        screen.say("Nothing was copied");
    }

    private static String sizes(MemoryEstimate estimate) {
        return "the data take " + Table.size(estimate.dataBytes()) + " at the old side, and " + (estimate.freeBytes().isEmpty()
                ? "the cluster has no maxmemory"
                : "maxmemory of the cluster leaves room for " + Table.size(estimate.freeBytes().getAsLong()));
    }

    /** Only a warning, because Granary may need less memory than the old server. {@link MemoryEstimate#require} decides. */
    private void tell(MemoryEstimate estimate, Map<String, Object> facts) {
        facts.put("dataBytes", estimate.dataBytes());
        estimate.freeBytes().ifPresent(bytes -> facts.put("freeBytes", bytes));
        if (!estimate.isEnough()) {
            options.screen().warn("the cluster may be too small: " + sizes(estimate)
                    + ". Raise maxmemory and, if necessary, the memory of the nodes"
                    + (standaloneServer == 0 ? ", or add primaries" : ""));
        }
    }

    private void tell(Address asked, MonitoredServer server, Map<String, Object> facts) {
        Screen screen = options.screen();
        facts.put("sentinelName", server.name());
        screen.say("The Sentinel " + asked + " names " + server.primary() + " as the primary of " + server.name());
        server.absentReplicas().forEach(replica -> screen.warn("the replica " + replica + " is down, so a take-over cannot make it refuse "
                + "writes. If it returns later, the Sentinels may promote it. Start it now, or keep it off"));
        if (standaloneServer == 0) {
            screen.warn("only clients of a cluster will find the keys. Applications that keep their settings for Sentinel need "
                    + "--standalone-server 1");
        }
    }

    private void tell(Findings findings, Map<String, Object> facts) {
        facts.put("gaps", findings.gaps());
        facts.put("warnings", findings.warnings());
        Screen screen = options.screen();
        findings.warnings().forEach(screen::warn);
        findings.gaps().forEach(screen::warn);
        if (!findings.gaps().isEmpty()) {
            screen.warn("So `granary take-over` will refuse, unless you stop the applications that write, and add --writers-stopped.");
        }
    }

    private boolean tell(Address old, List<Lack> lacks, List<String> modules) {
        Screen screen = options.screen();
        List<Lack> present = lacks.stream().filter(lack -> leaveOut.stream().noneMatch(lack::isNamedBy)).toList();
        List<Lack> blocking = present.stream().filter(Lack::blocks).toList();
        if (!present.isEmpty()) {
            screen.warn(old + " uses what Granary does not have:");
            for (Lack lack : present) {
                screen.warn("  " + lack.kind().text() + " " + lack.name() + ": " + (lack.kind() == Lack.Kind.TYPE
                        ? Table.counted(lack.uses(), "key", "keys") + " among some random ones"
                        : Table.counted(lack.uses(), "call", "calls"))
                        + (lack.blocks() ? "" : ", which changed nothing"));
            }
        }
        if (present.size() > blocking.size()) {
            screen.warn("Your applications get an error for these commands after the take-over.");
        }
        if (blocking.isEmpty() && !modules.isEmpty()) {
            screen.warn("Granary does not have these modules of " + old + ": " + String.join(", ", modules)
                   
                    + ". If the copy finds keys of them, it stops and names their type. Then begin again with --leave-out and this name.");
        }
        if (!blocking.isEmpty()) {
            screen.warn("granary: nothing was copied. To copy all other data: " + command(blocking));
        }
        return blocking.isEmpty();
    }

    /** The same command with all that has to be left out. */
    private String command(List<Lack> blocking) {
        List<String> names = Stream.concat(leaveOut.stream(), blocking.stream().map(Lack::name)).distinct().toList();
        List<String> command = new ArrayList<>(List.of("follow"));
        words.stream().map(word -> RedisUri.isUri(word) ? RedisUri.parse(word).toString() : word).forEach(command::add);
        command.addAll(sentinel.words());
        if (standaloneServer > 0) {
            command.addAll(List.of("--standalone-server", Integer.toString(standaloneServer)));
        }
        command.addAll(List.of("--leave-out", String.join(",", names)));
        return Suggestion.of(command.toArray(String[]::new));
    }

    /** Returns false if the nodes have evicted other keys for the copy. */
    private boolean follow(Follower.Order order, Access access, Survey survey, Map<String, Object> facts) throws IOException {
        Screen screen = options.screen();
        String node = words.size() > 1 ? words.getLast() : survey.primaries().getFirst().address().toString();
        try (Follower follower = new Follower(survey, options.access())) {
            FollowState present = follower.state();
            if (present.isActive()) {
                throw new IOException("the cluster follows " + present.source() + " already. To see how far it is: "
                        + Suggestion.of("following", node)
                        + "; to end this: " + Suggestion.of("following", node, "--stop"));
            }
            MemoryCheck memory = limits.check(survey, options);
            if (memory.applies()) {
                try (Upstream upstream = Upstream.open(order.source(), access)) {
                    MemoryEstimate.require(upstream, survey, standaloneServer, memory);
                }
            }
            copyDefinitions(order, access, survey);
            follower.start(order, options.patientAccess());
            FollowState state = new CopyProgress(follower, screen, node).await();
            screen.say(screen.good("The cluster follows " + order.source()) + ": " + Table.counted(state.keys(), "key", "keys")
                    + " copied, " + CopyProgress.lag(state));
            screen.say("To move your applications: " + Suggestion.of("take-over", node));
            facts.put("keys", state.keys());
            facts.put("state", state.document());
            return limits.tellEvictions(memory, screen);
        }
    }

    private void copyDefinitions(Follower.Order order, Access access, Survey survey) throws IOException {
        try (Upstream upstream = Upstream.open(order.source(), access);
                TargetNodes nodes = new TargetNodes(survey, options.patientAccess())) {
            UpstreamSideState state = new UpstreamSideState(upstream, nodes, standaloneServer - 1, order.leaveOut());
            List<String> indexes = state.copyIndexes(searchNames.stream().map(Latin1::ofUtf8).toList(), options.screen()::warn);
            if (!indexes.isEmpty()) {
                options.screen().say("search indexes copied: " + String.join(" ", indexes));
            }
            List<String> libraries = state.copyLibraries(options.screen()::warn);
            if (!libraries.isEmpty()) {
                options.screen().say("libraries of functions copied: " + String.join(" ", libraries));
            }
        }
    }
}
