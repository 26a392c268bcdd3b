package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.history.Action;
import io.granary.node.endurance.history.Anomaly;
import io.granary.node.endurance.history.Linearizability;
import io.granary.node.endurance.history.Operation;
import io.granary.node.endurance.history.Operation.Outcome;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;

/**
 * With strong consistency, the replies to all reads and writes are linearizable, also if a write has changed nothing. Each client has its
 * own view of the cluster.
 */
final class Histories implements Feature {

    /** Their slots belong to three different shards at first. */
    private static final List<String> TAGS = List.of("{b}", "{c}", "{a}");
    private static final int CLIENTS_PER_HABIT = 3;
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(150);
    /** Longer than each fault, so the client gets the replies that a node has withheld. */
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);
    /** One of so many reads of a list asks for all elements. */
    private static final int READS_PER_RANGE = 10;

    private final Collection<Operation> history = new ConcurrentLinkedQueue<>();
    private final List<Client> clients = new ArrayList<>();

    /** How a client behaves if its node does not answer, or refuses a request. */
    private enum Habit {
        /** Gives up soon, and asks any node. So it finds a new primary early. */
        ROAMS,
        /** Gives up soon, but stays with the node until that redirects it. So it still asks a primary that was replaced. */
        STAYS,
        /** Waits for the reply. */
        WAITS
    }

    Histories() {
        for (Habit habit : Habit.values()) {
            for (int i = 0; i < CLIENTS_PER_HABIT; i++) {
                clients.add(new Client(habit, habit + "-" + i));
            }
        }
    }

    @Override
    public void begin(ClusterClient client) {
        TAGS.forEach(client::useSlotOf);
    }

    @Override
    public List<Worker> workers() {
        return List.copyOf(clients);
    }

    @Override
    public boolean needsMoreWork() {
        return history.stream().noneMatch(each -> each.outcome() == Outcome.DONE && each.action() instanceof Action.Swap);
    }

    @Override
    public void check(ClusterClient cluster) {
        try (Client last = new Client(Habit.WAITS, "the last reader")) {
            for (String tag : TAGS) {
                for (CheckedRequest request : List.of(CheckedRequest.get(tag + "string"), CheckedRequest.getPair(tag + "pair"),
                        CheckedRequest.count(tag + "counter"), CheckedRequest.elements(tag + "list"))) {
                    await().pollInSameThread().pollDelay(Duration.ZERO).atMost(LONG_TIMEOUT)
                            .until(() -> last.send(cluster, tag, request) == Outcome.DONE);
                }
            }
        }
        System.out.println("the history has these operations: "
                + history.stream().collect(Collectors.groupingBy(Operation::outcome, TreeMap::new, Collectors.counting())));
        List<Anomaly> anomalies = Linearizability.anomalies(history);
        assertThat(anomalies).withFailMessage("%s%ntimes are nanoseconds: %d is %s in the logs",
                anomalies.stream().map(Anomaly::toString).collect(Collectors.joining("\n")), System.nanoTime(),
                LocalTime.now(ZoneId.systemDefault())).isEmpty();
        assertThat(needsMoreWork()).as("the history lacks a confirmed swap").isFalse();
    }

    @Override
    public void close() {
        clients.forEach(Client::close);
    }

    private final class Client implements Worker, AutoCloseable {

        private final Habit habit;
        private final String name;
        private final Witness witness;
        /** The port of the node that serves a tag, as far as this client knows. */
        private final Map<String, Integer> owners = new HashMap<>();
        /** The value that this client has seen last in a key. */
        private final Map<String, String> seen = new HashMap<>();
        private long values;

        Client(Habit habit, String name) {
            this.habit = habit;
            this.name = name;
            witness = new Witness(name, habit == Habit.WAITS ? LONG_TIMEOUT : SHORT_TIMEOUT);
        }

        @Override
        public void work(ClusterClient cluster) {
            String tag = TAGS.get(random(TAGS.size()));
            // a write that waits for the lease would keep a client that stays from reading
            send(cluster, tag, random(4) < (habit == Habit.STAYS ? 3 : 2) ? anyRead(tag) : anyWrite(tag));
        }

        Outcome send(ClusterClient cluster, String tag, CheckedRequest request) {
            Witness.Report report = witness.send(owners.computeIfAbsent(tag, _ -> cluster.anyPort()), request);
            Operation operation = report.operation();
            history.add(operation);
            if (report.movedTo() != 0) {
                owners.put(tag, report.movedTo());
            } else if (operation.outcome() == Outcome.DONE) {
                remember(operation);
            } else if (habit != Habit.STAYS) {
                owners.remove(tag);
            }
            return operation.outcome();
        }

        private void remember(Operation operation) {
            switch (operation.action()) {
                case Action.Read(String value) -> seen.put(operation.key(), value);
                case Action.Write(String value) -> seen.put(operation.key(), value);
                case Action.Swap(String _, String value) -> seen.put(operation.key(), value);
                case Action.Append _, Action.ReadLength _, Action.ReadElements _ -> { }
            }
        }

        private CheckedRequest anyRead(String tag) {
            return switch (random(5)) {
                case 0 -> CheckedRequest.get(tag + "string");
                case 1 -> CheckedRequest.getPair(tag + "pair");
                case 2 -> CheckedRequest.getTwin(tag + "pair");
                case 3 -> CheckedRequest.count(tag + "counter");
                default -> random(READS_PER_RANGE) == 0 ? CheckedRequest.elements(tag + "list") : CheckedRequest.length(tag + "list");
            };
        }

        /** Most comparisons fail, because other clients write, too. Such a write changes nothing. */
        private CheckedRequest anyWrite(String tag) {
            String value = name + ":" + values++;
            String string = tag + "string";
            String pair = tag + "pair";
            return switch (random(11)) {
                case 0 -> CheckedRequest.set(string, value);
                case 1 -> CheckedRequest.getAndSet(string, value);
                case 2 -> CheckedRequest.compareAndSet(string, seen.getOrDefault(string, Action.NO_VALUE), value);
                case 3 -> CheckedRequest.compareAndSet(string, Action.NO_VALUE, value);
                case 4 -> CheckedRequest.compareAndSetInScript(string, seen.getOrDefault(string, Action.NO_VALUE), value);
                case 5 -> CheckedRequest.getEx(string);
                case 6 -> CheckedRequest.setPair(pair, value);
                case 7 -> CheckedRequest.compareAndSetPair(pair, seen.getOrDefault(pair, Action.NO_VALUE), value);
                case 8 -> CheckedRequest.increment(tag + "counter", value);
                case 9 -> CheckedRequest.addZero(tag + "counter");
                default -> CheckedRequest.push(tag + "list", value);
            };
        }

        private static int random(int bound) {
            return ThreadLocalRandom.current().nextInt(bound);
        }

        @Override
        public void close() {
            witness.close();
        }
    }
}
