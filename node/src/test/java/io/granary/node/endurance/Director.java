package io.granary.node.endurance;

import static io.granary.node.kit.OneRequest.tryAsk;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.JvmNode;
import io.granary.node.trial.Machine;
import io.granary.node.trial.TrialDisk;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;

/** Takes the steps of a play of a cluster: chooses the moment and the node of each, and carries it out. Each step has its own thread. */
final class Director {

    private static final int FAULT_MS = 150;
    private static final int SLOW_SYNC_MS = 20;
    /** A disk hangs for at most so long after the node timeout. */
    private static final int HANG_MS = 6000;
    private static final int DOWN_MS_MAX = 300;
    private static final int SLOW_LINK_MS_MAX = 300;
    private static final double LOST_SHARE = 0.1;
    private static final int FAULTS_PER_LONG_FAULT = 8;

    private final PlayCluster cluster;
    private final Course course;
    private final int nodeTimeoutMs;
    private final Turns turns;
    private final Silences silences;
    private final SlotMoves moves;
    private final Membership membership;
    /** Null in real time. */
    private final Moments moments;

    Director(PlayCluster cluster) {
        this.cluster = cluster;
        course = cluster.conditions().course();
        nodeTimeoutMs = cluster.conditions().nodeTimeoutMs();
        turns = new Turns(cluster);
        silences = new Silences(cluster);
        moves = new SlotMoves(cluster);
        membership = new Membership(cluster, turns, moves);
        moments = Simulation.isRunning() ? new Moments(cluster) : null;
    }

    Turns turns() {
        return turns;
    }

    Silences silences() {
        return silences;
    }

    /** Takes a step, and returns when it is done. Throws an exception if a node or the cluster cannot go on. */
    void take(Step step) {
        List<Integer> ports = cluster.ports();
        int port = Simulation.isRunning() ? aim(step) : ports.get(step.node() % ports.size());
        switch (step.kind()) {
            case JOIN, LEAVE, LOST_DATA, LOST_DISK -> membership.change(step, port);
            case OLDER_FOLDER -> membership.setBack(port);
            default -> {
                if (isAlone(step.kind())) {
                    turns.alone(() -> {
                        carryOut(step, port);
                        turns.awaitCalm();
                    });
                } else {
                    turns.together(() -> carryOut(step, port));
                }
            }
        }
    }

    private boolean isAlone(Step.Kind kind) {
        return (course == Course.WITH_REDIS_DEFAULTS && kind.isFault())
                || (kind == Step.Kind.LOST_MACHINE && course == Course.WITH_FILES);
    }

    /** Waits for the moment of a simulated step, and returns its node. */
    private int aim(Step step) {
        OptionalInt ofMoment = switch (step.moment()) {
            case NOW -> OptionalInt.empty();
            case RARE -> moments.awaitRare();
            case FULL_SYNC -> moments.awaitFullSync(cluster::isOver);
        };
        int port = ofMoment.orElseGet(() -> {
            List<Integer> shard = step.slot() == Step.ANY_SLOT ? List.of() : cluster.shardOfSlot(cluster.usedSlot(step));
            List<Integer> choices = shard.isEmpty() ? cluster.memberPorts() : shard;
            return choices.get(step.node() % choices.size());
        });
        return withRoleFor(step.kind(), port);
    }

    /** The node, or another one of its shard if only that one has the role for the step. */
    private int withRoleFor(Step.Kind kind, int port) {
        List<Integer> shard = cluster.shardOfNode(port);
        return shard.isEmpty() ? port : switch (kind) {
            case MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, LOST_MACHINE -> shard.getFirst();
            case FAILOVER, FORCED_FAILOVER, LAG -> port == shard.getFirst() ? shard.getLast() : port;
            default -> port;
        };
    }

    private void carryOut(Step step, int port) {
        Simulation.note("step " + step + " at " + port);
        if (step.promotes()) {
            Thread.startVirtualThread(() -> promoteSoon(port));
        }
        switch (step.kind()) {
            case KILL, POWER_LOSS, FULL_DISK, SLOW_DISK -> disturb(port, step.kind());
            case BLACKOUT -> cluster.forAllMembers(each -> restart(each, true));
            case HANGING_DISK -> hang(cluster.at(port).disk());
            case RESET -> cluster.nodes().forEach(other -> host(port).resetConnectionsWith(other.host()));
            case SLOW_LINK -> setFor(faultMs(nodeTimeoutMs / 2), host(port)::delayMs, (long) random(SLOW_LINK_MS_MAX), 0L);
            case LOSSY_LINK -> setFor(random(2 * nodeTimeoutMs), host(port)::losePackets, LOST_SHARE, 0.0);
            case SLOW_THREADS -> setFor(random(nodeTimeoutMs), host(port)::slowThreads, ThreadLocalRandom.current().nextLong(), 0L);
            case NO_NEW_CONNECTIONS -> setFor(random(2 * nodeTimeoutMs), host(port)::dropHandshakes, true, false);
            case REJECTION -> reject(host(port));
            case TURN_OFF -> tryAsk(port, "CONFIG", "SET", "appendonly", "no");
            case TURN_ON -> tryAsk(port, "CONFIG", "SET", "appendonly", "yes");
            case SHORT_SILENCE -> silences.during(port, step.silence(), () -> Pause.ms(random(nodeTimeoutMs / 2)));
            case LONG_SILENCE -> silences.untilReplaced(cluster.usedSlot(step), step.silence());
            case SPLIT -> silences.split(() -> Pause.ms(random(2 * nodeTimeoutMs)));
            case LOST_MACHINE -> loseMachine(port);
            case LAG -> lag(port, step.silence());
            case FORCED_FAILOVER -> silences.force(port, step.silence());
            case REWRITE -> tryAsk(port, "BGREWRITEAOF");
            case BGSAVE -> tryAsk(port, "BGSAVE");
            case FAILOVER -> tryAsk(port, "CLUSTER", "FAILOVER");
            case VOTERS -> new VoterChanges(cluster).any(port);
            case MOVE_SLOTS -> moves.some(port, cluster.usedSlot(step), false);
            case MOVE_SLOTS_THERE_AND_BACK -> moves.some(port, cluster.usedSlot(step), true);
            default -> throw new IllegalArgumentException(step.kind() + " is no step of a cluster");
        }
    }

