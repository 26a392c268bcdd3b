package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.command.Reach;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** ACL DRYRUN gives the same results on a node and on redis-server, for users with random rules and all commands with random arguments. */
@Tag("system")
@Tag("seeded")
class DryRunDifferentialTest {

    private static final int SEEDS = Integer.getInteger("granary.seeds", 25);
    private static final long FIRST_SEED = Long.getLong("granary.seed", 1);

    private static final List<String> ARGUMENTS = List.of(
            "a1", "b1", "r1", "w1", "x", "0", "1", "2", "3", "GET", "SET", "STORE", "BY", "LIMIT", "KEYS", "COUNT", "AUTH",
            "AUTH2", "", "INCRBY", "STOREDIST", "WEIGHTS", "a*", "news", "-1");
    private static final List<List<String>> KEYS = List.of(
            List.of("allkeys"), List.of(), List.of("~a*"), List.of("~a*", "%R~r*", "%W~w*"), List.of("%R~*"),
            List.of("~a?", "~[b-c]1"), List.of("%W~*", "%R~a*"));
    private static final List<List<String>> CHANNELS = List.of(
            List.of("allchannels"), List.of("resetchannels"), List.of("resetchannels", "&a*", "&news"));
    private static final List<String> FIRST_ARGUMENTS = List.of("+select|0", "+get|a1", "+ping|x");

    /** Granary follows later versions than 7.0, which find the key of a PFMERGE with only a target, and count WAIT as blocking. */
    private static final List<String> DIFFERENT = List.of("pfmerge", "wait");

    private static <T> T any(List<T> list, Random random) {
        return list.get(random.nextInt(list.size()));
    }

    private static List<String> rules(List<String> commands, List<String> categories, Random random) {
        List<String> rules = new ArrayList<>(List.of(random.nextInt(3) == 0 ? "-@all" : "+@all"));
        for (int i = random.nextInt(6); i > 0; i--) {
            String sign = random.nextBoolean() ? "+" : "-";
            switch (random.nextInt(6)) {
                case 0, 1 -> rules.add(sign + '@' + any(categories, random));
                case 2 -> rules.add(any(FIRST_ARGUMENTS, random));
                default -> rules.add(sign + any(commands, random));
            }
        }
        rules.addAll(any(KEYS, random));
        rules.addAll(any(CHANNELS, random));
        return rules;
    }

    private static List<String> request(String command, int arity, Random random) {
        List<String> request = new ArrayList<>(List.of(command.split("\\|")));
        int size = Math.abs(arity) + (arity < 0 ? random.nextInt(5) : 0);
        while (request.size() < size) {
            request.add(any(ARGUMENTS, random));
        }
        if (command.equals("migrate") && request.getLast().equals("KEYS")) {
            // With an empty list, MIGRATE touches no key. Redis checks the rights for the key argument nevertheless.
            request.add("a1");
        }
        return request;
    }

    private static String ask(Connection server, List<String> first, List<String> rest) {
        Frame reply = server.ask(Stream.concat(first.stream(), rest.stream()).toArray(String[]::new));
        // versions before 7.2 do not name the user in this message
        return reply.text().replace("This user has", "User u has");
    }

    private static List<String> names(Connection server, String... request) {
        return items(server.ask(request)).stream().map(Frame::text).toList();
    }

    private static List<Frame> items(Frame array) {
        return ((Frame.Array) array).items();
    }

    private static int arity(Connection server, String command) {
        Frame info = items(server.ask("COMMAND", "INFO", command)).getFirst();
        return Integer.parseInt(items(info).get(1).text());
    }

    @Test
    void theSameIsAllowed() {
        try (LiveServer one = Kind.REDIS.start(); Connection redis = one.connect();
                TestNode other = TestNode.start(); Connection granary = other.connect()) {
            TreeSet<String> common = new TreeSet<>(names(redis, "COMMAND", "LIST"));
            common.retainAll(names(granary, "COMMAND", "LIST"));
            DIFFERENT.forEach(common::remove);
            List<String> commands = List.copyOf(common);
            assertThat(commands).hasSizeGreaterThan(200);
            List<Integer> arities = commands.stream().map(name -> arity(redis, name)).toList();
            List<String> categories = names(redis, "ACL", "CAT");
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                Random random = new Random(seed);
                List<String> rules = new ArrayList<>(List.of("reset"));
                rules.addAll(rules(commands, categories, random));
                for (int i = random.nextInt(3); i > 0; i--) {
                    rules.add('(' + String.join(" ", rules(commands, categories, random)) + ')');
                }
                List<String> setUser = List.of("ACL", "SETUSER", "u");
                assertThat(ask(granary, setUser, rules)).isEqualTo(ask(redis, setUser, rules)).isEqualTo("OK");
                boolean ownsAllKeys = rules.contains("allkeys") && rules.stream().noneMatch(rule -> rule.startsWith("("));
                for (int i = 0; i < commands.size(); i++) {
                    // Unlike Redis, Granary does not let a category grant the other commands to a user with key patterns.
                    Reach reach = other.node().table().find(commands.get(i)).reach();
                    if (!ownsAllKeys && reach != Reach.REQUEST && reach != Reach.FILTERED) {
                        continue;
                    }
                    List<String> request = request(commands.get(i), arities.get(i), random);
                    List<String> dryRun = List.of("ACL", "DRYRUN", "u");
                    assertThat(ask(granary, dryRun, request)).as("seed %d: %s with %s", seed, request, rules)
                            .isEqualTo(ask(redis, dryRun, request));
                }
            }
        }
    }
}
