package io.granary.tools.following;

import io.granary.resp.Frame;
import io.granary.resp.Frame.Bulk;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.following.Lack.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Examines an upstream before the copy. It reads the counters of the server and the types of some random keys, which takes the server
 * milliseconds. So it misses types of rare keys. The copy itself names these.
 */
public final class UpstreamCheck {

    private static final String STATISTICS = "cmdstat_";
    /** How many random keys of each database are examined. */
    private static final int SAMPLE = 500;
    private static final Set<String> TYPES = Arrays.stream(ValueType.values()).map(ValueType::text).collect(Collectors.toUnmodifiableSet());
    private static final Set<String> NO_TYPES = Set.of("none", "");

    private final Upstream upstream;
    private final Connection target;
    private long examinedKeys;

    /** @param target a connection to the databases that will get the keys */
    public UpstreamCheck(Upstream upstream, Connection target) {
        this.upstream = upstream;
        this.target = target;
    }

    /** Fails if the upstream does not accept replicas, as many clouds do not. */
    public void requireReplication() throws IOException {
        for (UpstreamPrimary primary : upstream.primaries()) {
            String refusal = refusalOfReplicas(primary);
            if (!refusal.isEmpty()) {
                throw new IOException(primary.address() + " accepts no replicas, as many clouds (" + refusal + "). "
                        + (upstream.isCluster() ? "Export its RDB files, and use granary restore" : "Use granary import --copy"));
            }
        }
    }

    /** Without arguments, PSYNC does nothing. A server that knows the command says that they are missing. */
    private static String refusalOfReplicas(UpstreamPrimary primary) throws IOException {
        try {
            primary.connection().call("PSYNC");
        } catch (ErrorReply reply) {
            if (!reply.says(ErrorText.WRONG_ARITY)) {
                return reply.getMessage().replaceFirst(", with args .*", "");
            }
        }
        try {
            String user = primary.connection().text("ACL", "WHOAMI");
            String rights = primary.connection().text("ACL", "DRYRUN", user, "PSYNC", "?", "-1");
            return rights.equals("OK") ? "" : rights;
        } catch (ErrorReply _) {
            return "";   // a server before Redis 7, or a user who may not ask
        }
    }

    /** Fails if the upstream has keys in a database that the target does not have. */
    public void requireDatabases() throws IOException {
        for (UpstreamPrimary primary : upstream.primaries()) {
            for (int database : Databases.withKeys(primary.info())) {
                try {
                    target.call("SELECT", database);
                } catch (ErrorReply refused) {
                    throw new IOException(primary.address() + " has keys in database " + database
                            + ", which the target cannot select (" + refused.getMessage() + "). "
                            + "Set cluster-databases on its nodes, or add --standalone-server 1, which copies all databases into a "
                            + "server with 16 databases inside the cluster", refused);
                }
            }
        }
        target.call("SELECT", 0);
    }

    /** The modules of the upstream that Granary does not have. An application needs a module only if it uses its commands or types. */
    public List<String> unknownModules() throws IOException {
        List<String> known = modules(target);
        List<String> unknown = new ArrayList<>();
        for (UpstreamPrimary primary : upstream.primaries()) {
            for (String name : modules(primary.connection())) {
                if (!known.contains(name) && !unknown.contains(name) && hasCommands(name, primary.connection())) {
                    unknown.add(name);
                }
            }
        }
        return unknown;
    }

    /** The scripts of Valkey are a module without commands. Such a module has no keys either. */
    private static boolean hasCommands(String module, Connection server) throws IOException {
        try {
            return !server.call("COMMAND", "LIST", "FILTERBY", "MODULE", module).items().isEmpty();
        } catch (ErrorReply _) {
            return true;   // a server before Redis 7, or a user who may not ask
        }
    }

    private static List<String> modules(Connection server) throws IOException {
        try {
            List<String> names = new ArrayList<>();
            for (Frame module : server.call("MODULE", "LIST").items()) {
                names.add(module.items().get(1).text().toLowerCase(Locale.ROOT));
            }
            return Collections.unmodifiableList(names);
        } catch (ErrorReply _) {
            return List.of();   // a server before Redis 4, or a user who may not ask
        }
    }

    /**
     * What the operator can do if primaries have a later version than Granary knows, send scripts to their replicas instead of their
     * changes, or have {@link UncopiedState}.
     */
    public List<String> advice() throws IOException {
        List<String> advice = new ArrayList<>();
        for (UpstreamPrimary primary : upstream.primaries()) {
            advice.add(UpstreamVersion.advice(primary));
            advice.add(UpstreamScripts.advice(primary, countCalls(primary)));
            advice.add(aboutJsonPaths(primary));
            advice.addAll(UncopiedState.warnings(primary.connection(), target));
        }
        return advice.stream().filter(text -> !text.isEmpty()).distinct().toList();
    }

    private static String aboutJsonPaths(UpstreamPrimary primary) throws IOException {
        try {
            boolean on = primary.connection().call("CONFIG", "GET", "json-auto-create-deep-paths").items().stream()
                    .anyMatch(word -> word.text().equals("yes"));
            return on ? primary.address() + " has json-auto-create-deep-paths yes. Granary does not apply JSON writes that need it" : "";
        } catch (ErrorReply _) {
            return "";   // a user who may not ask
        }
    }

