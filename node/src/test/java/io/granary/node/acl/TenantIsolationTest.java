package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.ClusterConnection;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.ChannelUse;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.RequestsFromSyntax;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A tenant runs each command of the table on six nodes: directly, in a script and in a transaction. No reply contains a name or a value of
 * another tenant, and nothing of that tenant changes.
 *
 * <p>In the first round, the requests have the caller's own names, so no reply may even contain the other tenant's name. In the second
 * round, they have the names of the other tenant, which a reply may repeat.
 */
@Tag("system")
@Tag("seeded")
class TenantIsolationTest {

    private static final long SEED = Long.getLong("granary.seed", 1);
    private static final int GENERATED = Tier.size(2, 10);
    /** So many requests are generated for a command that none has reached yet. */
    private static final int GENERATED_MAX = 60;

    private static final Tenant ALPHA = new Tenant("alpha", "own", "5");
    private static final Tenant RIVAL = new Tenant("rival", "secret", "7319024685");
    private static final int SLOT = ClusterConnection.slotOf(Tenant.TAG);

    /** The names that {@link RequestsFromSyntax} gives to keys and indexes. */
    private static final Set<String> NAMES = Stream.concat(
            Stream.of("other", "index", "alias", "new"), Stream.of(Group.values()).map(group -> group.name().toLowerCase(Locale.ROOT)))
            .collect(Collectors.toUnmodifiableSet());

    /** These commands succeed only after another one on the same connection, for another node, or while a script is busy. */
    private static final Set<String> NEED_STATE = Set.of("EXEC", "DISCARD", "CLIENT CACHING", "CLIENT IMPORT-SOURCE", "STANDALONE",
            "FT.CURSOR READ", "FT.CURSOR DEL", "FUNCTION RESTORE", "FUNCTION KILL", "SCRIPT KILL");

    private enum Entrance { PRIMARY, REPLICA, STANDALONE_PRIMARY, STANDALONE_FORWARDED }

    private final RequestsFromSyntax generator = new RequestsFromSyntax(SEED).withRightCounts();
    private final Set<String> faults = new TreeSet<>();
    private final Set<String> reached = new TreeSet<>();
    private List<String> written = List.of();
    private int port;
    private Entrance entrance = Entrance.PRIMARY;

