package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Users, functions and settings that are changed on any node are soon the same on all nodes, and the latest change wins:
 * docs/features/shared-state.md.
 */
final class SharedState implements Feature {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Pattern USER = Pattern.compile("user worker .*~number-(\\d+)");
    private static final String SETTING = "slowlog-max-len";
    /** The clocks of the nodes decide which of two changes is the later one, and they differ by less than this. */
    private static final int BETWEEN_CHANGES_MS = 50;
    /** Each change makes all nodes write files, so changes come in short bursts with long rests. */
    private static final int REST_MS_MAX = 3000;

    private final Progress user = new Progress("the number in the rules of a user");
    private final Progress function = new Progress("the number that a function returns");
    private final Progress setting = new Progress("the number that is a setting");
    /** The numbers of loads with an unknown result that may have run after the last confirmed load. */
    private final Set<Long> undecidedFunctions = ConcurrentHashMap.newKeySet();

    @Override
    public List<String> directives() {
        return List.of("--cluster-shared", "users functions settings");
    }

    /** Makes the first change of each kind, so that all nodes have one. */
    @Override
    public void begin(ClusterClient client) {
        List<Progress> kinds = List.of(user, function, setting);
        for (int i = 0; i < kinds.size(); i++) {
            Worker worker = changers().get(i);
            Progress progress = kinds.get(i);
            await().atMost(PATIENCE).ignoreExceptionsInstanceOf(IOException.class).until(() -> {
                worker.work(client);
                return progress.confirmed() > 0;
            });
        }
    }

    @Override
    public List<Worker> workers() {
        return changers().stream().<Worker>map(changer -> client -> {
            changer.work(client);
            Pause.ms(ThreadLocalRandom.current().nextBoolean() ? 0 : ThreadLocalRandom.current().nextInt(REST_MS_MAX));
        }).toList();
    }

    private List<Worker> changers() {
        return List.of(
                client -> change(client, user, "ACL", "SETUSER", "worker", "on", "resetkeys", "~number-"),
                this::load,
                client -> change(client, setting, "CONFIG", "SET", SETTING, ""));
    }

    /** Sends a change whose last word ends with the next number to any node. */
    private static void change(ClusterClient client, Progress progress, String... words) throws IOException {
        Pause.ms(BETWEEN_CHANGES_MS);
        words[words.length - 1] += progress.next();
        if (client.askNode(client.anyPort(), words).text().equals("OK")) {
            progress.confirm();
        }
    }

    /** A replica sends this to its primary. If their connection ends, the request may still run, even after the next one. */
    private void load(ClusterClient client) throws IOException {
        List<Long> alreadyRun = undecidedFunctions.isEmpty() ? List.of() : currentFunctions(client);
        Pause.ms(BETWEEN_CHANGES_MS);
        String code = "#!lua name=numbers\nredis.register_function{function_name='number', callback=function() return " + function.next()
                + " end, flags={'no-writes'}}";
        String reply = client.askNode(client.anyPort(), "FUNCTION", "LOAD", "REPLACE", code).text();
        if (reply.equals("numbers")) {
            function.confirm();
            alreadyRun.forEach(undecidedFunctions::remove);
        } else if (reply.contains("may have changed or not")) {
            undecidedFunctions.add(function.sent());
        }
    }

    /** The numbers that the function returns at the nodes that answer. */
    private static List<Long> currentFunctions(ClusterClient client) {
        List<Long> numbers = new ArrayList<>();
        for (int port : client.ports()) {
            try {
                if (client.askNode(port, "FCALL_RO", "number", "0") instanceof Frame.IntegerFrame(long number)) {
                    numbers.add(number);
                }
            } catch (IOException _) {
                // the node is down
            }
        }
        return numbers;
    }

    /** A replica that loads its first snapshot answers with an error instead of a number. */
    @Override
    public void check(ClusterClient client) {
        await().atMost(PATIENCE)
                .ignoreExceptionsMatching(failure -> failure instanceof IOException || failure instanceof NumberFormatException)
                .untilAsserted(() -> {
            for (int port : client.ports()) {
                user.check(numberOfUser(client.askNode(port, "ACL", "LIST")));
                long returned = Long.parseLong(client.askNode(port, "FCALL_RO", "number", "0").text());
                if (!undecidedFunctions.contains(returned)) {
                    function.check(returned);
                }
                setting.check(Long.parseLong(((Frame.Array) client.askNode(port, "CONFIG", "GET", SETTING)).items().get(1).text()));
            }
            assertThat(client.ports().stream().map(port -> stateOf(client, port)).distinct()).hasSize(1);
        });
    }

    private static long numberOfUser(Frame list) {
        return ((Frame.Array) list).items().stream().map(Frame::text).map(USER::matcher).filter(Matcher::find)
                .mapToLong(match -> Long.parseLong(match.group(1))).findFirst().orElse(0);
    }

    private static String stateOf(ClusterClient client, int port) {
        try {
            return client.askNode(port, "ACL", "LIST") + " " + client.askNode(port, "FUNCTION", "LIST") + " "
                    + client.askNode(port, "CONFIG", "GET", SETTING);
        } catch (IOException failure) {
            return port + ": " + failure;
        }
    }
}
