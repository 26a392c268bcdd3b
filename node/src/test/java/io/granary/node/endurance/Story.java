package io.granary.node.endurance;

import io.granary.node.endurance.Ledger.Era;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmServer;
import io.granary.node.trial.TrialDisk;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.IntStream;

/**
 * One node with an append-only file that goes through a sequence of steps, while clients write and read. Each step has its own
 * thread, so a step may begin before the last one has ended. Only the steps that end the node wait for nothing, and are followed by a
 * start and a comparison of the data with the promises.
 */
final class Story {

    private static final int WRITERS = 4;
    private static final int READERS = 2;
    private static final int FAULT_MS = 150;
    private static final int SLOW_SYNC_MS = 60;
    private static final int SYNC_BYTES = 4096;
    private static final long WAITAOF_MS = 2000;
    private static final int TRIES = 5;
    private static final long END_SECONDS = 20;
    private static final String NEVER = "no";
    private static final String TWIN = ":twin";

    private final JvmServer node;
    /** Has no data. */
    private final JvmServer primary;
    private final SplittableRandom random;
    private final String sync;
    private final List<Ledger> keys = IntStream.range(0, WRITERS).mapToObj(i -> new Ledger("key:" + i)).toList();
    private final Ledger function = new Ledger("function");
    private final Promises promises;
    private final List<String> problems = Collections.synchronizedList(new ArrayList<>());
    /** One after the other, so that this class knows what was set last. */
    private final Object configuring = new Object();
    /** One after the other, so that the last function is the newest. */
    private final Object loading = new Object();
    /** Shared by all requests; held alone while a new process of the node is compared with the promises. */
    private final ReadWriteLock talking = new ReentrantReadWriteLock();
    /** Whether the disk has failed. While the file cannot be written, clients may see values that a crash takes back. */
    private volatile boolean diskFailed;
    private volatile boolean transacted;
    private volatile boolean over;

    private Story(Path folder, long seed) {
        random = new SplittableRandom(seed);
        sync = List.of("always", "everysec", NEVER).get(random.nextInt(3));
        primary = new JvmServer(folder, List.of("--save", "", "--dbfilename", "none.rdb", "--repl-diskless-sync-delay", "0"));
        node = new JvmServer(folder, List.of("--appendonly", "yes", "--appendfsync", sync, "--save", "", "--logfile", "log",
                "--aof-use-rdb-preamble", random.nextBoolean() ? "yes" : "no", "--rdb-key-save-delay", random.nextBoolean()
                        ? "0" : "10000"));
        List<Ledger> all = new ArrayList<>(keys);
        all.add(function);
        promises = new Promises(keys, all);
    }

