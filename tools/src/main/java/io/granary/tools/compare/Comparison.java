package io.granary.tools.compare;

import io.granary.gossip.Backoff;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Reason;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Together;
import io.granary.tools.compare.Plan.Gap;
import io.granary.tools.compare.Plan.Job;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a comparison. Both nodes of a job list their keys slot by slot, and each listed key is compared, batch by batch. If a job
 * fails, the run makes a new plan, and goes on with the slots that are not complete. It gives up after a timeout without any progress.
 */
public final class Comparison {

    private static final int JOBS_AT_ONCE = 8;
    private static final long PAUSE_MS = 250;
    private static final long FIRST_WAIT_MS = 2000;
    private static final Backoff POLL_MS = new Backoff(1, 64);

    private record Place(String subject, int slot) {}

    private final Supplier<Plan> planner;
    private final int timeoutMs;
    private final long largestBytes;
    private final NamedKeys differing;
    private final NamedKeys undecided;
    /** The complete slots of each subject. */
    private final Map<String, SlotSet> done = new ConcurrentHashMap<>();
    /** The most steps that an attempt has taken within one slot. */
    private final Map<Place, Long> furthest = new ConcurrentHashMap<>();
    private final List<Gap> gaps = new CopyOnWriteArrayList<>();
    private final AtomicLong keys = new AtomicLong();
    private final StopSign stop = new StopSign();
    private volatile Plan plan = new Plan(List.of(), List.of(), SlotSet.EMPTY);
    private volatile Deadline withoutProgress;

    /**
     * @param planner asks the nodes for their roles and slots
     * @param largestBytes the memory of the largest value that the nodes read
     * @param limit how many keys are named
     */
    public Comparison(Supplier<Plan> planner, int timeoutMs, long largestBytes, int limit) {
        this.planner = planner;
        this.timeoutMs = timeoutMs;
        this.largestBytes = largestBytes;
        differing = new NamedKeys(limit);
        undecided = new NamedKeys(limit);
        withoutProgress = Deadline.inMs(timeoutMs);
    }

    /** Compares all that it can. Fails only if a node refuses the comparison for good. */
    public void run() throws IOException {
        round();
        while (!gaps.isEmpty() && !withoutProgress.passed()) {
            Deadline.pause(PAUSE_MS);
            round();
        }
    }

    private void round() throws IOException {
        plan = planner.get();
        gaps.clear();
        gaps.addAll(plan.gaps());
        Queue<Job> jobs = new ConcurrentLinkedQueue<>(plan.jobs().stream().filter(job -> !left(job).isEmpty()).toList());
        Together.run(Collections.nCopies(Math.min(JOBS_AT_ONCE, jobs.size()), () -> work(jobs)), stop);
    }

    private void work(Queue<Job> jobs) throws IOException {
        for (Job job = jobs.poll(); job != null && !stop.isSet(); job = jobs.poll()) {
            try (ComparedNode source = new ComparedNode(job.source(), left(job));
                    ComparedNode copy = new ComparedNode(job.copy(), left(job))) {
                walk(job, source, copy);
            } catch (ComparedNode.Refusal refusal) {
                throw refusal;
            } catch (IOException failure) {
                gaps.add(new Gap(left(job), Reason.of(failure)));
            }
        }
    }

    private SlotSet left(Job job) {
        return job.slots().minus(done.getOrDefault(job.subject(), SlotSet.EMPTY));
    }

