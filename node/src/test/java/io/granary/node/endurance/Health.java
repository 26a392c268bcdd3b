package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.node.endurance.feature.Pause;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** What the members of a cluster tell an operator about their replication. */
record Health(List<Integer> ports) {

    private static final Pattern ONLINE = Pattern.compile("port=(\\d+),state=online,offset=(\\d+)");

    /**
     * Whether both ends of each link of replication say that it is up. Each replica then has what its primary had a moment ago. With a
     * quorum, it also knows that it counts, because the primary tells that in its log.
     */
    boolean isInStep() {
        boolean zones = ports.stream().anyMatch(Health::needsZones);
        // a witness has no replica
        return isInStep((counted, online) -> zones && online > 0 ? counted > 0 : counted.equals(online));
    }

    /** As {@link #isInStep}, but one counted replica is enough. With {@code cluster-promise zones}, some replicas never count. */
    boolean isReplaceable() {
        return isInStep((counted, _) -> counted > 0);
    }

    /** Whether the node has {@code cluster-promise zones}. */
    static boolean needsZones(int port) {
        return tryAsk(port, "INFO", "promise").contains("write_quorum:zones");
    }

    /** @param enough tests the numbers of the counted and of the online replicas of a primary */
    private boolean isInStep(BiPredicate<Long, Long> enough) {
        long unclaimedReplicas = 0;
        for (int port : ports) {
            String replication = tryAsk(port, "INFO", "replication");
            long online = offsetsOfReplicas(replication).count();
            if (replication.contains("master_link_status:up")) {
                unclaimedReplicas++;
            } else if (replication.contains("role:master")
                    && numbers(replication, "write_quorum_replicas:").allMatch(counted -> enough.test(counted, online))
                    && numbers(replication, "master_repl_offset:").allMatch(offset -> replicasReach(port, offset))) {
                unclaimedReplicas -= online;
            } else {
                return false;
            }
        }
        return unclaimedReplicas == 0;
    }

    /** Whether each node is a replica in sync, or a primary that counts a replica for its quorum. */
    boolean isReplicated() {
        return ports.stream().map(port -> tryAsk(port, "INFO", "replication"))
                .allMatch(text -> text.contains("master_link_status:up") || numbers(text, "write_quorum_replicas:").anyMatch(n -> n > 0));
    }

    private boolean replicasReach(int port, long offset) {
        return Pause.until(() -> offsetsOfReplicas(tryAsk(port, "INFO", "replication")).allMatch(reached -> reached >= offset),
                TimeUnit.SECONDS.toMillis(PlayCluster.WAIT_SECONDS), Pause::afterAttempt);
    }

    /** Leaves out a node that is no member any more. If it has lost its power, its link stays for {@code repl-timeout}. */
    private LongStream offsetsOfReplicas(String replication) {
        return ONLINE.matcher(replication).results().filter(replica -> ports.contains(Integer.valueOf(replica.group(1))))
                .mapToLong(replica -> Long.parseLong(replica.group(2)));
    }

    /** The numbers that follow a label in a text. */
    static LongStream numbers(String text, String label) {
        return Pattern.compile(label + "(\\d+)").matcher(text).results().mapToLong(match -> Long.parseLong(match.group(1)));
    }
}
