package io.granary.tools.operator;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.tools.operator.Action.Ending;
import io.granary.tools.operator.Action.Role;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Carries out {@link Action}s with the habits of Redis: with {@code redis-cli}, without {@code status}, and without tidying up. */
final class RedisOperator {

    /** How long a replica may delay the writes of its shard. */
    private static final int STALL_MS_MAX = 1500;
    private static final int RETRY_MS = 250;
    private static final int COMMAND_MS_MAX = 20_000;
    private static final int NODES_MAX = 9;
    private static final int SHARDS_MAX = 4;

    /** Clients or the operator do not get what they expect. */
    static final class Outage extends RuntimeException {

        private static final long serialVersionUID = 1;

        Outage(String what) {
            super(what);
        }
    }

    private interface Commands {
        void send() throws IOException;
    }

    private final CountingCluster cluster;
    private final Counters counters;
    private final Consumer<Collection<Integer>> service;
    private final RedisCliCommands cli = new RedisCliCommands(() -> true);
    private RandomGenerator random;

    /** @param service returns when the given slots are served */
    RedisOperator(CountingCluster cluster, Consumer<Collection<Integer>> service) {
        this.cluster = cluster;
        this.service = service;
        counters = cluster.counters();
    }

    /** Returns when all slots are served again. Leaves out an action on a node that does not exist. */
    void perform(Action action, RandomGenerator details) throws IOException {
        random = details;
        switch (action) {
            case Action.Rest(int ms) -> Pause.ms(ms);
            case Action.AddReplica(int shard, boolean besidePrimary) -> addReplica(cluster.shard(shard), besidePrimary);
            case Action.AddShard(boolean withReplica) -> addShard(withReplica);
            case Action.SwitchOff(Role node, Ending ending) -> cluster.find(node).ifPresent(found -> cluster.end(List.of(found), ending));
            case Action.LoseMachine(Role node) -> cluster.find(node).ifPresent(this::loseMachine);
            case Action.LoseDirectory(Role node) -> cluster.find(node).ifPresent(this::loseDirectory);
            case Action.Restart(Role node, Ending ending, int downMs) ->
                    cluster.find(node).ifPresent(found -> restart(found, ending, downMs));
            case Action.RestartAll(Ending ending, List<Role> missing, boolean newAddresses) ->
                    restartAll(all -> cluster.end(all, ending), missing, newAddresses);
            case Action.RestartAllInTurn(int gapMs, List<Role> missing, boolean newAddresses) ->
                    restartAll(all -> shutDownInTurn(all, gapMs), missing, newAddresses);
            case Action.SwitchOn() -> cluster.start(cluster.switchedOff());
            case Action.Failover(int shard) -> cluster.find(Role.oldestReplica(shard)).ifPresent(this::failOver);
            case Action.BusyReplica(int shard, int ms) -> cluster.find(Role.oldestReplica(shard)).ifPresent(found -> keepBusy(found, ms));
            case Action.Reshard(int shard) -> chooseMove(cluster.shard(shard)).ifPresent(this::reshard);
            case Action.InterruptedReshard how -> chooseMove(cluster.shard(how.shard())).ifPresent(move -> interruptReshard(move, how));
        }
        if (!(action instanceof Action.Rest)) {
            service.accept(cluster.slots());
        }
    }

    // ---- members ----

    private void addReplica(ShardCopies shard, boolean besidePrimary) throws IOException {
        if (cluster.running().size() < NODES_MAX) {
            join(besidePrimary ? cluster.newMember(shard.primary().machine()) : cluster.newMemberOnNewMachine(), shard);
        }
    }

    /** {@code add-node --cluster-slave}. The operator then waits for the sync. */
    private void join(Member node, ShardCopies shard) {
        repeat("add-node", () -> cli.meet(node, shard.primary()));
        awaitKnown(node);
        repeat("add-node", () -> cli.replicate(node, shard.primary()));
        shard.joined(node);
        repeat("the sync of " + node,
                () -> require(Site.call(node.port(), "INFO", "replication").text().contains("master_link_status:up")));
    }

    /** {@code redis-cli} waits until all nodes that it reaches agree. */
    private void awaitKnown(Member node) {
        repeat("the join of " + node, () -> {
            for (Member other : cluster.running()) {
                require(knows(other, node) && knows(node, other));
            }
        });
    }

