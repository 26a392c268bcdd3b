package io.granary.node.features.compression;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.compression.ValueCompression.Services;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.system.HumanBytes;
import io.granary.node.zstd.DictionaryTraining;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the dictionary of a primary, one at a time. A thread draws two samples, trains with one, and runs a {@link Trial} with the
 * other. The next tick adopts the result. Ticks run on one event loop; any thread may call the other methods.
 */
final class Trainer {

    private final Keyspace keyspace;
    private final Compression compression;
    private final SlotStates states;
    private final Services services;
    private final MemoryBudget budget;
    /** What a training needs of the budget. An embedded node uses the memory of its program. */
    private final long memoryBytes;
    private final TrainingSchedule schedule = new TrainingSchedule();
    /** The dictionaries that have to go. They stay as long as flushed keys can come back. */
    private final List<byte[]> retired = new CopyOnWriteArrayList<>();
    private final AtomicLong requests = new AtomicLong();
    private final AtomicLong flushes = new AtomicLong();
    private final AtomicLong trainings = new AtomicLong();
    private final AtomicLong adoptions = new AtomicLong();
    private long flushesSeen;
    private boolean expectsGain;
    private volatile long answeredRequests;
    private volatile String problem = "";
    private volatile @Nullable Training training;
    @GuardedBy("this")
    private boolean closed;

    /** @param problem why the latest training could not begin or take effect; else empty */
    record Status(boolean running, long trainings, long adopted, String problem) {}

    Trainer(Keyspace keyspace, SlotStates states, Services services) {
        this.keyspace = keyspace;
        this.compression = keyspace.compression();
        this.states = states;
        this.services = services;
        this.budget = services.condition().budget();
        memoryBytes = budget.ledger().isMeasured() ? DictionaryTraining.WORK_BYTES + DictionaryTraining.SAMPLE_BYTES : 0;
        keyspace.onFlush(database -> {
            if (compression.isOn() && (database == Keyspace.ALL || keyspace.size() == 0)) {
                retireDictionaries();
            }
        });
    }

    /** Replaces the present dictionaries, even without a gain. If that fails, further trainings follow. */
    void request() {
        retire();
        requests.incrementAndGet();
    }

    /** The same, as soon as no flushed key can come back. */
    void retireDictionaries() {
        flushes.incrementAndGet();
        retire();
    }

    private void retire() {
        states.dictionaries().stream().filter(each -> each.length > 0 && !retired.contains(each)).forEach(retired::add);
    }

    /** Notes that keys for a dictionary are about to arrive, as in a restore after FLUSHALL. */
    void keep(byte @Nullable [] dictionary) {
        retired.removeIf(each -> Arrays.equals(each, dictionary));
    }

    Status status() {
        return new Status(isRequested() || training != null, trainings.get(), adoptions.get(), problem);
    }

    private boolean isRequested() {
        return requests.get() != answeredRequests;
    }

    /** Whether the only purpose of the running walk is to save memory. */
    boolean expectsGain() {
        return expectsGain;
    }

    /** Notes that the node has returned to the former dictionary. */
    void reverted(String reason) {
        problem = reason;
        expectsGain = false;
        schedule.reverted(services.clock().nanos());
    }

    /** @param decides whether this node chooses its dictionaries */
    void tick(boolean decides) {
        // until the walk ends, the node may return to a retired dictionary
        if (!compression.isWalking()) {
            retired.removeIf(each -> !states.dictionaries().contains(each));
            expectsGain = false;
        }
        expectsGain &= decides;
        Training running = training;
        if (running != null) {
            if (!running.thread.isAlive() && (!decides || conclude(running))) {
                training = null;
            }
        } else if (!decides) {
            problem = isRequested() ? "the node has stopped choosing its dictionaries before the training" : problem;
            answeredRequests = requests.get();
        } else if (compression.isOn() && keyspace.hidden().isEmpty()) {
            beginIfDue();
        }
    }

