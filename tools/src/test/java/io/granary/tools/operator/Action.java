package io.granary.tools.operator;

import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A step in the story of a {@link RedisOperator}. It names nodes by their roles, so that it means the same in another cluster. */
sealed interface Action {

    /** Longer than a shard needs to settle. */
    Rest LONG_REST = new Rest(ShardCopies.SETTLE_MS + 700);

    /** How a process ends. */
    enum Ending { SHUTDOWN, KILL, POWER_CUT }

    /** The primary of a shard if the rank is 0, or else one of its running replicas, counted from the oldest. */
    record Role(int shard, int rank) {

        static Role primary(int shard) {
            return new Role(shard, 0);
        }

        static Role oldestReplica(int shard) {
            return new Role(shard, 1);
        }

        @Override
        public String toString() {
            return (rank == 0 ? "primary" : "replica " + rank) + " of shard " + shard;
        }
    }

    record Rest(int ms) implements Action {}

    record AddReplica(int shard, boolean besidePrimary) implements Action {}

    /** A new primary gets one slot. */
    record AddShard(boolean withReplica) implements Action {}

    /** No node is told to forget this one. */
    record SwitchOff(Role node, Ending ending) implements Action {}

    /** All nodes on the machine of this one lose power, and stay off. */
    record LoseMachine(Role node) implements Action {}

    /** The node starts empty at the same address, and is added to its shard again. No node is told to forget its old ID. */
    record LoseDirectory(Role node) implements Action {}

    record Restart(Role node, Ending ending, int downMs) implements Action {}

    /** The running nodes end at once, and all but the missing ones start again. */
    record RestartAll(Ending ending, List<Role> missing, boolean newAddresses) implements Action {}

    /** As {@link RestartAll} after a shutdown of one node after the other. */
    record RestartAllInTurn(int gapMs, List<Role> missing, boolean newAddresses) implements Action {}

    /** All nodes that are off start again. */
    record SwitchOn() implements Action {}

    record Failover(int shard) implements Action {}

    /** A replica runs a slow command. */
    record BusyReplica(int shard, int ms) implements Action {}

    /** The shard gets a slot of another one. */
    record Reshard(int shard) implements Action {}

    /** As {@link Reshard}, but it is interrupted after so many commands. The operator then fixes the slot. */
    record InterruptedReshard(int shard, int commands, boolean hitsSource, Interruption by) implements Action {

        static InterruptedReshard random(RandomGenerator random) {
            return new InterruptedReshard(random.nextInt(4), random.nextInt(1, 8), random.nextBoolean(),
                    any(random, Interruption.values()));
        }
    }

    enum Interruption { CTRL_C, SHUTDOWN, KILL, POWER_CUT, PARTITION, RESTART_OF_ALL }

    /** One operation, and perhaps a rest. Without the rest, the next operation meets a cluster that is still recovering. */
    static Stream<Action> random(RandomGenerator random, int nodeTimeoutMs) {
        int shard = random.nextInt(4);
        Role node = new Role(shard, random.nextInt(3));
        Ending ending = any(random, Ending.values());
        List<Role> missing = Stream.generate(() -> new Role(random.nextInt(4), random.nextInt(3))).limit(any(random, 0, 0, 1, 1, 1, 2))
                .toList();
        Stream<Action> operation = switch (random.nextInt(22)) {
            case 0, 1 -> Stream.of(new AddReplica(shard, random.nextBoolean()));
            case 2, 3 -> Stream.of(new AddReplica(shard, false), new SwitchOff(Role.oldestReplica(shard), ending));
            case 4, 5 -> Stream.of(new SwitchOff(node, ending));
            case 6 -> Stream.of(new AddReplica(shard, true), LONG_REST, new LoseMachine(Role.primary(shard)));
            case 7 -> Stream.of(new LoseMachine(node));
            case 8, 9 -> Stream.of(new LoseDirectory(node));
            case 10 -> Stream.of(new Restart(node, ending, random.nextBoolean() ? 0 : random.nextInt(2 * nodeTimeoutMs)));
            case 11 -> Stream.of(new RestartAllInTurn(any(random, 0, 50, 400), missing, random.nextInt(3) == 0));
            case 12, 13, 14 -> Stream.of(new RestartAll(ending, missing, random.nextInt(3) == 0));
            case 15 -> Stream.of(random.nextBoolean() ? new SwitchOn() : new Failover(shard));
            case 16 -> Stream.of(new BusyReplica(shard, random.nextInt(2000, 4000)));
            case 17 -> Stream.of(new AddShard(random.nextBoolean()));
            case 18 -> Stream.of(new Reshard(shard));
            default -> Stream.of(InterruptedReshard.random(random));
        };
        return Stream.concat(operation, Stream.of(random.nextBoolean() ? LONG_REST : new Rest(random.nextInt(500))));
    }

    @SafeVarargs
    static <T> T any(RandomGenerator random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
