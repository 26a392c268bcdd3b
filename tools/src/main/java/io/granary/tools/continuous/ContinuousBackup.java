package io.granary.tools.continuous;

import io.granary.node.system.Clock;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.backup.BackupNote;
import io.granary.tools.backup.EmptyFileException;
import io.granary.tools.backup.JsonFile;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.StopSign;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A continuous backup while it runs. One thread asks the nodes at the beginning of each second and writes down the moment. Another
 * one looks after the receivers, because it may have to wait for them.
 */
public final class ContinuousBackup {

    /** Marks the folder. A later release with another format has a higher number. */
    private static final String MARK = "continuous.json";
    /** Ends the message about a full or broken disk. */
    static final String UNAFFECTED = ". The cluster is not affected. The same command continues the backup";
    private static final int FORMAT = 1;
    private static final String FORMAT_TEXT = "{\"format\":" + FORMAT + "}\n";
    private static final String LOCK = "lock";
    private static final String RECORDINGS = "recordings";
    private static final String MOMENTS = "moments";
    private static final String SHARED = "shared";

    private static final long SECOND_MS = 1000;
    /** How soon the nodes are asked again while a slot has no owner or a primary has no receiver. */
    private static final long HURRY_MS = 25;
    /** The same after some seconds, because it will not be over soon. */
    private static final long WAIT_MS = 250;
    private static final long HURRY_SECONDS = 5;
    /** A slot may be without an owner for this time. After that, the moments of this time are given up. */
    private static final int OPEN_MOMENTS_MAX = 120;
    private static final long PRUNE_NANOS = TimeUnit.MINUTES.toNanos(1);
    /** How often the nodes are told that they are backed up. */
    private static final long NOTE_SECONDS = 600;
    /** A clock that is adjusted to others may go back a little. */
    static final long CLOCK_TOLERANCE_SECONDS = 2;

    private final Path folder;
    private final Access access;
    private final @Nullable Duration keep;
    private final Consumer<String> news;
    private final Collection<Address> seeds;
    private final Journal journal;
    private final SharedHistory shared;
    private final SharedWatch watch;
    private final long patienceNanos;
    private final Clock clock;

    private final Deque<MomentInProgress> open = new ArrayDeque<>();
    private final AwaitedMoments awaited = new AwaitedMoments();
    private Future<?> upkeep = CompletableFuture.completedFuture(null);
    private long prunedNanos;
    /** The second that the nodes know as that of their last backup. */
    private long noted;
    private long heardNanos;
    /** The latest second whose moment has begun; 0 before the first one. */
    private long begun;
    /** The latest second that was given up; 0 once a later one can be restored. */
    private long givenUp;
    private volatile long latest;

    /**
     * @param seeds some nodes of the cluster
     * @param keep how long a moment can be restored; null for ever
     * @param news gets lines for people
     */
    public ContinuousBackup(
            Path folder, Collection<Address> seeds, Access access, @Nullable Duration keep, Consumer<String> news, Clock clock) {
        this.folder = folder;
        this.seeds = seeds;
        this.access = access;
        this.keep = keep;
        this.news = news;
        this.journal = journal(folder);
        this.shared = shared(folder);
        this.watch = new SharedWatch(shared, access, news, clock);
        this.patienceNanos = TimeUnit.MILLISECONDS.toNanos(access.timeoutMs());
        this.clock = clock;
        this.prunedNanos = clock.nanos();
    }

    /** Whether a folder holds a continuous backup. */
    public static boolean isIn(Path folder) {
        return Files.isRegularFile(folder.resolve(MARK));
    }

    static void requireKnownFormat(Path folder) throws IOException {
        try {
            int format = JsonFile.read(folder.resolve(MARK)).path("format").asInt();
            if (format != FORMAT) {
                throw new IOException(folder + " holds a continuous backup of a later release (" + MARK + " says format " + format + ")");
            }
        } catch (EmptyFileException _) {
            // only the first format was ever written without a sync
        }
    }