    /** The copy lists a slot after the source, mostly for the same batch. So a key that both have is usually compared once. */
    private void walk(Job job, ComparedNode source, ComparedNode copy) throws IOException {
        int slot = copy.unlisted().next(0);
        long step = 0;
        long waitMs = Math.min(FIRST_WAIT_MS, timeoutMs);
        while (!copy.unlisted().isEmpty() && !stop.isSet()) {
            List<Key> ofSource = copy.unlisted().equals(source.unlisted()) ? source.list(SlotSet.EMPTY) : List.of();
            List<Key> listed = Stream.concat(ofSource.stream(), copy.list(source.unlisted()).stream()).distinct()
                    .sorted(Comparator.comparingInt(Key::slot)).toList();
            listed.stream().filter(Key::isCut).forEach(key -> note(job, key, Verdict.LONG_NAME));
            List<Key> batch = listed.stream().filter(key -> !key.isCut()).toList();
            if (!batch.isEmpty()) {
                waitMs = compare(job, source, copy, batch, waitMs);
            }
            step = copy.unlisted().next(0) == slot ? step + 1 : 0;
            slot = copy.unlisted().next(0);
            noteProgress(new Place(job.subject(), slot), step);
            keys.addAndGet(ofSource.size());
            done.merge(job.subject(), job.slots().minus(copy.unlisted()), SlotSet::plus);
        }
    }

    /** A slot begins again after a failure. Only steps beyond the earlier attempts count, so that a lasting failure ends the run. */
    private void noteProgress(Place place, long step) {
        if (step == 0 || step > furthest.getOrDefault(place, 0L)) {
            furthest.put(place, step);
            withoutProgress = Deadline.inMs(timeoutMs);
        }
    }

    /**
     * A copy that lacks the marks is behind, or will never get them. So each further attempt waits twice as long, and the last one for the
     * whole timeout. A wait begins after the last mark. Returns the wait that was long enough, with which the next batch begins.
     */
    private long compare(Job job, ComparedNode source, ComparedNode copy, List<Key> batch, long firstWaitMs) throws IOException {
        for (long waitMs = firstWaitMs; !stop.isSet(); waitMs = Math.min(2 * waitMs, timeoutMs)) {
            long token = ThreadLocalRandom.current().nextLong();
            copy.expect(token, largestBytes, batch);
            source.expect(token, largestBytes, batch);
            List<Frame> ofSource = source.mark();
            List<Frame> ofCopy = await(copy, Deadline.inMs(waitMs));
            if (ofCopy != null) {
                for (int i = 0; i < batch.size(); i++) {
                    note(job, batch.get(i), Verdict.of(ofSource.get(i).text(), ofCopy.get(i).text()));
                }
                return waitMs;
            }
            if (waitMs == timeoutMs || planner.get().jobs().stream().noneMatch(job::hasNodesOf)) {
                break;
            }
        }
        throw new IOException("node " + job.copy().address() + " does not get the latest changes of " + job.source().address());
    }

    private static @Nullable List<Frame> await(ComparedNode copy, Deadline attempt) throws IOException {
        List<Frame> digests = copy.digests();
        for (long pauseMs = POLL_MS.first(); digests == null && !attempt.passed(); pauseMs = POLL_MS.after(pauseMs)) {
            Deadline.pause(pauseMs);
            digests = copy.digests();
        }
        return digests;
    }

    private void note(Job job, Key key, Verdict verdict) {
        if (verdict != Verdict.EQUAL) {
            (verdict.isUndecided() ? undecided : differing)
                    .add(new NamedKeys.Entry(key, verdict, job.source().address(), job.copy().address()));
        }
    }

    /** The latest plan. */
    public Plan plan() {
        return plan;
    }

    /** The part of the slots that is complete, from 0 to 1. */
    public double share() {
        List<Job> jobs = plan.jobs();
        double all = jobs.stream().mapToInt(job -> job.slots().size()).sum();
        return all == 0 ? 0 : 1 - jobs.stream().mapToInt(job -> left(job).size()).sum() / all;
    }

    /** How many keys of the sources were compared, once for each copy. */
    public long keys() {
        return keys.get();
    }

    public NamedKeys differing() {
        return differing;
    }

    /** The keys that could not be compared. */
    public NamedKeys undecided() {
        return undecided;
    }

    /** What the last round has left out. */
    public List<Gap> gaps() {
        return List.copyOf(gaps);
    }
}