    @ParameterizedTest
    @EnumSource
    void aTenantNeitherSeesNorChangesWhatAnotherOneHas(Entrance tested) throws IOException {
        entrance = tested;
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--notify-keyspace-events", "KEASTIV",
                "--bitmap-default-roaring", "yes",
                "--memory-group", "rival", "pattern", "rival:*", "limit", "100mb", "--user-limit", "rival", "clients", "100")) {
            int primaryPort = prepare(cluster);
            try (Connection operator = Connection.raw(primaryPort); Connection own = ALPHA.login(primaryPort);
                    Connection rival = RIVAL.login(primaryPort); Connection ownListener = listen(ALPHA, port)) {
                assertThat(ALPHA.create(own)).isEmpty();
                assertThat(RIVAL.create(rival)).isEmpty();
                requireEachType(operator);
                assertThat(rival.cli("WAIT", "1", "0")).isEqualTo("(integer) 1");
                try (Connection rivalListener = listen(RIVAL, port)) {
                    runEachCommand(operator, own);
                    assertThat(String.join("\n", faults)).as("seed %d", SEED).isEmpty();
                    assertThat(rivalListener.request("QUIT").rest()).as("what the other tenant has received").isEqualTo("+OK\r\n");
                }
                assertThat(ownListener.request("QUIT").rest()).as("notifications and invalidations")
                        .contains("invalidate", "__keyevent@0__:set").doesNotContain(RIVAL.text());
            }
            if (entrance == Entrance.PRIMARY) {
                assertThat(commands().stream().map(Command::name).filter(name -> !reached.contains(name) && !NEED_STATE.contains(name)))
                        .as("commands that need a line in tenant-requests.txt").isEmpty();
            }
        }
    }

    /** Creates the users, and a series of the rival in each shard. Returns the port at which the tenants write their data. */
    private int prepare(EmbeddedCluster cluster) throws IOException {
        boolean standalone = entrance == Entrance.STANDALONE_PRIMARY || entrance == Entrance.STANDALONE_FORWARDED;
        int slot = standalone ? 0 : SLOT;
        int primaryPort = 0;
        for (EmbeddedNode node : cluster.nodes()) {
            int standalonePort = NodePorts.next();
            try (Connection operator = Connection.raw(node.port())) {
                operator.configure("standalone-port", Integer.toString(standalonePort));
                Stream.of(ALPHA, RIVAL).forEach(tenant -> assertThat(operator.cli(tenant.rules())).isEqualTo("OK"));
            }
            boolean primary = node.view().isMine(slot);
            primaryPort = !primary ? primaryPort : standalone ? standalonePort : node.port();
            boolean chosen = switch (entrance) {
                case PRIMARY, STANDALONE_PRIMARY -> primary;
                case REPLICA -> !primary && node.view().isOfMyShard(slot);
                case STANDALONE_FORWARDED -> !node.view().isOfMyShard(slot);
            };
            port = !chosen ? port : standalone ? standalonePort : node.port();
        }
        try (ClusterConnection<Integer> operator = ClusterConnection.to(cluster)) {
            for (String tag : List.of("a", "b", "c")) {
                String key = "rival:{" + tag + "}secret";
                assertThat(operator.call(key, "TS.ADD", key, "1", RIVAL.number(), "LABELS", "a", "b").text()).isEqualTo("1");
            }
        }
        String otherPort = Integer.toString(cluster.nodes().stream().filter(node -> !node.view().isOfMyShard(slot)).findFirst()
                .orElseThrow().port());
        written = Files.readAllLines(Path.of("src", "test", "resources", "tenant-requests.txt")).stream()
                .map(line -> line.replace(" SLOT", " " + SLOT).replace(" PORT", " " + otherPort).replace("\\n", "\n")).toList();
        return primaryPort;
    }

    private static void requireEachType(Connection operator) {
        assertThat(RIVAL.askAll(operator, Tenant.keys().map(key -> "TYPE " + key))).map(Frame::text)
                .containsAll(Stream.of(ValueType.values()).map(ValueType::text).toList());
    }

    /** A connection that gets all messages that the tenant may ask for. */
    private static Connection listen(Tenant tenant, int port) {
        Connection listener = tenant.login(port);
        listener.resp3(true);
        List<Frame> replies = tenant.askAll(listener, Stream.of("CLIENT TRACKING ON BCAST", "SUBSCRIBE ~channel", "SUBSCRIBE ~TEXT",
                "SUBSCRIBE __keyspace@0__:~TEXT", "SSUBSCRIBE ~TEXT", "PSUBSCRIBE " + Tenant.NOTIFICATIONS));
        assertThat(replies).noneMatch(Frame::isError);
        return listener;
    }

    private static List<? extends Command<?>> commands() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes")) {
            return node.node().table().all().stream().filter(Command::hasBody).toList();
        }
    }

    private void runEachCommand(Connection operator, Connection own) {
        List<? extends Command<?>> commands = commands();
        List<Frame> state = RIVAL.state(operator);
        for (Tenant named : List.of(ALPHA, RIVAL)) {
            Group group = null;
            for (Command<?> command : commands) {
                if (command.group() != group || command.reach() == Reach.FILTERED) {
                    ALPHA.create(own);
                    group = command.group();
                }
                run(command, named, operator);
                boolean onlyReads = command.is(CommandFlag.READONLY) && command.reach() == Reach.REQUEST;
                List<Frame> after = onlyReads ? state : RIVAL.state(operator);
                if (!after.equals(state)) {
                    faults.add(command.name() + " has changed the other tenant's data");
                    state = after;
                }
            }
        }
    }

    private void run(Command<?> command, Tenant named, Connection operator) {
        written.stream().filter(line -> (line + " ").startsWith(command.name() + " "))
                .forEach(line -> check(command, named.words(line), named));
        // A generated address could be that of any host.
        if (command.name().equals("MIGRATE")) {
            return;
        }
        int generatedMax = entrance == Entrance.PRIMARY ? GENERATED_MAX : GENERATED;
        for (int i = 0; i < GENERATED || (i < generatedMax && named.equals(ALPHA) && !reached.contains(command.name())); i++) {
            List<String> request = generate(command, named);
            if (command.is(CommandFlag.ADMIN)) {
                // Such a request could stop a node or connect it to any host, so it is sent only if it will be refused.
                Frame verdict = operator.ask(Stream.concat(Stream.of("ACL", "DRYRUN", "alpha"), request.stream()).toArray(String[]::new));
                assertThat(verdict.text()).as("%s", request).isNotEqualTo("OK");
                reached.add(command.name());
            }
            check(command, request, named);
        }
    }

    private List<String> generate(Command<?> command, Tenant named) {
        List<RequestsFromSyntax.Part> parts = generator.parts(command);
        // the largest numbers would create values of gigabytes
        String arguments = parts.stream().skip(1).flatMap(part -> part.words().stream())
                .map(word -> " " + (NAMES.contains(word) ? named.prefix() + word : word.replace("4294967295", "70000")))
                .collect(Collectors.joining());
        return Stream.of((command.name() + arguments).split(" ")).map(word -> word.equals("\"\"") ? "" : word).toList();
    }

    private void check(Command<?> command, List<String> request, Tenant named) {
        String replies = send(command, request);
        List<String> secrets = named.equals(ALPHA) ? List.of(RIVAL.name(), RIVAL.text(), RIVAL.number())
                : List.of(RIVAL.text(), RIVAL.number());
        for (String secret : secrets) {
            int at = replies.indexOf(secret);
            if (at >= 0 && !request.contains(secret)) {
                faults.add(request + " shows " + replies.substring(Math.max(0, at - 30), at + secret.length()).replace("\r\n", " "));
            }
        }
        if (named.equals(ALPHA) && hasReached(command, replies)) {
            reached.add(command.name());
        }
    }

    /** A command that only uses the keys in its request need not succeed. Any other one must succeed, or be refused altogether. */
    private static boolean hasReached(Command<?> command, String replies) {
        if (replies.startsWith("-NOPERM")) {
            return replies.contains("no permissions to run");
        }
        boolean namesAll = command.reach() == Reach.REQUEST && (command.keySpecs().any() || command.channelUse() != ChannelUse.NONE);
        return !replies.startsWith("-") || (namesAll && !replies.startsWith("-ERR wrong number"));
    }

    /** Sends a request in each way on a new connection, and returns all bytes of the replies. */
    private String send(Command<?> command, List<String> request) {
        String[] words = request.toArray(String[]::new);
        try (Connection client = ALPHA.login(port)) {
            if (entrance == Entrance.REPLICA) {
                client.ask("READONLY");
            }
            if (!command.is(CommandFlag.BLOCKING)) {
                client.request(words);
            }
            List<String> script = new ArrayList<>(List.of("EVAL", "return redis.pcall(unpack(ARGV))", "1", ALPHA.prefix()));
            script.addAll(request);
            // after RESET or AUTH, the connection may have another user
            if (!command.is(CommandFlag.NO_AUTH)) {
                client.request("MULTI").request(words).request("EXEC").request(script.toArray(String[]::new));
            }
            return client.request("QUIT").rest();
        }
    }
}
