package io.granary.tools.granary;

import io.granary.node.tls.TlsClient;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import io.granary.tools.client.RedisUri;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.LocalCluster;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of every verb that looks at a cluster: how to reach it, how long to wait, what to print. */
final class ClusterOptions {

    /** Describes the parameter that {@link #seeds} reads. */
    static final String ANY_NODE = "any node of the cluster, also as HOST PORT (default: the cluster of `granary up`)";

    /** The same for verbs that also accept a server without a cluster. */
    static final String ANY_SERVER =
            "any node of the cluster, or a non-cluster server, also as HOST PORT (default: the cluster of `granary up`)";

    /** The tool treats a node as down if it does not answer an ordinary query within this time. */
    private static final int ANSWER_MS_MAX = 5000;

    @Mixin
    private NodeOptions nodeOptions = new NodeOptions();

    @Mixin
    private Credentials credentials = new Credentials();

    @Option(names = "--timeout", defaultValue = "60", paramLabel = "SECONDS",
            description = "how long to wait for the cluster (default: ${DEFAULT-VALUE}); a single reply times out after at most 5")
    private double timeoutSeconds;

    @Mixin
    private OutputOptions output = new OutputOptions();

    @Mixin
    private Consent consent = new Consent();

    @Mixin
    private DataFolder data = new DataFolder();

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init")
    private CommandSpec spec;

    /** Whether the user has named no node, and means the cluster of {@code granary up}. */
    private boolean local;

    /** The connection settings for ordinary queries. */
    Access access() {
        return patientAccess().waiting(Math.min(ANSWER_MS_MAX, timeoutMs()));
    }

    /** The connection settings for commands that may take long. */
    Access patientAccess() {
        Access access = credentials.access(timeoutMs());
        Caller caller = access.caller();
        return local ? access.calledBy(new Caller(caller.program(), true, data.option() + caller.options())) : access;
    }

    /**
     * As {@link Suggestion#of}, with the options of this call for the connection. An empty word stands for the cluster of
     * {@code granary up}.
     */
    String suggestion(String... words) {
        return Suggestion.of(Stream.of(words).filter(word -> !word.isEmpty()).toArray(String[]::new)) + patientAccess().caller().options();
    }

    /** The TLS settings for a connection to a server outside of the cluster; null for an unencrypted connection. */
    @Nullable TlsClient tlsFor(RedisUri server) {
        return credentials.tlsFor(server);
    }

    private int timeoutMs() {
        Usage.require(spec, timeoutSeconds > 0 && timeoutSeconds <= 1_000_000, "--timeout must be in 0.001..1000000");
        return Math.max(1, (int) (timeoutSeconds * 1000));
    }

    /** The timeout, as a text for people. */
    String timeout() {
        return timeoutMs() / 1000.0 + " s";
    }

    /** The deadline that {@code --timeout} sets, counted from now. */
    Deadline deadline() {
        return Deadline.inMs(timeoutMs());
    }

    Screen screen() {
        return output.screen(spec);
    }

    Consent consent() {
        return consent;
    }

    CommandSpec spec() {
        return spec;
    }

    /** Whether the cluster is named by the options of redis-cli. */
    boolean nodeGiven() {
        return nodeOptions.given();
    }

    /**
     * The addresses to query first: {@code HOST:PORT}, {@code HOST PORT}, or the node that options name. Without any of these,
     * the nodes of the local cluster, of which there must be at least one.
     */
    Seeds seeds(List<String> words) throws IOException {
        Usage.require(spec, words.isEmpty() || !nodeGiven(),
                "the cluster is named twice: by options, and as " + String.join(" ", words));
        if (nodeGiven() || !words.isEmpty()) {
            String text = nodeGiven() ? nodeOptions.text() : String.join(":", words);
            return new Seeds(List.of(address(text).resolved()), false);
        }
        List<Address> nodes = LocalCluster.members(data.path()).addresses();
        if (nodes.isEmpty()) {
            throw new IOException("no cluster in " + data.path() + "; name a node as HOST:PORT, or use granary up");
        }
        local = true;
        return new Seeds(nodes, true);
    }

    /** Parses the address of a member, or of a new node, that the user has typed. */
    Address address(String text) {
        RedisUri node = uri(text);
        credentials.add(node);
        return node.address();
    }

    RedisUri uri(String text) {
        RedisUri server = uri(spec, text);
        credentials.expect(server);
        return server;
    }

    /** Parses a {@code HOST:PORT} or a {@code redis://} URI that the user has typed. */
    static RedisUri uri(CommandSpec spec, String text) {
        try {
            return RedisUri.isUri(text) ? RedisUri.parse(text) : new RedisUri(Address.parse(text), null, null, false);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    /** Queries the cluster that the arguments of {@link #seeds} name. At least one node must answer. */
    Survey survey(List<String> words) throws IOException {
        Seeds seeds = seeds(words);
        Survey survey = seeds.survey(access());
        seeds.requireAnswer(survey);
        return survey;
    }

    /** As {@link #survey}, also for a non-cluster server. A cluster must have formed. */
    Survey withServers(List<String> words) throws IOException {
        Seeds seeds = seeds(words);
        Survey survey = seeds.withServers(access());
        seeds.requireCluster(survey);
        return survey;
    }

    /** As {@link #survey}, for commands that need a cluster: a node without a cluster is not enough. */
    Survey cluster(List<String> words) throws IOException {
        Seeds seeds = seeds(words);
        Survey survey = seeds.survey(access());
        seeds.requireCluster(survey);
        return survey;
    }

    /** The members of the {@link #cluster}, for commands that fill it with keys. Each slot must have an owner. */
    Survey coveredCluster(List<String> words) throws IOException {
        Survey survey = cluster(words).members();
        if (survey.coveredSlots() < Slot.COUNT) {
            throw new ClusterUnhealthy("only " + survey.coveredSlots() + " slots of the cluster have an owner; see granary check");
        }
        return survey;
    }

    /** The node that the user has named by its ID, a unique prefix of the ID, or its address. */
    NodeReport node(Survey survey, String name) throws IOException {
        Optional<NodeReport> found = Words.isAddress(name) ? nodeAt(survey, address(name)) : survey.find(name);
        return found.orElseThrow(() -> new IOException("no node " + name + " in this cluster; " + hint(survey, name)));
    }

    /** An address that no node announces, such as {@code localhost}, names the node that always answers there. */
    private Optional<NodeReport> nodeAt(Survey survey, Address address) throws IOException {
        Optional<NodeReport> found = survey.find(address);
        if (found.filter(node -> !node.reachable() || node.address().equals(node.self().address())).isPresent()) {
            return found;
        }
        String id = Survey.ofNamed(List.of(address), access()).reports().getFirst().id();
        return survey.find(id).or(() -> found);
    }

    /** Parses addresses that each name one node. Connections to them expect the nodes that answer now. */
    List<Address> nodes(List<String> texts) throws IOException {
        return Survey.ofNamed(texts.stream().map(this::address).toList(), access()).reports().stream().map(NodeReport::address).toList();
    }

    private static String hint(Survey survey, String name) {
        return survey.reports().stream().map(NodeReport::address).filter(address -> Integer.toString(address.port()).equals(name))
                .findFirst().map(address -> "name a node by its ID or as HOST:PORT, such as " + address)
                .orElse("granary info shows the nodes and their ids");
    }
}
