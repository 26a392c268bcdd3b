package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.gossip.ClusterView;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Cuts off a machine with a primary and a replica of another shard. The first shard then needs an election, and the second an exclusion.
 */
record LostMachine(PlayCluster cluster, Silences silences) {

    /** Leaves no key. */
    private static final String WRITE = "redis.call('SET', KEYS[1], 1) return redis.call('DEL', KEYS[1])";
    private static final int TIMEOUTS_MAX = 3;

    /** A shard before the cut, and a key in one of its slots. */
    private record Shard(List<Integer> ports, String key) {

        boolean takesWrite(List<Integer> unreachable) {
            return ports.stream().filter(port -> !unreachable.contains(port))
                    .anyMatch(port -> tryAsk(port, "EVAL", WRITE, "1", key).equals("1"));
        }

        /** With this quorum, no primary goes on alone. */
        boolean needsZones() {
            return ports.stream().anyMatch(Health::needsZones);
        }
    }

    /** Cuts off the machine of a primary for a random time. */
    void forAWhile(int primary) {
        cutOff(machineOf(primary), () -> Pause.ms(ThreadLocalRandom.current().nextInt(TIMEOUTS_MAX * nodeTimeoutMs())));
    }

    /**
     * Cuts off the machine of a primary until each shard has taken a write. No other step may run. Throws an exception if the cluster
     * does not go on although it may exclude a replica.
     */
    void untilAllShardsWrite(int primary) {
        List<Shard> shards = cluster.runningViews().filter(view -> !view.ownedBy(view.myself()).isEmpty()).map(this::shardOf).toList();
        List<Integer> machine = machineOf(primary);
        // A cluster that follows a server takes no writes. A write may exclude a replica whose disk is still full.
        if (!cluster.hasMajorityWithout(machine)
                || !shards.stream().allMatch(shard -> shard.ports().size() > 1 && shard.takesWrite(List.of())) || !cluster.isCalm()) {
            forAWhile(primary);
            return;
        }
        long seconds = PlayCluster.WAIT_SECONDS + TimeUnit.MILLISECONDS.toSeconds(nodeTimeoutMs());
        cutOff(machine, () -> {
            for (Shard shard : shards) {
                if (!cluster.await(seconds, () -> shard.takesWrite(machine) || shard.needsZones())) {
                    throw new IllegalStateException("the shard " + shard.ports() + " takes no write without " + machine
                            + cluster.describe());
                }
            }
            Simulation.note("all shards have gone on without the machine");
        });
    }

    private Shard shardOf(ClusterView ofPrimary) {
        String key = IntStream.iterate(0, i -> i + 1).mapToObj(i -> "machine:" + i)
                .filter(each -> ofPrimary.isMine(Slot.of(each.getBytes(StandardCharsets.US_ASCII)))).findFirst().orElseThrow();
        return new Shard(cluster.shardOfNode(ofPrimary.myself().knownPort()), key);
    }

    /** The primary is alone on its machine if no other shard has a replica. */
    private List<Integer> machineOf(int primary) {
        List<Integer> replicas = cluster.memberPorts().stream()
                .filter(port -> cluster.shardOfNode(port).indexOf(port) > 0
                        && !cluster.shardOfNode(port).contains(primary)).toList();
        return replicas.isEmpty() ? List.of(primary) : List.of(primary, replicas.get(ThreadLocalRandom.current().nextInt(replicas.size())));
    }

    private void cutOff(List<Integer> machine, Runnable meanwhile) {
        Simulation.note("the machine with " + machine + " is cut off");
        silences.separate(machine, cluster.ports().stream().filter(port -> !machine.contains(port)).toList(), meanwhile);
    }

    private int nodeTimeoutMs() {
        return cluster.conditions().nodeTimeoutMs();
    }
}
