package io.granary.tools.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static io.granary.tools.trial.TrialCluster.require;

import io.granary.node.kit.WriteHistory;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Scanner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The worker and the producer of one framework, and the jobs that they report as accepted and as finished. It never asks a node. */
final class FrameworkQueue implements AutoCloseable {

    /** The backlog lasts for about two seconds. */
    private static final int BACKLOG_PER_THREAD = 20;
    private static final int BATCH_PER_THREAD = 4;
    /** How long a job may stay missing after a later one has run. The frameworks requeue interrupted jobs within five seconds. */
    private static final int REQUEUE_SECONDS = 20;

    private final JobFramework framework;
    private final Path directory;
    private final InputStream finishedFile;
    private final Process worker;
    private final Process producer;
    private final BitSet finished = new BitSet();
    /** The jobs since the last outcome. */
    private WriteHistory<Integer> accepted = new WriteHistory<>();
    private int offered;
    private int repeated;
    /** The digits of an incomplete line of {@link #finishedFile}. */
    private int number;

    /** What became of the jobs since the last outcome. */
    record Outcome(int lost, int repeated) {}

    FrameworkQueue(JobFramework framework, WatchedServer server, @Nullable Address entrance, Path directory) throws IOException {
        this.framework = framework;
        this.directory = directory;
        framework.install(directory, server);
        if (entrance != null) {
            framework.connectTo(entrance, directory);
        }
        finishedFile = Files.newInputStream(Files.createFile(directory.resolve("finished")));
        producer = framework.producer(directory).redirectError(directory.resolve("producer.log").toFile()).start();
        worker = framework.worker(directory).redirectErrorStream(true).redirectOutput(directory.resolve("worker.log").toFile()).start();
    }

    /** Returns when the worker is running jobs, and has a backlog. */
    void fill() throws IOException {
        int first = offered;
        int least = BACKLOG_PER_THREAD * framework.concurrency() / 2;
        require(Deadline.inMs(TIMEOUT_MS).await(() -> {
            topUp();
            return finished.length() > first && pending() >= least;
        }), this + " runs no jobs, or has no backlog");
    }

    /** Replaces the jobs that have run. */
    void topUp() throws IOException {
        readFinished();
        int missing = BACKLOG_PER_THREAD * framework.concurrency() - pending();
        if (missing >= BATCH_PER_THREAD * framework.concurrency()) {
            offer(missing);
        }
    }

    /** Lets the worker empty the queue. The queue is FIFO, so that is the case when a job has run that was enqueued now. */
    Outcome drain() throws IOException {
        int marker = offered;
        offer(1);
        require(Deadline.inMs(TIMEOUT_MS).await(() -> readFinished().length() > marker, 1, () -> offer(1)),
                this + " runs no more jobs");
        Deadline.inSeconds(REQUEUE_SECONDS).await(() -> {
            readFinished();
            return pending() == 0;
        }, 1, () -> offer(0));
        Outcome outcome = new Outcome(pending(), repeated);
        accepted = new WriteHistory<>();
        repeated = 0;
        return outcome;
    }

    /** The number of accepted jobs that have not run. */
    private int pending() {
        return accepted.lost(finished::get).size();
    }

    private void offer(int jobs) throws IOException {
        String line = IntStream.range(offered, offered + jobs).mapToObj(Integer::toString).collect(Collectors.joining(" ", "", "\n"));
        offered += jobs;
        producer.outputWriter().append(line).flush();
        Deadline.inMs(TIMEOUT_MS).await(() -> producer.inputReader().ready() || !producer.isAlive());
        require(producer.inputReader().ready(), "the producer of " + this + " does not answer");
        new Scanner(producer.inputReader().readLine()).tokens().mapToInt(Integer::parseInt).forEach(accepted::acknowledge);
    }

    private BitSet readFinished() throws IOException {
        require(worker.isAlive(), "the worker of " + this + " has exited");
        for (byte digit : finishedFile.readAllBytes()) {
            if (digit == '\n') {
                repeated += finished.get(number) ? 1 : 0;
                finished.set(number);
                number = 0;
            } else {
                number = 10 * number + (digit - '0');
            }
        }
        return finished;
    }

    @Override
    public void close() throws IOException {
        List<ProcessHandle> pool = worker.descendants().toList();
        worker.destroyForcibly().onExit().join();
        pool.forEach(ProcessHandle::destroyForcibly);
        producer.destroyForcibly().onExit().join();
        finishedFile.close();
    }

    @Override
    public String toString() {
        return framework + " (logs in " + directory + ")";
    }
}
