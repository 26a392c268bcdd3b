package io.granary.node.endurance;

import io.granary.gossip.BusHeader;
import io.granary.gossip.BusMessage;
import io.granary.gossip.ClusterView;
import io.granary.gossip.Input;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.Output;
import io.granary.gossip.VoterList;
import io.granary.node.simulation.Decision;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks the rules of votes and leases at each decision of a simulated node: docs/internals/protocols/lease.md. A broken rule does harm to
 * clients only in few plays, because other rules often hide it.
 */
final class GossipWatch {

    private static final Pattern GRANT = Pattern.compile("Failover auth granted to (\\p{XDigit}+).* for epoch (\\d+)");
    private static final long ROUNDING_MS = 1;

    private final Consumer<String> problems;
    /** The latest process of each host. */
    private final Map<String, Process> processes = new TreeMap<>();
    private final Map<Vote, Host> receiversOfVotes = new HashMap<>();
    private final Map<Long, VoterList> listsByVersion = new HashMap<>();
    /** The slots in the last heartbeat of each primary, and those that it has ever stopped claiming. */
    private final Map<NodeId, SlotSet> claimed = new HashMap<>();
    private final Map<NodeId, SlotSet> abandoned = new HashMap<>();

    private record Vote(NodeId voter, long epoch) {}

    /** Call this before the nodes start. */
    static void begin(Consumer<String> problems) {
        Simulation.watch(new GossipWatch(problems)::check);
    }

    private GossipWatch(Consumer<String> problems) {
        this.problems = problems;
    }

    private void check(Decision decision) {
        if (decision.input() instanceof Input.Started) {
            processes.remove(decision.host().name());
        }
        Process process = processes.computeIfAbsent(decision.host().name(), _ -> new Process(decision.host()));
        process.note(decision.input(), decision.nowMs());
        for (Output output : decision.outputs()) {
            process.check(output, decision);
        }
    }

    private final class Process {

        private final Host host;
        private final int life;
        private ClusterView view;
        /** The last request of each candidate, also of this node. */
        private final Map<NodeId, BusHeader> requests = new HashMap<>();
        /** When the pledges of other nodes end at the latest, in the time of this node. */
        private final Map<NodeId, Long> pledgedMs = new HashMap<>();
        /** The texts of synced saves that have not ended yet, by their generation. */
        private final NavigableMap<Long, String> saving = new TreeMap<>();
        private String stored = "";
        private long leaseEndNanos;
        private boolean paused;
        private long offset;
        /** The lowest offset that each primary has told during a pause of its writes, since the last promotion of this node. */
        private final Map<NodeId, Long> pausedOffsets = new HashMap<>();

        Process(Host host) {
            this.host = host;
            life = host.kills();
        }

        void note(Input input, long nowMs) {
            switch (input) {
                case Input.Received(_, BusMessage message) -> received(message, nowMs);
                case Input.Replicated replicated -> offset = replicated.status().offset();
                case Input.Saved(long generation) when saving.floorKey(generation) != null -> {
                    stored = saving.floorEntry(generation).getValue();
                    saving.headMap(generation, true).clear();
                }
                default -> { }
            }
        }

        private void received(BusMessage message, long nowMs) {
            BusHeader header = message.header();
            if (header.stamp() != null && header.stamp().replyTo() != 0 && header.stamp().pledgeMs() > 0) {
                pledgedMs.merge(header.sender(), nowMs + header.stamp().pledgeMs(), Math::max);
            }
            if (header.has(BusHeader.PAUSED)) {
                pausedOffsets.merge(header.sender(), header.offset(), Math::min);
            }
            if (message instanceof BusMessage.FailoverAuthRequest) {
                requests.put(header.sender(), header);
            } else if (message instanceof BusMessage.FailoverAuthAck) {
                Host first = receiversOfVotes.putIfAbsent(new Vote(header.sender(), header.currentEpoch()), host);
                require(first == null || first == host, "gets a vote that another candidate has got in the same epoch");
            }
        }

        void check(Output output, Decision decision) {
            switch (output) {
                case Output.Publish(ClusterView next) -> publishes(next);
                case Output.Save save when save.synced() -> saving.put(save.generation(), save.text());
                case Output.Send(_, BusMessage message) -> sends(message);
                case Output.Log(_, String text) -> checkGrant(GRANT.matcher(text));
                case Output.Lease(long untilMs) -> checkLease(untilMs, decision);
                case Output.PauseWrites _ -> paused = true;
                case Output.ResumeWrites _ -> paused = false;
                case Output.Promote(long epoch) -> checkPromotion(epoch);
                default -> { }
            }
        }