    private static boolean knows(Member asked, Member other) {
        return asked.view().nodes().stream().anyMatch(known -> known.id().equals(other.id()));
    }

    private void addShard(boolean withReplica) throws IOException {
        if (cluster.shards().size() < SHARDS_MAX && cluster.running().size() < NODES_MAX) {
            Member primary = cluster.newMemberOnNewMachine();
            repeat("add-node", () -> cli.meet(primary, cluster.shard(0).primary()));
            awaitKnown(primary);
            ShardCopies shard = cluster.addShard(primary);
            if (withReplica) {
                addReplica(shard, false);
            }
            reshard(chooseMove(shard).orElseThrow());
        }
    }

    private void loseMachine(Member node) {
        cluster.end(cluster.running().stream().filter(other -> other.machine().equals(node.machine())).toList(), Ending.POWER_CUT);
    }

    private void loseDirectory(Member node) {
        ShardCopies shard = cluster.shardOf(node).orElseThrow();
        cluster.end(List.of(node), Ending.KILL);
        Member empty = cluster.erase(node);
        service.accept(cluster.slots());
        join(empty, shard);
    }

    // ---- restarts ----

    private void restart(Member node, Ending ending, int downMs) {
        cluster.end(List.of(node), ending);
        Pause.ms(downMs);
        cluster.start(List.of(node));
    }

    private void restartAll(Consumer<List<Member>> end, List<Role> missing, boolean newAddresses) {
        List<Member> nodes = new ArrayList<>(cluster.running());
        Collections.shuffle(nodes, random);
        List<Member> absent = missing.stream().map(cluster::find).flatMap(Optional::stream).toList();
        end.accept(nodes);
        nodes.removeAll(absent);
        Collections.shuffle(nodes, random);
        if (newAddresses) {
            nodes.forEach(cluster::move);
        }
        cluster.start(nodes);
        if (newAddresses) {
            Pause.ms(random.nextInt(2 * cluster.plan().nodeTimeoutMs()));
            nodes.stream().skip(1).forEach(node -> repeat("CLUSTER MEET", () -> cli.meet(nodes.getFirst(), node)));
        }
    }

    private void shutDownInTurn(List<Member> nodes, int gapMs) {
        for (Member node : nodes) {
            cluster.end(List.of(node), Ending.SHUTDOWN);
            Pause.ms(gapMs);
        }
    }

    /** A replica may refuse, as long as the shard stays available. */
    private void failOver(Member replica) {
        ShardCopies shard = cluster.shardOf(replica).orElseThrow();
        if (succeeds(() -> cli.call(replica, "CLUSTER", "FAILOVER"))) {
            Pause.until(() -> shard.primary() == replica, COMMAND_MS_MAX, _ -> Pause.ms(RETRY_MS));
        }
    }

    private void keepBusy(Member replica, int ms) {
        cluster.without(replica, () -> {
            CompletableFuture<Boolean> command = inBackground(() -> cli.call(replica, "DEBUG", "SLEEP", ms / 1000.0));
            Pause.ms(RETRY_MS / 10);
            requireNone("while " + replica + " is busy", counters.unserved(cluster.slots(), STALL_MS_MAX));
            command.join();
        });
    }

    // ---- reshards ----

    private record Move(int slot, ShardCopies source, ShardCopies target) {}

    /** Only a shard with a spare slot gives one away. */
    private Optional<Move> chooseMove(ShardCopies target) {
        List<Move> moves = cluster.shards().stream().filter(source -> source != target && cluster.slotsOf(source).size() > 1)
                .map(source -> new Move(cluster.slotsOf(source).getFirst(), source, target)).toList();
        return moves.isEmpty() ? Optional.empty() : Optional.of(moves.get(random.nextInt(moves.size())));
    }

    private List<Member> primaries() {
        return cluster.shards().stream().map(ShardCopies::primary).toList();
    }

    /** All nodes must agree on the owners of the slots, and no slot may be open. */
    private void check() throws IOException {
        for (ShardCopies shard : cluster.shards()) {
            for (int slot : cluster.slotsOf(shard)) {
                require(cluster.running().stream().map(Member::view).allMatch(view -> view.owner(slot) != null
                        && view.owner(slot).id().equals(shard.primary().id())));
                require(primaries().stream().map(Member::view)
                        .allMatch(view -> view.migratingTo(slot) == null && view.importingFrom(slot) == null));
            }
        }
    }

