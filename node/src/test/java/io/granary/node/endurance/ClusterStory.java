package io.granary.node.endurance;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A cluster goes through a sequence of steps while the clients of some features use it. At the end, the cluster has to be whole
 * again, and have all writes that its {@link Course} promises.
 *
 * <p>A play may begin with a silence of a primary that outlasts the node timeout. It fails if no replica is elected.
 */
final class ClusterStory {

    private static final long REPLY_MS_MAX = 30_000;
    /** The clients work for so long before the first step. */
    private static final int FIRST_STEP_MS = 300;
    /** Steps that have begun may go on for so long before the faults end. */
    private static final int LAST_STEP_MS = 300;
    /** No simulated step begins later. Steps that wait for each other take long. */
    private static final long STEPS_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    private final Conditions conditions;
    private final PlayCluster cluster;
    private final Director director;
    private final List<Feature> features;
    private final int restMsMax;
    private final List<String> problems = Collections.synchronizedList(new ArrayList<>());
    /** When each step began, to compare it with the logs of the nodes. */
    private final List<String> timeline = new ArrayList<>();
    /** How many clients have not finished a request yet. */
    private final AtomicInteger unserved = new AtomicInteger();
    private volatile boolean over;

    private ClusterStory(Conditions conditions, List<Feature> features) {
        this.conditions = conditions;
        this.features = features;
        restMsMax = conditions.restMs() * features.stream().mapToInt(feature -> feature.workers().size()).sum();
        if (Simulation.isRunning()) {
            GossipWatch.begin(this::note);
        }
        cluster = new PlayCluster(conditions, features.stream().flatMap(feature -> feature.directives().stream()).toList());
        director = new Director(cluster);
    }

