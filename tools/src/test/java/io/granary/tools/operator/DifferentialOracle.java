package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulation;
import io.granary.tools.operator.CountingCluster.Plan;
import io.granary.tools.operator.RedisOperator.Outage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Plays a story with strong consistency. Each reply must be right. After each action all slots must be served, unless the voters lack a
 * majority, or {@link ShardCopies} names a write that could be lost. The operator ends such a wait by starting the absent nodes.
 *
 * <p>After any other outage, the oracle plays the same story with asynchronous replication. The play fails if that cluster serves.
 */
final class DifferentialOracle {

    /** The time that a failover may take besides its node timeouts. */
    private static final int ELECTION_MS = 8000;
    /** Without a write quorum, a crashed primary waits a minute for absent nodes. */
    private static final int ASYNCHRONOUS_WAIT_MS = 60_000;

    /** An action, and the seed of its details, which a shrunk story keeps. */
    record Step(Action action, long seed) {

        @Override
        public String toString() {
            return action.toString();
        }
    }

    /** The shard waits for a node that can never return. */
    private static final class EndOfStory extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final Path folders;
    private final Plan plan;
    private final int serviceMs;
    /** The steps in which the operator has started the absent nodes. */
    private final Set<Step> stepsWithWaits = new HashSet<>();
    private final List<Step> played = new ArrayList<>();
    private final List<String> waits = new ArrayList<>();

    DifferentialOracle(Path folders, Plan plan) {
        this.folders = folders;
        this.plan = plan;
        serviceMs = (4 * plan.nodeTimeoutMs()) + ELECTION_MS;
    }

    /** Returns the reason for each outage that was allowed. */
    List<String> play(List<Step> story) throws IOException {
        Optional<Outage> outage = playWithStrongConsistency(story);
        if (outage.isPresent()) {
            Simulation.note("outage: " + outage.get().getMessage());
            Optional<String> service = playAsynchronously();
            assertThat(service).withFailMessage(() -> "No acknowledged write is at risk, but %s%nafter %s in %s%n%s".formatted(
                    outage.get().getMessage(), played.getLast(), plan, service.orElseThrow())).isEmpty();
            waits.add("asynchronous replication fails, too: " + outage.get().getMessage());
        }
        return waits;
    }

    private Optional<Outage> playWithStrongConsistency(List<Step> story) throws IOException {
        try (CountingCluster cluster = new CountingCluster(folders, plan, true)) {
            RedisOperator operator = new RedisOperator(cluster, slots -> requireServiceOrReason(cluster, slots));
            try {
                for (Step step : story) {
                    played.add(step);
                    perform(operator, step);
                }
                requireService(cluster, cluster.slots(), serviceMs);
            } catch (EndOfStory _) {
                Simulation.note("the story ends, because the wait is for a lost directory");
            } catch (Outage outage) {
                return Optional.of(outage);
            } finally {
                requireRightReplies(cluster);
            }
            return Optional.empty();
        }
    }

    private static void perform(RedisOperator operator, Step step) throws IOException {
        Simulation.note("action: " + step);
        operator.perform(step.action, new SplittableRandom(step.seed));
    }

    private void requireRightReplies(CountingCluster cluster) {
        assertThat(cluster.counters().wrongReplies()).as("wrong replies in %s", plan).isEmpty();
        assertThat(Simulation.lines()).filteredOn(line -> line.text().contains("\tat ")).as("logged faults").isEmpty();
    }

    private void requireServiceOrReason(CountingCluster cluster, Collection<Integer> slots) {
        List<Integer> required = new ArrayList<>(slots);
        List<String> reasons = excuse(cluster, required);
        requireService(cluster, required, serviceMs);
        if (!reasons.isEmpty()) {
            reasons.forEach(reason -> Simulation.note("a wait is justified: " + reason));
            waits.addAll(reasons);
            // a shard that should wait, but serves, shows its loss
            cluster.counters().unserved(slots, plan.nodeTimeoutMs() + ShardCopies.SETTLE_MS);
            stepsWithWaits.add(played.getLast());
            cluster.start(cluster.switchedOff());
            if (!excuse(cluster, required).isEmpty()) {
                throw new EndOfStory();
            }
            requireService(cluster, slots, serviceMs);
        }
        requireRightReplies(cluster);
    }

    /** Removes the slots that may wait, and returns the reasons. */
    private List<String> excuse(CountingCluster cluster, List<Integer> slots) {
        List<Member> voters = cluster.shards().stream().map(ShardCopies::primary).toList();
        List<Member> absent = voters.stream().filter(voter -> !voter.isRunning()).toList();
        if (2 * absent.size() >= voters.size()) {
            slots.clear();
            return List.of("the voters " + voters + " have no majority without " + absent);
        }
        List<String> reasons = new ArrayList<>();
        for (ShardCopies shard : cluster.shards()) {
            shard.writeAtRisk().ifPresent(write -> {
                reasons.add(write);
                slots.removeAll(plan.fullCoverage() ? cluster.slots() : cluster.slotsOf(shard));
            });
        }
        return Collections.unmodifiableList(reasons);
    }

    private static void requireService(CountingCluster cluster, Collection<Integer> slots, int timeoutMs) {
        Map<Integer, String> unserved = cluster.counters().unserved(slots, timeoutMs);
        if (!unserved.isEmpty()) {
            throw new Outage("these slots take no writes for " + timeoutMs + " ms: " + unserved);
        }
    }

    /** Describes the service, if this cluster gets through all steps that the other one has begun. */
    private Optional<String> playAsynchronously() throws IOException {
        try (CountingCluster cluster = new CountingCluster(folders, plan, false)) {
            for (Step step : played) {
                perform(new RedisOperator(cluster, slots -> {
                    if (stepsWithWaits.contains(step)) {
                        cluster.counters().unserved(slots, plan.nodeTimeoutMs() + ShardCopies.SETTLE_MS);
                        cluster.start(cluster.switchedOff());
                    }
                    requireService(cluster, slots, serviceMs + ASYNCHRONOUS_WAIT_MS);
                }), step);
            }
            List<String> losses = cluster.counters().wrongReplies();
            return Optional.of("Asynchronous replication serves " + (losses.isEmpty() ? "without a loss" : "but " + losses.getFirst()));
        } catch (Outage outage) {
            Simulation.note("outage with asynchronous replication: " + outage.getMessage());
            return Optional.empty();
        }
    }
}
