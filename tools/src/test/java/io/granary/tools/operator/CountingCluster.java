package io.granary.tools.operator;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.node.endurance.AtOnce;
import io.granary.node.endurance.SimulatedServer;
import io.granary.node.simulation.Simulation;
import io.granary.tools.operator.Action.Ending;
import io.granary.tools.operator.Action.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * A cluster whose slot owners vote, as {@code redis-cli} creates it, under the load of {@link Counters}. It starts and ends the nodes, and
 * tells the {@link ShardCopies} what happens. It reads nothing from a node but its ID, its address and its role.
 */
final class CountingCluster implements AutoCloseable {

    private static final int SLOTS_PER_SHARD = 2;
    private static final int EVENT_LOOPS = 2;

    /** @param layout a word for each shard, and a letter for the machine of each node */
    record Plan(String layout, Persistence persistence, int nodeTimeoutMs, boolean fullCoverage) {}

    private final Plan plan;
    private final Site site;
    private final Machines machines;
    private final List<Member> members = new ArrayList<>();
    private final List<ShardCopies> shards = new ArrayList<>();
    /** The slots with counters. Each shard keeps at least one. */
    private final Map<Integer, ShardCopies> owners = new TreeMap<>();
    /** What the clients know of the addresses. */
    private final List<Integer> seedPorts = new ArrayList<>();
    private final Counters counters;

    CountingCluster(Path folders, Plan plan, boolean strong) throws IOException {
        this.plan = plan;
        List<String> words = List.of(plan.layout.split(" ", -1));
        List<String> directives = new ArrayList<>(List.of("--cluster-promise", strong ? "on" : "off", "--enable-debug-command", "yes",
                "--io-threads", Integer.toString(EVENT_LOOPS), "--cluster-require-full-coverage", plan.fullCoverage ? "yes" : "no"));
        directives.addAll(plan.persistence.directives());
        site = new Site(folders, Setting.DEFAULT, plan.nodeTimeoutMs, words.size(), words.getFirst().length() - 1, directives,
                String.join("", words));
        site.form();
        machines = new Machines(site);
        for (List<SimulatedServer> servers : site.shards()) {
            int firstSlot = site.firstSlot(shards.size());
            ShardCopies shard = addShard(register(servers.getFirst()));
            servers.stream().skip(1).map(this::register).forEach(shard::joined);
            for (int i = 1; i <= SLOTS_PER_SHARD; i++) {
                owners.put(firstSlot + i, shard);
            }
        }
        counters = new Counters(owners.keySet(), seedPorts, this::acknowledged);
    }

    Plan plan() {
        return plan;
    }

    Counters counters() {
        return counters;
    }

    // ---- shards and slots ----

    List<ShardCopies> shards() {
        return shards;
    }

    ShardCopies shard(int number) {
        return shards.get(number % shards.size());
    }

    ShardCopies addShard(Member primary) {
        shards.add(new ShardCopies(primary, plan.persistence));
        return shards.getLast();
    }

    Optional<ShardCopies> shardOf(Member member) {
        return shards.stream().filter(shard -> shard.has(member)).findFirst();
    }

    Set<Integer> slots() {
        return owners.keySet();
    }

    List<Integer> slotsOf(ShardCopies shard) {
        return slots().stream().filter(slot -> owners.get(slot) == shard).toList();
    }

    void moved(int slot, ShardCopies target) {
        owners.put(slot, target);
        counters.moved(slot);
    }

    // ---- members ----

    /** Starts an empty node. */
    Member newMember(String machine) throws IOException {
        return register(site.newServerOn(machine));
    }

    Member newMemberOnNewMachine() throws IOException {
        return newMember("m" + members.size());
    }

    private Member register(SimulatedServer server) {
        members.add(new Member(server, site.machine(server)));
        seedPorts.add(server.port());
        return members.getLast();
    }

    List<Member> running() {
        return members.stream().filter(Member::isRunning).toList();
    }

    List<Member> switchedOff() {
        return members.stream().filter(Member::canStart).toList();
    }