    private void beginIfDue() {
        if (flushesSeen != flushes.get()) {
            flushesSeen = flushes.get();
            schedule.shortenPause();
        }
        List<byte[]> present = states.dictionaries();
        // The first dictionary need not wait until all values are compressed without one.
        if (compression.isWalking() && present.stream().anyMatch(each -> each.length > 0)) {
            return;
        }
        long request = requests.get();
        boolean replaces = request != answeredRequests || (!retired.isEmpty() && !keyspace.isFlushing() && keyspace.flushed().bytes() == 0);
        long saved = compression.savedBytes();
        long plain = keyspace.usedMemory() - compression.dictionaryBytes() + saved;
        var data = new TrainingSchedule.Data(plain, saved, compression.attemptedBytes(), compression.resultBytes(), present.size());
        boolean due = (replaces || schedule.isDue(data)) && !schedule.pauses(data, services.clock().nanos());
        if (!due && request == answeredRequests) {
            return;
        }
        String refusal = present.stream().anyMatch(each -> each.length > 0) ? states.refusalForUndo() : null;
        if (refusal != null) {
            problem = refusal;
            return;
        }
        // as background work, a training would never get its memory on a small node that is full
        if (memoryBytes > 0 && budget.request(MemoryConsumer.DATA, memoryBytes) != Grant.NOW) {
            problem = "a training waits for " + HumanBytes.of(memoryBytes) + " of free memory below memory-limit";
            return;
        }
        schedule.began(data);
        start(new Training(present, replaces, request));
    }

    private synchronized void start(Training begun) {
        if (!closed) {
            problem = "";
            training = begun;
            begun.thread.start();
        }
    }

    /** Returns false if the result has to wait. */
    private boolean conclude(Training ended) {
        Choice choice = ended.choice;
        if (ended.flush != flushes.get() || !Set.copyOf(ended.present).equals(Set.copyOf(states.dictionaries()))) {
            // the samples are of other data
            schedule.ended(false, services.clock().nanos());
            return true;
        }
        boolean adopted = false;
        if (choice == null) {
            problem = "the training was interrupted";
        } else if ((ended.replaces || (choice.plainBytes() > 0 && !choice.isLoss()))
                && ended.present.stream().anyMatch(each -> !Arrays.equals(each, choice.dictionary()))) {
            if (!states.adopt(choice.dictionary())) {
                return false;
            }
            adopted = true;
            expectsGain = !ended.replaces && choice.chosenBytes() < choice.presentBytes();
            adoptions.incrementAndGet();
            services.log().notice("Recompressing with a dictionary of " + choice.dictionary().length + " bytes: a sample of "
                    + choice.plainBytes() + " bytes takes " + choice.chosenBytes() + " instead of " + choice.presentBytes());
        }
        if (choice != null && ended.replaces) {
            // the present values may give the same dictionary again
            keep(choice.dictionary());
        }
        trainings.incrementAndGet();
        schedule.ended(adopted, services.clock().nanos());
        answeredRequests = ended.request;
        return true;
    }

    /** Waits for the thread, which reads the keyspace. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        Training last = training;
        if (last != null) {
            NodeThreads.join(last.thread);
        }
    }

    private final class Training {

        final List<byte[]> present;
        final boolean replaces;
        final long request;
        final long flush = flushes.get();
        final Thread thread = services.faults().threads().with(ThreadPriority.BACKGROUND).unstarted("dictionary", this::run);
        volatile @Nullable Choice choice;

        Training(List<byte[]> present, boolean replaces, long request) {
            this.present = present;
            this.replaces = replaces;
            this.request = request;
        }

        private void run() {
            RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
            budget.reserve(memoryBytes);
            try {
                byte[] trained = DictionaryTraining.train(compression.sample(random, DictionaryTraining.SAMPLE_BYTES), random);
                Trial trial = new Trial(present, trained, replaces);
                compression.sample(random, trial.sampleBytes(), trial::add);
                choice = trial.choice();
            } catch (HeldLongException _) {
                // a script is busy
            } finally {
                budget.reserve(-memoryBytes);
            }
        }
    }
}