    static Path recordings(Path folder) {
        return folder.resolve(RECORDINGS);
    }

    static Journal journal(Path folder) {
        return new Journal(folder.resolve(MOMENTS));
    }

    static SharedHistory shared(Path folder) {
        return new SharedHistory(folder.resolve(SHARED));
    }

    /** The latest second that can be restored, in unix time; 0 before the first one. From any thread. */
    public long latest() {
        return latest;
    }

    /** Runs until the sign is set. It continues an earlier run in the same folder. A failure of the disk ends it with an exception. */
    public void run(StopSign stop) throws IOException {
        prepareFolder();
        try (FileChannel lock = PrivateFiles.open(folder.resolve(LOCK));
                FileLock _ = lock(lock); Receivers receivers = new Receivers(recordings(folder), access, news);
                ExecutorService thread = Executors.newSingleThreadExecutor(); Census census = new Census(seeds, access)) {
            Recording.deleteIncomplete(recordings(folder));
            Recording.allIn(recordings(folder), damage -> news.accept(damage + "; other files of the backup can be used"));
            heardNanos = clock.nanos();
            while (!stop.isSet()) {
                List<NodeAnswer> answers = step(census, receivers);
                if (upkeep.isDone()) {
                    requireGood(upkeep);
                    upkeep = thread.submit(() -> look(receivers, answers));
                }
                awaitNext(stop, receivers);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void prepareFolder() throws IOException {
        if (isIn(folder)) {
            requireKnownFormat(folder);
        } else {
            PrivateFiles.createDirectories(folder);
            for (String name : List.of(RECORDINGS, MOMENTS, SHARED, LOCK, "nodes.json")) {
                if (Files.exists(folder.resolve(name))) {
                    throw new IOException(folder + " holds something else (" + name
                            + "); use a new directory, or that of a continuous backup");
                }
            }
        }
        JsonFile.write(folder.resolve(MARK), FORMAT_TEXT.getBytes(StandardCharsets.US_ASCII));
    }

    private FileLock lock(FileChannel file) throws IOException {
        FileLock lock;
        try {
            lock = file.tryLock();
        } catch (OverlappingFileLockException _) {
            lock = null;
        }
        if (lock == null) {
            throw new IOException("another continuous backup is writing to " + folder);
        }
        return lock;
    }

    /** Asks the nodes, and writes down the moments that are complete with their answers. */
    private List<NodeAnswer> step(Census census, Receivers receivers) throws IOException, InterruptedException {
        if (receivers.complete()) {
            begin(clock.unixMs() / SECOND_MS);
        }
        List<NodeAnswer> answers = census.take();
        requireAnswers(answers);
        awaited.learn(answers);
        long answeredMs = clock.unixMs();
        try {
            // A receiver may now cut its log where another one continues it. Then moments in the journal need this succession.
            journal.write(answeredMs / SECOND_MS, awaited.successions());
        } catch (IOException failure) {
            throw ended(failure);
        }
        Owners owners = Owners.of(answers);
        for (Iterator<MomentInProgress> each = open.iterator(); each.hasNext(); ) {
            MomentInProgress moment = each.next();
            moment.add(owners, answeredMs - moment.at() * SECOND_MS);
            if (moment.isComplete()) {
                each.remove();
                awaited.add(moment.result());
            }
        }
        return answers;
    }

    /** Writes down the moments whose data has arrived. */
    private void writeArrived(Receivers receivers) throws IOException {
        List<Moment> missed = new ArrayList<>();
        for (Moment moment : awaited.takeArrived(receivers.recorded(), missed)) {
            try {
                journal.write(moment, awaited.successions());
            } catch (IOException failure) {
                throw ended(failure);
            }
            latest = moment.at();
            if (givenUp != 0 && latest > givenUp) {
                givenUp = 0;
                news.accept("From " + Instant.ofEpochSecond(latest) + " on, every second can be restored again");
            }
        }
        for (Moment moment : missed) {
            news.accept("The second " + Instant.ofEpochSecond(moment.at())
                    + " cannot be restored, because a part of its data was not received. The next one can");
        }
    }

    private IOException ended(IOException disk) {
        return new IOException("the backup in " + folder + " has ended: " + Reason.of(disk) + UNAFFECTED, disk);
    }

    /** Begins the moment of this second, and of those that this process has missed because the machine was busy. */
    private void begin(long second) {
        if (begun == 0) {
            // the beginning of this second is over
            begun = second;
        } else if (second < begun - CLOCK_TOLERANCE_SECONDS) {
            news.accept("The clock of this machine was set back by " + (begun - second)
                    + " s. If a second comes twice, its later data can be restored");
            open.clear();
            awaited.clear();
            givenUp = 0;
            begun = second;
        }
        for (long next = Math.max(begun + 1, second - OPEN_MOMENTS_MAX); next <= second; next++) {
            open.add(new MomentInProgress(next));
            begun = next;
        }
        while (open.size() > OPEN_MOMENTS_MAX) {
            MomentInProgress oldest = open.removeFirst();
            if (givenUp == 0) {
                news.accept("The seconds from " + Instant.ofEpochSecond(oldest.at()) + " on cannot be restored: for " + OPEN_MOMENTS_MAX
                        + " s, a primary with keys of the slots " + oldest.missing() + " has not answered, or has served no clients."
                        + " The backup goes on trying");
            }
            givenUp = oldest.at();
        }
    }

    /** Runs on the thread that looks after the receivers. */
    private Void look(Receivers receivers, List<NodeAnswer> answers) throws IOException {
        journal.sync();
        receivers.look(answers);
        watch.look(answers.stream().map(NodeAnswer::address).toList());
        if (latest - noted >= NOTE_SECONDS) {
            noted = latest;
            BackupNote.write(answers.stream().map(NodeAnswer::address).toList(), access, noted);
        }
        if (clock.nanos() - prunedNanos > PRUNE_NANOS) {
            prunedNanos = clock.nanos();
            receivers.replaceRecordings();
            if (keep != null) {
                Instant oldest = Instant.ofEpochMilli(clock.unixMs()).minus(keep);
                receivers.removeBefore(oldest);
                journal.removeBefore(oldest);
                shared.removeBefore(oldest);
            }
        }
        return null;
    }

    private static void requireGood(Future<?> ended) throws IOException {
        if (ended.state() == Future.State.FAILED) {
            if (ended.exceptionNow() instanceof IOException failure) {
                throw failure;
            }
            throw new IllegalStateException(ended.exceptionNow());
        }
    }

    private void requireAnswers(List<NodeAnswer> answers) throws IOException {
        if (!answers.isEmpty()) {
            heardNanos = clock.nanos();
        } else if (latest == 0 && clock.nanos() - heardNanos > patienceNanos) {
            throw new IOException("no node of the cluster answers");
        }
    }

    /** Waits for the next second, or for less as long as something is unsettled. The wall clock may jump meanwhile. */
    private void awaitNext(StopSign stop, Receivers receivers) throws IOException, InterruptedException {
        long nowMs = clock.unixMs();
        // the next second may have begun while the nodes were answering
        long waitMs = begun != 0 && nowMs / SECOND_MS > begun ? 0 : SECOND_MS - nowMs % SECOND_MS;
        if (!open.isEmpty() || !receivers.complete() || receivers.anyEnded()) {
            boolean hurry = receivers.complete() && (open.isEmpty() || nowMs / SECOND_MS - open.getFirst().at() < HURRY_SECONDS);
            waitMs = Math.min(waitMs, hurry ? HURRY_MS : WAIT_MS);
        }
        long end = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        writeArrived(receivers);
        for (long left = end - clock.nanos(); left > 0 && !stop.isSet(); left = end - clock.nanos()) {
            TimeUnit.NANOSECONDS.sleep(Math.min(left, TimeUnit.MILLISECONDS.toNanos(HURRY_MS)));
            writeArrived(receivers);
        }
    }
}
