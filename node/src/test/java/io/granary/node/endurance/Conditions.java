package io.granary.node.endurance;

import io.granary.node.endurance.feature.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * How a cluster and its clients are set up for one play.
 *
 * @param directives beside those that the promises need
 * @param restMs between two requests, a client rests for at most so long for each client of the play; 0 for the shortest rest
 * @param opening before all steps, the primary of this step's slot falls silent, and a replica has to replace it; null for no such check
 */
record Conditions(Course course, int replicasEach, List<String> directives, int restMs, Step opening) {

    /** Each row has a directive and some values. No value takes back a promise. */
    private static final List<List<String>> CHOICES = List.of(
            List.of("--io-threads", "1", "2", "3"),
            List.of("--repl-backlog-size", "16kb", "1mb"),
            List.of("--repl-diskless-sync", "yes", "no"),
            List.of("--repl-diskless-load", "swapdb", "disabled", "on-empty-db"),
            List.of("--aof-use-rdb-preamble", "yes", "no"),
            List.of("--auto-aof-rewrite-min-size", "8kb", "64mb"),
            List.of("--cluster-require-full-coverage", "yes", "no"));
    /** A replica hides what the disk of its primary has lost. */
    private static final List<Integer> REPLICAS = List.of(0, 0, 1, 1, 1, 2);
    private static final List<Integer> RESTS_MS = List.of(3, 10, 30);
    private static final int PLAYS_PER_OPENING = 4;

    /** The conditions of all plays in real time. */
    static Conditions usual(Course course, List<Step> steps) {
        return new Conditions(course, 1, List.of(), 0, course == Course.PLANNED ? null : steps.getFirst());
    }

    static Conditions random(Course course, List<Step> steps, List<Feature> features, RandomGenerator random) {
        List<String> directives = new ArrayList<>();
        CHOICES.forEach(row -> directives.addAll(List.of(row.getFirst(), row.get(random.nextInt(1, row.size())))));
        int fewest = course == Course.WITHOUT_FILES || features.stream().anyMatch(Feature::needsReplicas) ? 1 : 0;
        int replicasEach = Math.max(fewest, REPLICAS.get(random.nextInt(REPLICAS.size())));
        Step opening = replicasEach > 0 && random.nextInt(PLAYS_PER_OPENING) == 0 ? usual(course, steps).opening : null;
        return new Conditions(course, replicasEach, directives, RESTS_MS.get(random.nextInt(RESTS_MS.size())), opening);
    }
}