    /** What the upstream uses and Granary does not have: types first, each kind in the order of its names. */
    public List<Lack> lacks() throws IOException {
        SortedMap<String, Long> types = new TreeMap<>();
        SortedMap<String, Long> calls = new TreeMap<>();
        for (UpstreamPrimary primary : upstream.primaries()) {
            countTypes(primary).forEach((name, count) -> types.merge(name, count, Long::sum));
            countCalls(primary).forEach((name, count) -> calls.merge(name, count, Long::sum));
        }
        List<Lack> lacks = new ArrayList<>();
        types.forEach((name, count) -> lacks.add(new Lack(Kind.TYPE, name, count, true)));
        lacks.addAll(lackingCommands(calls));
        return lacks;
    }

    /** Of how many keys {@link #lacks} has seen the type. */
    public long examinedKeys() {
        return examinedKeys;
    }

    /** How many of some random keys have each type that Granary lacks. */
    private Map<String, Long> countTypes(UpstreamPrimary primary) throws IOException {
        Map<String, Long> types = new TreeMap<>();
        for (int database : Databases.withKeys(primary.info())) {
            try {
                countTypes(database, primary.connection()).forEach((name, count) -> types.merge(name, count, Long::sum));
            } catch (ErrorReply _) {
                // the user may not look at keys
            }
        }
        return types;
    }

    private Map<String, Long> countTypes(int database, Connection connection) throws IOException {
        Map<String, Long> types = new TreeMap<>();
        List<Frame> keys = Databases.callAllIn(database, connection::callAll, Collections.nCopies(SAMPLE, new Object[] {"RANDOMKEY"}));
        List<Object[]> questions = keys.stream().filter(Bulk.class::isInstance).distinct()
                .map(key -> new Object[] {"TYPE", ((Bulk) key).bytes()}).toList();
        for (Frame answer : Databases.callAllIn(database, connection::callAll, questions)) {
            if (!(answer instanceof ErrorFrame) && !NO_TYPES.contains(answer.text())) {
                examinedKeys++;
                if (!TYPES.contains(answer.text())) {
                    types.merge(answer.text(), 1L, Long::sum);
                }
            }
        }
        return types;
    }

    private static Map<String, Long> countCalls(UpstreamPrimary primary) throws IOException {
        Map<String, Long> calls = new TreeMap<>();
        InfoText.parse(primary.connection().text("INFO", "commandstats")).fields().forEach((field, text) -> {
            if (field.startsWith(STATISTICS)) {
                calls.put(field.substring(STATISTICS.length()).toLowerCase(Locale.ROOT),
                        Long.parseLong(text.replaceAll("^calls=(\\d+).*$", "$1")));
            }
        });
        return calls;
    }

    private List<Lack> lackingCommands(SortedMap<String, Long> calls) throws IOException {
        List<String> lacking = new ArrayList<>();
        List<String> used = calls.entrySet().stream().filter(each -> each.getValue() > 0).map(Map.Entry::getKey).toList();
        List<Frame> known = facts(target, used);
        for (int i = 0; i < used.size(); i++) {
            if (isUnknown(known.get(i))) {
                lacking.add(used.get(i));
            }
        }
        SortedMap<String, Lack> lacks = new TreeMap<>();
        List<Frame> facts = facts(upstream.primaries().getFirst().connection(), lacking);
        for (int i = 0; i < lacking.size(); i++) {
            String flags = isUnknown(facts.get(i)) ? "write" : facts.get(i).items().get(2).items().stream().map(Frame::text)
                    .collect(Collectors.joining(" "));
            if (!flags.contains("admin")) {
                String name = family(lacking.get(i));
                lacks.merge(name, new Lack(Kind.COMMAND, name, calls.getOrDefault(lacking.get(i), 0L), flags.contains("write")),
                        (one, other) -> new Lack(Kind.COMMAND, name, one.uses() + other.uses(), one.blocks() || other.blocks()));
            }
        }
        return List.copyOf(lacks.values());
    }

    /** {@code ts.*} for {@code ts.add}, if Granary has no command of this module. */
    private String family(String command) throws IOException {
        int point = command.indexOf('.');
        if (point < 0) {
            return command;
        }
        String all = command.substring(0, point + 1) + "*";
        return target.call("COMMAND", "LIST", "FILTERBY", "PATTERN", all).items().isEmpty() ? all : command;
    }

    private static List<Frame> facts(Connection server, List<String> commands) throws IOException {
        if (commands.isEmpty()) {
            return List.of();
        }
        List<Object> request = new ArrayList<>(List.of("COMMAND", "INFO"));
        request.addAll(commands);
        try {
            return server.call(request.toArray()).items();
        } catch (ErrorReply _) {
            // the user may not ask, so nothing is known of the commands
            return Collections.nCopies(commands.size(), new Frame.Null('*'));
        }
    }

    private static boolean isUnknown(Frame facts) {
        return !(facts instanceof Frame.Array(List<Frame> items)) || items.size() < 3;
    }
}
