package io.granary.node.rehearsal;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The clients that play the script at one node. Rare requests come first, and then between the frequent ones. The second compiler leaves
 * out each branch that it has not seen, and the JVM discards the compiled code when a request takes such a branch.
 */
public final class Cast implements Closeable {

    private static final int CLIENTS = 3;
    private static final int PIPELINE_MAX = 80;
    private static final int ROUNDS_PER_MEETING = 8;
    private static final int ROUNDS_PER_VISIT = 24;
    private static final int ROUNDS_PER_SPLIT = 5;

    /** Per round. The JVM considers a method for C2 every 16,384 calls ({@code bin/granary-server}), and may need two attempts. */
    private static final int UNPIPELINED_LINES = 33;

    /** Opens a connection. */
    interface Door {

        /** @param client clients with different numbers may use different ports of the node */
        Actor open(int client) throws IOException;
    }

    /** Comes after each short step. It may wait, or end the play. */
    interface Rest {
        void take() throws IOException;
    }

    private final Script script;
    private final Door door;
    private final Rest rest;
    private final RandomGenerator random = new SplittableRandom(1);
    private final List<Actor> clients = new ArrayList<>();
    private int rounds;

    Cast(Script script, Door door, Rest rest) {
        this.script = script;
        this.door = door;
        this.rest = rest;
    }

    /** Plays at full speed at a node of this machine that has no password. The keys stay there. */
    public static void playAt(int port, int rounds) throws IOException {
        try (Cast cast = new Cast(Script.read(), _ -> new Actor(port, "", null), () -> { })) {
            cast.enter();
            cast.play(rounds);
        }
    }

    /** Makes each visit once, and connects the clients that stay. */
    void enter() throws IOException {
        for (Line line : script.seldom()) {
            visit(line, 0);
        }
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(door.open(i));
        }
        clients.getLast().ask("HELLO 3");
        clients.getLast().ask("SUBSCRIBE news");
    }

    /** Plays rounds, with visits between them. */
    void play(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            playRound();
            if (rounds % ROUNDS_PER_VISIT == 0) {
                visit(any(script.seldom()), random.nextInt(CLIENTS));
            }
        }
    }

    /** One client sends a pipeline, and another one a single line. */
    void playRound() throws IOException {
        Actor first = clients.get(rounds % CLIENTS);
        Actor second = clients.get((rounds + 1) % CLIENTS);
        String pipeline = often(1 + random.nextInt(1 + random.nextInt(PIPELINE_MAX)));
        first.send(rounds % ROUNDS_PER_SPLIT == 0 ? sendBeginning(pipeline, first, second) : pipeline);
        second.send(often(1));
        first.await();
        second.await();
        rest.take();
        if (rounds++ % ROUNDS_PER_MEETING == 0) {
            meet(any(script.together()));
        }
    }

    /** Splits requests at any byte, as a network does, and returns the rest. The node reads the beginning while it serves the other. */
    private String sendBeginning(String requests, Actor sender, Actor other) throws IOException {
        int split = random.nextInt(requests.length());
        sender.write(requests.substring(0, split));
        other.send(often(1));
        other.await();
        return requests.substring(split);
    }

    /** Plays rounds of single lines. Pipelines leave the code cold that runs once for each read, write, or turn of an event loop. */
    void playUnpipelined(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            for (int line = 0; line < UNPIPELINED_LINES; line++) {
                Actor client = clients.get(line % CLIENTS);
                client.send(often(1));
                client.await();
            }
            rest.take();
        }
    }

    private void meet(Script.Meeting meeting) throws IOException {
        Actor waiting = clients.getFirst();
        Actor waking = clients.getLast();
        waiting.send(requests(meeting.waiting()));
        waking.send(requests(meeting.waking()));
        waking.await();
        waiting.await();
    }

    private void visit(Line line, int client) throws IOException {
        try (Actor visitor = door.open(client)) {
            visitor.send(requests(line));
            visitor.await();
        }
        rest.take();
    }

    private String often(int lines) {
        StringBuilder requests = new StringBuilder();
        for (int i = 0; i < lines; i++) {
            any(script.often()).appendTo(requests, random);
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
        for (Actor client : clients) {
            client.close();
        }
    }
}