    /** Without a fault, neither a command of the operator nor a request of a client may fail. */
    private void reshard(Move move) {
        repeat("check", this::check);
        long begunNanos = Simulation.nowNanos();
        counters.hurry(move.slot);
        try {
            cli.moveSlot(move.slot, move.source.primary(), move.target.primary(), primaries());
        } catch (IOException failure) {
            throw new Outage("reshard fails: " + failure.getMessage());
        } finally {
            counters.relax();
        }
        cluster.moved(move.slot, move.target);
        service.accept(cluster.slots());
        requireNone("during the reshard", counters.refusalsSince(begunNanos));
    }

    private void interruptReshard(Move move, Action.InterruptedReshard how) {
        repeat("check", this::check);
        CompletableFuture<Void> due = new CompletableFuture<>();
        AtomicInteger sent = new AtomicInteger();
        RedisCliCommands watched = new RedisCliCommands(() -> {
            if (sent.incrementAndGet() == how.commands()) {
                due.complete(null);
            }
            return !due.isDone() || how.by() != Action.Interruption.CTRL_C;
        });
        counters.hurry(move.slot);
        CompletableFuture<Boolean> reshard =
                inBackground(() -> watched.moveSlot(move.slot, move.source.primary(), move.target.primary(), primaries()));
        CompletableFuture.anyOf(due, reshard).join();
        Pause.ms(random.nextInt(3));
        counters.relax();
        interrupt((how.hitsSource() ? move.source : move.target).primary(), how.by());
        reshard.join();

        // until the slot is fixed, its source may refuse the writes
        service.accept(cluster.slots().stream().filter(slot -> slot != move.slot).toList());
        repeat("fix", () -> {
            counters.hurry(move.slot);
            try {
                cli.fix(move.slot, primaries());
            } finally {
                counters.relax();
            }
            cluster.moved(move.slot, move.target.primary().view().isMine(move.slot) ? move.target : move.source);
            check();
        });
    }

    /** A node with the only copy of a write does not crash, because nothing can be required of an open slot after such a loss. */
    private void interrupt(Member primary, Action.Interruption by) {
        boolean mayCrash = cluster.shardOf(primary).orElseThrow().survivesCrashOfPrimary();
        int faultMs = random.nextBoolean() ? 0 : random.nextInt(3 * cluster.plan().nodeTimeoutMs());
        switch (by) {
            case CTRL_C -> Pause.ms(faultMs);
            case SHUTDOWN -> restart(primary, Ending.SHUTDOWN, faultMs);
            case KILL -> restart(primary, mayCrash ? Ending.KILL : Ending.SHUTDOWN, faultMs);
            case POWER_CUT -> restart(primary, mayCrash ? Ending.POWER_CUT : Ending.SHUTDOWN, faultMs);
            case PARTITION -> cluster.without(primary, () -> {
                List<SimulatedServer> isolated = List.of(primary.server());
                Simulation.note("partition of " + primary);
                cluster.machines().isolate(isolated, false);
                Pause.ms(random.nextInt(3 * cluster.plan().nodeTimeoutMs()));
                cluster.machines().reconnect(isolated);
            });
            case RESTART_OF_ALL -> restartAll(
                    all -> cluster.end(all, cluster.plan().persistence() == Persistence.ALWAYS ? Ending.POWER_CUT : Ending.SHUTDOWN),
                    List.of(), false);
        }
    }

    // ---- commands ----

    private static void requireNone(String when, Map<Integer, String> failures) {
        if (!failures.isEmpty()) {
            throw new Outage("requests fail or wait " + when + ": " + failures);
        }
    }

    private static void require(boolean condition) throws IOException {
        if (!condition) {
            throw new IOException("not yet");
        }
    }

    private static void repeat(String name, Commands commands) {
        if (!Pause.until(() -> succeeds(commands), COMMAND_MS_MAX, _ -> Pause.ms(RETRY_MS))) {
            throw new Outage(name + " does not succeed");
        }
    }

    private static CompletableFuture<Boolean> inBackground(Commands commands) {
        return CompletableFuture.supplyAsync(() -> succeeds(commands), Thread::startVirtualThread);
    }

    private static boolean succeeds(Commands commands) {
        try {
            commands.send();
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