    /** Plays the steps. Returns what was wrong. The folder gets the files and the log of the node. */
    static List<String> play(Path folder, long seed, List<Step> steps) {
        Story story = new Story(folder, seed);
        try (story.node; story.primary; ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                story.primary.start();
                story.begin();
                story.keys.forEach(ledger -> threads.execute(() -> story.write(ledger)));
                IntStream.range(0, READERS).forEach(_ -> threads.execute(story::read));
                for (Step step : steps) {
                    story.take(step, threads);
                }
                story.requireLife();
                story.restart(false);
                if (!story.transacted) {
                    story.problems.add("the node has acknowledged no transaction");
                }
            } finally {
                story.over = true;
                story.node.close();
            }
        } catch (IOException | UncheckedIOException | IllegalStateException failure) {
            story.problems.add("a step has failed: " + failure);
        }
        if (!story.problems.isEmpty()) {
            story.problems.add("appendfsync " + story.sync);
        }
        return List.copyOf(story.problems);
    }

    // ---- steps ----

    private void take(Step step, ExecutorService threads) throws IOException {
        if (!problems.isEmpty()) {
            return;
        }
        Simulation.note("step " + step);
        switch (step.kind()) {
            case KILL -> restart(false);
            case POWER_LOSS -> restart(true);
            case SHUTDOWN -> shutDown();
            default -> threads.execute(() -> change(step.kind()));
        }
        Pause.ms(step.pauseMs());
    }

    private void change(Step.Kind kind) {
        TrialDisk disk = node.disk();
        talking.readLock().lock();
        try (Connection client = node.connect()) {
            switch (kind) {
                case TURN_OFF -> turn(client, "no");
                case TURN_ON -> turn(client, "yes");
                case TURN_OFF_AND_ON -> turn(client, "no", "yes");
                case REWRITE -> client.ask("BGREWRITEAOF");
                case BGSAVE -> client.ask("BGSAVE");
                case SAVE -> client.ask("SAVE");
                case FULL_SYNC -> beReplica();
                case FOLLOW -> follow(client);
                case FLUSHALL -> flush(client);
                case LOAD_FUNCTION -> load(client);
                case FULL_DISK -> {
                    diskFailed = true;
                    disk.fullFor(FAULT_MS);
                }
                case SLOW_DISK -> disk.slowFor(FAULT_MS, SLOW_SYNC_MS);
                case BROKEN_SYNC -> {
                    diskFailed = true;
                    disk.failNextSync();
                }
                default -> throw new IllegalArgumentException(kind + " is no change");
            }
        } catch (IOException | UncheckedIOException _) {
            // the node has ended meanwhile
        } finally {
            talking.readLock().unlock();
        }
    }

    /** Sets {@code appendonly} to these values in one pipeline. */
    private void turn(Connection client, String... values) {
        synchronized (configuring) {
            if (values[0].equals("no")) {
                promises.turningOff();
            }
            client.askAll(IntStream.range(0, values.length)
                    .mapToObj(i -> List.of(bytes("CONFIG"), bytes("SET"), bytes("appendonly"), bytes(values[i]))).toList());
            if (values[values.length - 1].equals("yes")) {
                promises.turnedOn();
            }
        }
        for (int i = 0; i < TRIES && values[values.length - 1].equals("yes") && !confirm(client); i++) {
            Pause.ms(1);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Waits until the files contain all data. Returns whether they do. */
    private boolean confirm(Connection client) {
        Promises.Question question = promises.ask();
        boolean written = client.ask("SET", "marker", "1").text().equals("OK");
        if (sync.equals(NEVER)) {
            // without regular syncs, WAITAOF could not tell what the file contains
            client.ask("CONFIG", "SET", "appendfsync", "everysec");
        }
        Frame answer = client.ask("WAITAOF", "1", "0", Long.toString(WAITAOF_MS));
        client.ask("CONFIG", "SET", "appendfsync", sync);
        boolean onDisk = answer instanceof Frame.Array array && array.items().getFirst().text().equals("1");
        return written && onDisk && promises.onDisk(question);
    }

    /** Asks for a full sync as an old replica does, and leaves in the middle of it or later. */
    private void beReplica() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            socket.getOutputStream().write(bytes("SYNC\r\n"));
            socket.setSoTimeout(FAULT_MS);
            socket.getInputStream().readNBytes(ThreadLocalRandom.current().nextInt(SYNC_BYTES));
        }
    }

    /** Follows a node without data for a moment, and leads again. */
    private void follow(Connection client) {
        synchronized (configuring) {
            int process = promises.replacing();
            try {
                client.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
                Pause.ms(ThreadLocalRandom.current().nextInt(FAULT_MS));
                // refused while the node loads the data of its primary
                while (client.ask("REPLICAOF", "NO", "ONE").isError()) {
                    Pause.ms(1);
                }
            } finally {
                promises.replaced(process);
            }
        }
        for (int i = 0; i < TRIES && !confirm(client); i++) {
            Pause.ms(1);
        }
    }

    private void flush(Connection client) {
        Promises.Deletion deletion = promises.deleting();
        boolean acknowledged = false;
        try {
            acknowledged = client.ask("FLUSHALL").text().equals("OK");
        } finally {
            promises.deleted(deletion, acknowledged);
        }
    }

    private void load(Connection client) {
        Era before = promises.era();
        synchronized (loading) {
            long value = function.next();
            String code = "#!lua name=trial\nredis.register_function{function_name='trial', callback=function() return " + value
                    + " end, flags={'no-writes'}}";
            if (client.ask("FUNCTION", "LOAD", "REPLACE", code).text().equals("trial")) {
                promises.known(function, value, before);
            }
        }
    }

    private void shutDown() throws IOException {
        boolean on = promises.enabled();
        TrialDisk disk = node.disk();
        int failedSyncs = disk.failedSyncs();
        if (node.concludes("now")) {
            diskFailed = true;
            node.kill();
            // as redis-server, the node ends with a warning if its last fsync fails
            startAgain(true, on && disk.failedSyncs() == failedSyncs);
        }
    }

    private void restart(boolean withoutPower) throws IOException {
        // a process that was killed would not answer any more
        diskFailed = true;
        if (withoutPower) {
            node.losePower(random);
        } else {
            node.kill();
        }
        startAgain(!withoutPower || sync.equals("always"), false);
    }

    private void begin() {
        node.start();
        promises.started();
    }

    /**
     * Starts the node, and compares its data with the promises before any client can write.
     *
     * @param promisesHold whether the configuration promises anything for such an end
     * @param inGoodOrder whether the node has shut down by itself, and its append-only file was enabled before
     */
    private void startAgain(boolean promisesHold, boolean inGoodOrder) throws IOException {
        talking.writeLock().lock();
        try {
            if (inGoodOrder) {
                promises.shutDown();
            }
            node.start();
            diskFailed = false;
            try (Connection client = node.connect()) {
                for (Ledger key : keys) {
                    long value = number(client.ask("GET", key.name()));
                    long twin = number(client.ask("GET", key.name() + TWIN));
                    if (value != twin) {
                        problems.add("only a part of a transaction on " + key.name() + " is left: " + value + " and " + twin);
                    }
                    problems.addAll(key.compare(value, promisesHold));
                }
                problems.addAll(function.compare(number(client.ask("FCALL_RO", "trial", "0")), promisesHold));
            }
            promises.started();
        } finally {
            talking.writeLock().unlock();
        }
    }

    private static long number(Frame reply) {
        return !(reply instanceof Frame.Null) && reply.text().matches("\\d+") ? Long.parseLong(reply.text()) : 0;
    }

    /** At the end, the node has to write its append-only file again. */
    private void requireLife() throws IOException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(END_SECONDS);
        node.disk().full(false);
        node.disk().syncMs(0);
        try (Connection client = node.connect()) {
            do {
                // a step that turns it off may still be on its way
                synchronized (configuring) {
                    client.ask("CONFIG", "SET", "appendonly", "yes");
                    promises.turnedOn();
                }
                if (System.nanoTime() - end > 0) {
                    problems.add("the append-only file does not get on: " + client.ask("INFO", "persistence").text());
                }
                Pause.ms(10);
            } while (problems.isEmpty() && !confirm(client));
        }
    }

    // ---- clients ----

    private interface Talk {
        void with(Connection client);
    }

    /** Talks to each process of the node until the end of the story. */
    private void talk(Talk talk) {
        while (!over) {
            try (Connection client = node.connect()) {
                while (!over) {
                    talking.readLock().lock();
                    try {
                        talk.with(client);
                    } finally {
                        talking.readLock().unlock();
                    }
                    Pause.ms(1);
                }
            } catch (IOException | UncheckedIOException _) {
                Pause.ms(1);
            }
        }
    }

    private void write(Ledger key) {
        talk(client -> {
            Era before = promises.era();
            long value = key.next();
            String text = Long.toString(value);
            List<Frame> replies = client.askAll(List.of(
                    List.of(bytes("MULTI")), List.of(bytes("SET"), bytes(key.name()), bytes(text)),
                    List.of(bytes("SET"), bytes(key.name() + TWIN), bytes(text)), List.of(bytes("EXEC"))));
            if (replies.getLast() instanceof Frame.Array) {
                promises.known(key, value, before);
                transacted = true;
                if (key == keys.getFirst()) {
                    checkDisk(client, key.name() + TWIN + "\r\n$" + text.length() + "\r\n" + text + "\r\n");
                }
            }
        });
    }

    /** Only few plays lose their power before the next sync. So this looks at the disk at once if WAITAOF confirms a write. */
    private void checkDisk(Connection client, String written) {
        try {
            if (client.ask("WAITAOF", "1", "0", "1") instanceof Frame.Array counts && counts.items().getFirst().text().equals("1")
                    && node.disk().unsyncedIncrement().contains(written)) {
                problems.add("WAITAOF has confirmed a write that no sync has covered: " + written);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void read() {
        talk(client -> {
            Ledger key = keys.get(ThreadLocalRandom.current().nextInt(keys.size()));
            Era before = promises.era();
            long value = number(client.ask("GET", key.name()));
            if (!diskFailed) {
                promises.known(key, value, before);
            }
        });
    }
}