    private Host host(int port) {
        return cluster.at(port).host();
    }

    private static <T> void setFor(int ms, Consumer<T> setting, T faulty, T normal) {
        setting.accept(faulty);
        Pause.ms(ms);
        setting.accept(normal);
    }

    /** A firewall rejects the connections between a node and all others, or about half of them, for a while. */
    private void reject(Host host) {
        // the primary would go on without the replica, whose open order then gives these writes up
        FailoverOrders.awaitEndOfForced();
        boolean all = random(2) == 0;
        List<Host> others = cluster.nodes().stream().map(JvmNode::host).filter(_ -> all || random(2) == 0).toList();
        host.bothWays(Host::rejectTowards, others.stream());
        Pause.ms(random(2 * nodeTimeoutMs));
        host.bothWays(Host::admitTowards, others.stream());
    }

    private void promoteSoon(int port) {
        Pause.ms(random(Conditions.USUAL_TIMEOUT_MS));
        turns.together(() -> {
            int replica = withRoleFor(Step.Kind.FAILOVER, port);
            carryOut(Step.at(Step.Kind.FAILOVER, cluster.ports().indexOf(replica)), replica);
        });
    }

    private void loseMachine(int port) {
        LostMachine machine = new LostMachine(cluster, silences);
        // the other courses may lose a write that has only one copy
        if (course == Course.WITH_FILES) {
            turns.awaitEarlierOrders();
            machine.untilAllShardsWrite(withRoleFor(Step.Kind.LOST_MACHINE, port));
        } else {
            machine.forAWhile(port);
        }
    }

    /**
     * A replica hears nothing from its primary for a while. Then the primary fails, with writes that this replica lacks. Another replica,
     * which has them, may be cut off: from all nodes, or from all but this replica, so that it can answer but not be elected.
     */
    private void lag(int replica, Silence silence) {
        List<Integer> shard = cluster.shardOfNode(replica);
        if (shard.size() < 2 || shard.getFirst() == replica) {
            return;
        }
        int primary = shard.getFirst();
        silences.cut(List.of(primary), List.of(replica), () -> {
            Pause.ms(random(nodeTimeoutMs / 2));
            List<Integer> siblings = shard.stream().filter(other -> other != primary && other != replica).toList();
            List<Integer> others = cluster.ports().stream().filter(other -> !siblings.contains(other)).toList();
            List<Integer> unreachable = switch (random(4)) {
                case 0 -> List.of();
                case 1 -> others;
                default -> others.stream().filter(other -> other != replica).toList();
            };
            silences.separate(siblings, unreachable, () -> fail(primary, silence));
        });
    }

    private void fail(int primary, Silence silence) {
        if (course != Course.WITHOUT_FILES && ThreadLocalRandom.current().nextBoolean()) {
            cluster.restart(primary, false, () -> Pause.ms(random(2 * nodeTimeoutMs)));
        } else {
            silences.untilReplaced(view -> view.myself().knownPort() == primary, silence);
        }
    }

    private void disturb(int port, Step.Kind kind) {
        if (cluster.runsLastRelease(port)) {
            restartReleased(cluster.machine(port));
        } else if (kind == Step.Kind.FULL_DISK) {
            cluster.at(port).disk().fullFor(faultMs(FAULT_MS));
        } else if (kind == Step.Kind.SLOW_DISK) {
            cluster.at(port).disk().slowFor(faultMs(FAULT_MS), SLOW_SYNC_MS);
        } else if (course == Course.WITHOUT_FILES) {
            restartInStep(port);
        } else {
            restart(port, kind == Step.Kind.POWER_LOSS);
        }
    }

    private void hang(TrialDisk disk) {
        disk.hang(ThreadLocalRandom.current().nextBoolean());
        Pause.ms(random(nodeTimeoutMs + HANG_MS));
        disk.recover();
    }

    private void restart(int port, boolean withoutPower) {
        cluster.restart(port, withoutPower, () -> {
            Pause.ms(faultMs(random(DOWN_MS_MAX)));
            if (withoutPower && Simulation.isRunning()) {
                host(port).boot();
                Pause.ms(faultMs(random(DOWN_MS_MAX)));
            }
        });
    }

    /** Kills the node as soon as each write is also on another one. Does nothing if that takes too long. */
    private void restartInStep(int port) {
        silences.withoutReplacements(() -> {
            if (cluster.await(PlayCluster.WAIT_SECONDS, () -> cluster.healthOfShards().isReplicated())) {
                restart(port, false);
            }
        });
    }

    /** This replaces all faults of its disk, which is that of this machine. */
    private void restartReleased(Machine released) {
        synchronized (released) {
            if (!cluster.isOver()) {
                released.kill();
                Pause.ms(random(DOWN_MS_MAX));
                released.start();
            }
        }
    }

    /** How long a fault lasts. In a simulation, time is cheap, so some faults outlast the node timeout. */
    private int faultMs(int usualMs) {
        return Simulation.isRunning() && random(FAULTS_PER_LONG_FAULT) == 0 ? random(2 * nodeTimeoutMs) : usualMs;
    }

    private static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }
}