    /** Plays the steps, and closes the features. Returns what was wrong; the folder then has the files and logs of the nodes. */
    static List<String> play(Path folder, Conditions conditions, List<Feature> features, List<Step> steps) throws IOException {
        try {
            ClusterStory story = new ClusterStory(conditions, features);
            try (story.cluster) {
                long begun = System.nanoTime();
                story.play(steps);
                System.out.printf("%d steps in %d s, %d elections during a silence, features %s%n", story.timeline.size(),
                        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun), story.director.silences().elections(),
                        features.stream().map(feature -> feature.getClass().getSimpleName()).toList());
                if (!story.problems.isEmpty()) {
                    story.cluster.keepFiles(folder);
                    Files.write(folder.resolve("steps"), story.timeline);
                }
            }
            return List.copyOf(story.problems);
        } finally {
            features.forEach(Feature::close);
        }
    }

    private void play(List<Step> steps) throws IOException {
        note(cluster.complete());
        if (problems.isEmpty()) {
            features.forEach(feature -> ask(feature, Feature::begin));
        }
        if (problems.isEmpty()) {
            takeWhileClientsWork(steps);
        }
        FinalChecks checks = new FinalChecks(cluster);
        if (problems.isEmpty() && Simulation.isRunning()) {
            // a node notices only at its next ping that a peer has lost its power, and so its half of their connection
            Pause.ms(Conditions.USUAL_TIMEOUT_MS);
            FailoverOrders.awaitEnd();
            note(cluster.repair());
        }
        if (problems.isEmpty() && Simulation.isRunning()) {
            note(checks.awaitEndOfMoves());
        }
        if (problems.isEmpty()) {
            features.forEach(feature -> ask(feature, Feature::check));
            note(checks.compareReplicas());
            note(checks.findOpenSlots());
        }
        if (problems.isEmpty() && Simulation.isRunning()) {
            Situations.noteWork(cluster);
            if (features.stream().allMatch(Feature::leavesDataAtRest)) {
                note(checks.restartAll());
            }
        }
        note(checks.loggedFault());
        if (Simulation.isRunning()) {
            note(new LoggedElections(conditions).findFault());
            note(new LoggedHistories().findFault());
        }
        if (problems.isEmpty() && Simulation.isRunning()) {
            note(checks.findLeakedBuffers());
        }
    }

    private void takeWhileClientsWork(List<Step> steps) {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                features.forEach(feature -> feature.workers().forEach(worker -> threads.execute(() -> work(feature, worker))));
                if (Simulation.isRunning()) {
                    threads.execute(() -> note(new SyncWatch(cluster).watch(() -> over)));
                }
                Pause.ms(FIRST_STEP_MS);
                if (conditions.opening() != null) {
                    replacePrimary(cluster.usedSlot(conditions.opening()), conditions.opening().silence());
                }
                long endNanos = System.nanoTime() + STEPS_NANOS_MAX;
                for (Step step : steps) {
                    if (!problems.isEmpty() || (Simulation.isRunning() && System.nanoTime() - endNanos > 0)) {
                        break;
                    }
                    timeline.add(LocalTime.now(ZoneId.systemDefault()) + " " + step + " of " + cluster.ports());
                    threads.execute(() -> take(step));
                    Pause.ms(step.pauseMs() + (step.kind() == Step.Kind.LONG_SILENCE ? conditions.nodeTimeoutMs() : 0));
                    director.turns().awaitFree();
                }
                Pause.ms(LAST_STEP_MS);
                director.turns().together(() -> note(cluster.repair()));
                awaitFirstRequests();
            } finally {
                over = true;
            }
        }
    }

    /** The faults may have kept a client waiting from its first request on. */
    private void awaitFirstRequests() {
        long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REPLY_MS_MAX);
        for (int attempt = 0; needsMoreWork() && problems.isEmpty() && System.nanoTime() - endNanos < 0; attempt++) {
            Pause.afterAttempt(attempt);
        }
    }

    private boolean needsMoreWork() {
        return unserved.get() > 0 || features.stream().anyMatch(Feature::needsMoreWork);
    }

    private void replacePrimary(int slot, Silence silence) {
        timeline.add(LocalTime.now(ZoneId.systemDefault()) + " " + silence + " of the primary of slot " + slot);
        note(director.silences().replacePrimary(slot, silence));
    }

    /** An exception would only end the thread of the step, and the play would pass without it. */
    private void take(Step step) {
        try {
            director.take(step);
        } catch (RuntimeException failure) {
            note("the step " + step + " has failed: " + failure);
        }
    }

    private void note(String problem) {
        if (problem != null) {
            Simulation.note(problem);
            problems.add(problem);
        }
    }

    private interface Question {
        void ask(Feature feature, ClusterClient client) throws IOException;
    }

    /** Lets a feature begin or check while the cluster is whole. */
    private void ask(Feature feature, Question question) {
        try (ClusterClient client = newClient(cluster.memberPorts(), () -> false)) {
            question.ask(feature, client);
        } catch (IOException | RuntimeException | AssertionError failure) {
            note(described(feature, failure));
        }
    }

    private ClusterClient newClient(List<Integer> ports, BooleanSupplier givesUp) {
        return new ClusterClient(ports, cluster.usedSlots(), REPLY_MS_MAX, givesUp).in(conditions.database());
    }

    /** A failure, and the line of the feature where it appeared. */
    private static String described(Feature feature, Throwable failure) {
        String name = feature.getClass().getName();
        return feature.getClass().getSimpleName() + ": " + failure + Stream.of(failure.getStackTrace())
                .filter(place -> place.getClassName().startsWith(name)).findFirst().map(place -> " at " + place).orElse("");
    }

    private void rest() {
        Pause.ms(ThreadLocalRandom.current().nextInt(restMsMax + 1) + 1);
        if (Simulation.isRunning()) {
            Moments.restWhileQuiet();
        }
    }

    /** Lets one client work until the end of the steps. It connects again when its connection has ended. */
    private void work(Feature feature, Feature.Worker worker) {
        boolean worked = false;
        unserved.incrementAndGet();
        while (!over && problems.isEmpty()) {
            try (ClusterClient client = newClient(cluster.ports(), () -> over)) {
                while (!over) {
                    worker.work(client);
                    unserved.addAndGet(worked ? 0 : -1);
                    worked = true;
                    rest();
                }
            } catch (IOException | UncheckedIOException failure) {
                // the node has ended, and the last request may have run or not
                boolean noticed = feature.outlivesPlannedChanges() || failure instanceof ClusterClient.UnconfirmedException;
                if (!over && conditions.course().isPlanned() && noticed) {
                    problems.add(feature.getClass().getSimpleName() + " has noticed a planned change: " + failure);
                }
                rest();
            } catch (RuntimeException | AssertionError broken) {
                note(described(feature, broken));
            }
        }
        if (!worked && problems.isEmpty()) {
            problems.add(feature.getClass().getSimpleName() + " has a client that has never finished a request");
        }
    }
}