        private void publishes(ClusterView next) {
            view = next;
            VoterList list = view.voters().list();
            require(listsByVersion.computeIfAbsent(list.version(), _ -> list).equals(list), "has a second list of voters in one version");
        }

        /** Whether this node and some others are a majority of each named list. */
        private boolean hasNamedMajority(Predicate<NodeId> others) {
            VoterList list = view.voters().list();
            return Stream.of(list.voters(), list.next()).filter(ids -> ids != null && !ids.isEmpty())
                    .allMatch(ids -> ids.stream().filter(others.or(view.myself().id()::equals)).count() > ids.size() / 2);
        }

        private void sends(BusMessage message) {
            BusHeader header = message.header();
            if (message instanceof BusMessage.FailoverAuthRequest) {
                requests.put(header.sender(), header);
            } else if (message instanceof BusMessage.FailoverAuthAck) {
                require(Health.numbers(stored, "lastVoteEpoch ").anyMatch(epoch -> epoch >= header.currentEpoch()),
                        "sends a vote that is not on its disk");
            } else if (message instanceof BusMessage.Heartbeat) {
                SlotSet now = header.isPrimary() ? header.slots() : SlotSet.EMPTY;
                SlotSet before = claimed.put(header.sender(), now);
                if (before != null && !before.equals(now)) {
                    abandoned.merge(header.sender(), before.minus(now), SlotSet::plus);
                }
            }
        }

        /** A replica gets no vote for slots that the voter knows in the hands of a later owner. */
        private void checkGrant(Matcher grant) {
            BusHeader request = grant.find() ? requests.get(new NodeId(grant.group(1))) : null;
            if (request == null || request.isPrimary() || request.currentEpoch() != Long.parseLong(grant.group(2))) {
                return;
            }
            for (NodeView owner : view.nodes()) {
                if (owner.configEpoch() > request.configEpoch()) {
                    SlotSet certain = claimed.getOrDefault(owner.id(), SlotSet.EMPTY)
                            .minus(abandoned.getOrDefault(owner.id(), SlotSet.EMPTY));
                    require(!certain.and(view.ownedBy(owner)).intersects(request.slots()), "votes for a claim that is out of date");
                }
            }
        }

        /** A primary with slots has a lease only as long as a majority has pledged, itself included. */
        private void checkLease(long untilMs, Decision decision) {
            leaseEndNanos = 0;
            if (untilMs > decision.nowMs() && ownsSlots()) {
                long pledges = 1 + pledgedMs.values().stream().filter(endMs -> endMs >= untilMs).count();
                require(view.voters().list().isNamed() || pledges > view.size() / 2,
                        "has a lease from only " + pledges + " of " + view.size() + " primaries");
                require(hasNamedMajority(id -> pledgedMs.getOrDefault(id, 0L) >= untilMs), "has a lease from too few named voters");
                leaseEndNanos = untilMs == Long.MAX_VALUE ? Long.MAX_VALUE : decision.nanosAt(untilMs - ROUNDING_MS);
            }
        }

        private boolean ownsSlots() {
            SlotSet slots = claimed.get(view.myself().id());
            // the heartbeat is the cheaper test, and holds for most decisions
            return view.myself().isPrimary() && slots != null && !slots.isEmpty() && view.isMine(slots.next(0));
        }

        /** The predecessor has no lease any more, or it has paused its writes, and its successor has all of them. */
        private void checkPromotion(long epoch) {
            BusHeader request = requests.get(view.myself().id());
            if (request == null || request.currentEpoch() != epoch) {
                return;
            }
            require(hasNamedMajority(id -> receiversOfVotes.get(new Vote(id, epoch)) == host), "is elected by too few named voters");
            if (request.awaitsPauseOf(request.primary())) {
                long needed = pausedOffsets.getOrDefault(request.primary(), Long.MAX_VALUE);
                require(offset >= needed, "takes over at offset " + offset + " from a primary that has paused at " + needed);
            }
            pausedOffsets.clear();
            for (Process other : processes.values()) {
                boolean serves = other.life == other.host.kills() && !other.paused && other.leaseEndNanos > Simulation.nowNanos();
                require(!serves || !other.view.myself().id().equals(request.primary()),
                        "takes over while " + other.host.name() + " has a lease");
            }
        }

        private void require(boolean rule, String otherwise) {
            if (!rule) {
                problems.accept("node " + host.name() + " " + otherwise);
            }
        }
    }
}