    /** Nothing if no such node runs. */
    Optional<Member> find(Role role) {
        ShardCopies shard = shard(role.shard());
        List<Member> candidates = shard.members().stream()
                .filter(member -> member.isRunning() && (member == shard.primary()) == (role.rank() == 0)).toList();
        return candidates.isEmpty() ? Optional.empty() : Optional.of(candidates.get(Math.floorMod(role.rank() - 1, candidates.size())));
    }

    /** Ends these processes at the same moment. */
    void end(List<Member> ended, Ending ending) {
        Simulation.note(ending + " of " + ended);
        observeRoles();
        shards.forEach(shard -> {
            List<Member> own = ended.stream().filter(shard::has).toList();
            if (!own.isEmpty()) {
                shard.ended(own, ending);
                forgiveDestroyedWrites(shard);
            }
        });
        if (ending == Ending.SHUTDOWN) {
            AtOnce.each(ended, member -> member.server().terminate());
        } else {
            AtOnce.each(ended, member -> member.server().kill(ending == Ending.POWER_CUT));
        }
    }

    void start(List<Member> started) {
        Simulation.note("start of " + started);
        started.forEach(member -> shardOf(member).ifPresent(shard -> shard.returned(member)));
        AtOnce.each(started, Member::start);
    }

    /** The stopped member gets a new address. The clients learn it as a seed, but keep their slot tables. */
    void move(Member member) {
        int seed = seedPorts.indexOf(member.port());
        member.move();
        seedPorts.set(seed, member.port());
        Simulation.note(member + " moves to port " + member.port());
    }

    /** Returns the empty node that runs in the place of the stopped member. */
    Member erase(Member member) {
        ShardCopies shard = shardOf(member).orElseThrow();
        shard.destroyed(member);
        forgiveDestroyedWrites(shard);
        members.add(member.erase());
        return members.getLast();
    }

    /** The member does not take part in its shard while the fault lasts. */
    void without(Member member, Runnable fault) {
        shardOf(member).orElseThrow().left(List.of(member));
        fault.run();
        shardOf(member).orElseThrow().returned(member);
    }

    Machines machines() {
        return machines;
    }

    private void forgiveDestroyedWrites(ShardCopies shard) {
        shard.lostSinceNanos().ifPresent(nanos -> {
            Simulation.note("all copies of the writes to %s since %.3f s may be destroyed".formatted(slotsOf(shard), nanos / 1e9));
            counters.forgiveSince(nanos, slotsOf(shard));
        });
    }

    // ---- observations ----

    private void acknowledged(String write, int port) {
        observeMigratedReplicas();
        running().stream().filter(member -> member.port() == port).findFirst()
                .ifPresent(member -> shardOf(member).ifPresent(shard -> shard.acknowledged(member, write)));
    }

    /** A node may have been elected without having acknowledged a write yet. */
    private void observeRoles() {
        observeMigratedReplicas();
        for (ShardCopies shard : shards) {
            shard.members().stream().filter(Member::isRunning)
                    .filter(member -> slotsOf(shard).stream().anyMatch(member.view()::isMine))
                    .max(Comparator.comparingLong(member -> member.view().myself().configEpoch())).ifPresent(shard::leads);
        }
    }

    /** As in Redis, a spare replica migrates to a primary that has lost its own. */
    private void observeMigratedReplicas() {
        for (Member member : running()) {
            ClusterView view = member.view();
            NodeId primary = view.myself().primary();
            ShardCopies before = shardOf(member).orElse(null);
            members.stream().filter(other -> other.id().equals(primary)).flatMap(other -> shardOf(other).stream())
                    .filter(shard -> before != null && shard != before).findFirst().ifPresent(shard -> {
                        Simulation.note(member + " has migrated to the shard of " + shard.primary());
                        before.destroyed(member);
                        shard.joined(member);
                    });
        }
    }

    @Override
    public void close() {
        AtOnce.each(running(), member -> member.server().kill());
        counters.close();
    }
}
