package io.granary.node.warmup;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The clients that run the script at one node. Rare requests come first, and then between the frequent ones. C2 omits each branch that
 * it has not seen, and the JVM discards the compiled code when a request takes such a branch.
 */
public final class Workload implements Closeable {

    private static final int CLIENTS = 3;
    private static final int PIPELINE_MAX = 80;
    private static final int ROUNDS_PER_BLOCKING_PAIR = 8;
    private static final int ROUNDS_PER_RARE_LINE = 24;
    private static final int ROUNDS_PER_SPLIT = 5;

    /** Per round. The JVM considers a method for C2 every 16,384 calls ({@code bin/granary-server}), and may need two attempts. */
    private static final int UNPIPELINED_LINES = 33;

    /** Opens a connection. */
    interface Connector {

        /** @param client clients with different numbers may use different ports of the node */
        WorkloadClient open(int client) throws IOException;
    }

    /** Called after each short step. It may wait, or end the workload by throwing. */
    interface Throttle {
        void pause() throws IOException;
    }

    private final Script script;
    private final Connector connector;
    private final Throttle throttle;
    private final RandomGenerator random = new SplittableRandom(1);
    private final List<WorkloadClient> clients = new ArrayList<>();
    private int rounds;

    Workload(Script script, Connector connector, Throttle throttle) {
        this.script = script;
        this.connector = connector;
        this.throttle = throttle;
    }

    /** Runs at full speed at a node of this machine that has no password. The keys stay there. */
    public static void runAt(int port, int rounds) throws IOException {
        try (Workload workload = new Workload(Script.read(), _ -> new WorkloadClient(port, "", null), () -> { })) {
            workload.start();
            workload.run(rounds);
        }
    }

    /** Sends each rare line once, and connects the long-lived clients. */
    void start() throws IOException {
        for (Line line : script.rare()) {
            sendOnNewConnection(line, 0);
        }
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(connector.open(i));
        }
        clients.getLast().ask("HELLO 3");
        clients.getLast().ask("SUBSCRIBE news");
    }

    /** Runs rounds, with rare lines between them. */
    void run(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            runRound();
            if (rounds % ROUNDS_PER_RARE_LINE == 0) {
                sendOnNewConnection(any(script.rare()), random.nextInt(CLIENTS));
            }
        }
    }

    /** One client sends a pipeline, and another one a single line. */
    void runRound() throws IOException {
        WorkloadClient first = clients.get(rounds % CLIENTS);
        WorkloadClient second = clients.get((rounds + 1) % CLIENTS);
        String pipeline = frequent(1 + random.nextInt(1 + random.nextInt(PIPELINE_MAX)));
        first.send(rounds % ROUNDS_PER_SPLIT == 0 ? sendBeginning(pipeline, first, second) : pipeline);
        second.send(frequent(1));
        first.await();
        second.await();
        throttle.pause();
        if (rounds++ % ROUNDS_PER_BLOCKING_PAIR == 0) {
            blockAndWake(any(script.blocking()));
        }
    }

    /** Splits requests at any byte, as a network does, and returns the rest. The node reads the beginning while it serves the other. */
    private String sendBeginning(String requests, WorkloadClient sender, WorkloadClient other) throws IOException {
        int split = random.nextInt(requests.length());
        sender.write(requests.substring(0, split));
        other.send(frequent(1));
        other.await();
        return requests.substring(split);
    }

    /** Runs rounds of single lines. Pipelines leave the code cold that runs once for each read, write, or turn of an event loop. */
    void runUnpipelined(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            for (int line = 0; line < UNPIPELINED_LINES; line++) {
                WorkloadClient client = clients.get(line % CLIENTS);
                client.send(frequent(1));
                client.await();
            }
            throttle.pause();
        }
    }

    private void blockAndWake(Script.BlockingPair pair) throws IOException {
        WorkloadClient waiting = clients.getFirst();
        WorkloadClient waking = clients.getLast();
        waiting.send(requests(pair.waiting()));
        waking.send(requests(pair.waking()));
        waking.await();
        waiting.await();
    }

    private void sendOnNewConnection(Line line, int client) throws IOException {
        try (WorkloadClient connection = connector.open(client)) {
            connection.send(requests(line));
            connection.await();
        }
        throttle.pause();
    }

    private String frequent(int lines) {
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < lines; i++) {
            any(script.frequent()).appendTo(requests, random);
        }
        return requests.toString();
    }

    private String requests(Line line) {
        StringBuilder requests = new StringBuilder();
        line.appendTo(requests, random);
        return requests.toString();
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    @Override
    public void close() throws IOException {
        for (WorkloadClient client : clients) {
            client.close();
        }
    }
}
