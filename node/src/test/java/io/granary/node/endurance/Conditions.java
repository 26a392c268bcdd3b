package io.granary.node.endurance;

import io.granary.node.embedded.ClusterPlan.Voting;
import io.granary.node.endurance.feature.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * How a cluster and its clients are set up for one play.
 *
 * @param voting who votes at the beginning
 * @param directives beside those of the course
 * @param restMs between two requests, a client rests for at most so long for each client of the play; 0 for the shortest rest
 * @param opening before all steps, the primary of this step's slot falls silent, and a replica has to replace it; null for no such check
 */
record Conditions(
        Course course, Voting voting, int shards, int replicasEach, int nodeTimeoutMs, List<String> directives, int restMs, Step opening) {

    static final int USUAL_TIMEOUT_MS = 3000;
    static final int DEFAULT_TIMEOUT_MS = 15_000;
    /** With fewer shards, the other owners are no majority that could replace a silent primary. */
    private static final int SHARDS_FOR_ELECTIONS = 3;

    /** So long that no node counts as failed because the machine of the test is busy. */
    private static final int CALM_TIMEOUT_MS = 60_000;
    /** Each row has a directive and some values. No value takes back a promise. */
    private static final List<List<String>> CHOICES = List.of(
            List.of("--io-threads", "1", "2", "3"),
            List.of("--repl-backlog-size", "16kb", "1mb"),
            List.of("--repl-diskless-sync", "yes", "no"),
            List.of("--repl-diskless-load", "swapdb", "disabled", "on-empty-db"),
            List.of("--aof-use-rdb-preamble", "yes", "no"),
            List.of("--auto-aof-rewrite-min-size", "8kb", "64mb"),
            List.of("--cluster-require-full-coverage", "yes", "no"));
    /** These let a few keys behave as many do: snapshots take time, several threads apply and load, and compaction has work. */
    private static final List<List<String>> SCALES = List.of(
            List.of("--rdb-key-save-delay", "0", "500", "2000", "2000"),
            List.of("--parallel-apply-bytes", "1", "200", "32kb"),
            List.of("--key-load-delay", "0", "0", "300"),
            List.of("--loading-process-events-interval-bytes", "1kb", "1kb", "2mb"),
            List.of("--active-defrag-ignore-bytes", "1", "1", "4mb"),
            List.of("--active-defrag-max-scan-fields", "10", "1000"));
    private static final List<Integer> SHARDS = List.of(1, 2, 3, 3, 3, 3, 3, 4, 5);
    private static final List<Integer> SHARDS_WITH_NAMED_VOTERS = List.of(1, 1, 1, 2, 2, 2, 3, 4);
    private static final int MANY_SHARDS = 30;
    /** A replica hides what the disk of its primary has lost. */
    private static final List<Integer> REPLICAS = List.of(0, 1, 1, 1, 2, 2);
    /** The time of a play grows faster than the number of its nodes. */
    private static final int NODES_MAX = 10;
    private static final List<Integer> RESTS_MS = List.of(3, 10, 10, 30, 30);
    /** The time of a play also grows with its virtual time, so a short timeout gives more elections for it. */
    private static final List<Integer> TIMEOUTS_MS = List.of(1000, 1000, USUAL_TIMEOUT_MS);
    private static final String DATABASES = "--cluster-databases";
    private static final int PLAYS_PER_PLAIN = 3;
    private static final int PLAYS_PER_SHORT_TIMEOUT = 3;
    private static final int PLAYS_PER_OPENING = 4;
    private static final int NAMED_PLAYS_PER_WITNESS = 4;

    /** The conditions of all plays in real time. */
    static Conditions usual(Course course, List<Step> steps) {
        return new Conditions(course, usualVoting(course), SHARDS_FOR_ELECTIONS, 1,
                course.isPlanned() ? CALM_TIMEOUT_MS : USUAL_TIMEOUT_MS, List.of(), 0, course.isPlanned() ? null : steps.getFirst());
    }

    /** So many primaries that each asks only some voters for promises. The play begins with an election. */
    static Conditions ofManyPrimaries(List<Step> steps) {
        return new Conditions(Course.WITH_FILES, usualVoting(Course.WITH_FILES), MANY_SHARDS, 1, USUAL_TIMEOUT_MS,
                List.of(), RESTS_MS.getLast(), steps.getFirst());
    }

    static Conditions random(Course course, List<Step> steps, List<Feature> features, RandomGenerator random) {
        List<String> directives = new ArrayList<>(choose(SCALES, random));
        // some plays with the default settings have no other ones at all
        boolean plain = course.hasRedisDefaults() && random.nextInt(PLAYS_PER_PLAIN) == 0;
        if (!plain) {
            directives.addAll(choose(CHOICES, random));
        }
        if (!plain && !course.isPlanned() && random.nextInt(PLAYS_PER_SHORT_TIMEOUT) == 0) {
            directives.addAll(List.of("--repl-ping-replica-period", "1", "--repl-timeout", "3"));
        }
        if (course == Course.WITHOUT_QUORUM && random.nextBoolean()) {
            directives.addAll(List.of("--appendfsync", "always"));
        }
        if (!plain && features.stream().allMatch(Feature::worksInAnyDatabase) && random.nextBoolean()) {
            directives.addAll(List.of(DATABASES, "2"));
        }
        Voting voting = voting(course, random);
        int shards = switch (voting) {
            case OWNERS -> any(SHARDS, random);
            case NAMED -> any(SHARDS_WITH_NAMED_VOTERS, random);
            case WITNESS -> 1;
        };
        int fewest = course.reliesOnMemory() || features.stream().anyMatch(Feature::needsReplicas) ? 1 : 0;
        int replicasEach = Math.clamp(any(REPLICAS, random), fewest, NODES_MAX / shards - 1);
        if (voting != Voting.OWNERS && shards < SHARDS_FOR_ELECTIONS) {
            replicasEach = voting == Voting.NAMED && shards == 1 ? 2 : 1;
        }
        boolean elects = replicasEach > 0 && (voting != Voting.OWNERS || shards >= SHARDS_FOR_ELECTIONS);
        boolean opens = !course.isPlanned() && elects && random.nextInt(PLAYS_PER_OPENING) == 0;
        int nodeTimeoutMs = plain ? DEFAULT_TIMEOUT_MS : course.isPlanned() ? CALM_TIMEOUT_MS : any(TIMEOUTS_MS, random);
        return new Conditions(course, voting, shards, replicasEach, nodeTimeoutMs, directives, any(RESTS_MS, random),
                opens ? steps.getFirst() : null);
    }

    private static Voting voting(Course course, RandomGenerator random) {
        boolean named = VoterChanges.areNamed(random.nextBoolean());
        // without a quorum, clients WAIT for all other nodes, and cannot tell a witness from a replica that is late
        boolean witness = random.nextInt(NAMED_PLAYS_PER_WITNESS) == 0 && course.hasQuorum();
        return !named ? Voting.OWNERS : witness ? Voting.WITNESS : Voting.NAMED;
    }

    /** The last release cannot count named voters. */
    private static Voting usualVoting(Course course) {
        return VoterChanges.areNamed(false) && course != Course.WITH_LAST_RELEASE ? Voting.NAMED : Voting.OWNERS;
    }

    /** The database that the clients use. */
    int database() {
        return directives.contains(DATABASES) ? 1 : 0;
    }

    private static List<String> choose(List<List<String>> rows, RandomGenerator random) {
        List<String> directives = new ArrayList<>();
        rows.forEach(row -> directives.addAll(List.of(row.getFirst(), row.get(random.nextInt(1, row.size())))));
        return directives;
    }

    private static int any(List<Integer> values, RandomGenerator random) {
        return values.get(random.nextInt(values.size()));
    }
}
