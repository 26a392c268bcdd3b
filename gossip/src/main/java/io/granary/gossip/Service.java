package io.granary.gossip;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Whether the clients of a cluster are served, and which nodes an operator has to start if not. A node, the CLI and the dashboard
 * use the same sentence.
 *
 * @param text a sentence without its full stop: {@code No client is served for 5,461 slots; start 10.0.0.1:7001}
 */
public record Service(Level level, String text) {

    /** More shards and nodes than these are only counted. */
    private static final int NAMED = 3;

    /** How much of a cluster works. */
    public enum Level {
        /** All nodes answer, and all slots are served. */
        COMPLETE,
        /** All slots are served, but an operator has something to do. */
        DEGRADED,
        /** Some slots or all are not served. */
        INTERRUPTED
    }

    /**
     * A node as the observer sees it.
     *
     * @param shard the ID of the shard's primary: the node's own ID, or that of the primary that it replicates
     * @param slots what the node owns
     * @param runs whether a process answers at this address
     * @param problem why the node serves no client although it runs; empty if it serves them
     */
    public record Member(String address, String shard, SlotSet slots, boolean runs, String problem) {

        private boolean serves() {
            return runs && problem.isEmpty();
        }
    }

    /**
     * The commands that an operator can type as they are.
     *
     * @param start starts the nodes that are down; empty if only the operator knows how
     * @param fix gives owners to slots without one
     * @param promotion a clause that tells how a running replica replaces a primary that is down; empty if there is no such replica
     */
    public record Commands(String start, String fix, String promotion) {

        /** The start of the named nodes. */
        private String start(String nodes) {
            return "start " + nodes + (start.isEmpty() ? "" : " with " + start);
        }
    }

    /**
     * What else an operator has to do.
     *
     * @param text a sentence without its full stop; empty if there is nothing to do
     * @param urgent whether the task has a deadline, or clients cannot write. Then it comes before the start of a node whose slots
     *     another one serves
     */
    public record Task(String text, boolean urgent) {

        public static final Task NONE = new Task("", false);
    }

    public static Service of(List<Member> members, Commands commands, Task task) {
        return of(members, "All slots are served", commands, task);
    }

    /** A primary without a cluster, which owns all slots here, and its replicas. */
    public static Service ofServers(List<Member> members, Commands commands, Task task) {
        return of(members, "Clients are served", commands, task);
    }

    private static Service of(List<Member> members, String complete, Commands commands, Task task) {
        SlotSet served = slots(members.stream().filter(Member::serves).toList());
        List<Member> down = members.stream().filter(member -> !member.runs()).toList();
        if (served.size() == Slot.COUNT) {
            if (!task.text().isEmpty() && (task.urgent() || down.isEmpty())) {
                return new Service(Level.DEGRADED, complete + ", but " + task.text());
            }
            return down.isEmpty() ? new Service(Level.COMPLETE, complete)
                    : new Service(Level.DEGRADED, complete + "; " + count(down.size(), "node is", "nodes are") + " down: "
                            + commands.start(listed(down.stream().map(Member::address).toList(), ", ")));
        }
        String subject = "No client is served" + (served.isEmpty() ? "" : " for " + count(Slot.COUNT - served.size(), "slot", "slots"));
        return new Service(Level.INTERRUPTED, subject + next(members, commands));
    }

    /** What has to be done first, or the reason if nothing can be done but wait. */
    private static String next(List<Member> members, Commands commands) {
        List<Member> owners = members.stream().filter(member -> !member.slots().isEmpty()).toList();
        List<String> shards = owners.stream().filter(owner -> !owner.runs()).map(owner -> downInShard(owner, members)).toList();
        if (!shards.isEmpty()) {
            return "; " + commands.start(listed(shards, ", ")) + (commands.promotion().isEmpty() ? "" : "; " + commands.promotion());
        }
        int free = Slot.COUNT - slots(owners).size();
        if (free > 0) {
            return "; " + count(free, "slot has", "slots have") + " no owner: run " + commands.fix();
        }
        return owners.stream().filter(owner -> !owner.serves())
                .min(Comparator.comparing(owner -> downInShard(owner, members).isEmpty()))
                .map(owner -> refusal(owner, downInShard(owner, members), commands)).orElse("");
    }

    private static String refusal(Member owner, String downReplicas, Commands commands) {
        return ": " + owner.address() + " says: " + owner.problem() + (downReplicas.isEmpty() ? "" : "; " + commands.start(downReplicas));
    }

    /**
     * The nodes of a shard that are down, the owner first. The shard needs all of them: a replica that has just started does not take
     * over, and a primary that has just started waits for its replicas, which may have more data.
     */
    private static String downInShard(Member owner, List<Member> members) {
        return listed(members.stream().filter(member -> member.shard().equals(owner.shard()) && !member.runs())
                .sorted(Comparator.comparing(member -> member.slots().isEmpty())).map(Member::address).toList(), " and ");
    }

    private static String listed(List<String> names, String between) {
        List<String> some = new ArrayList<>(names.subList(0, Math.min(NAMED, names.size())));
        if (names.size() > NAMED) {
            some.add((names.size() - NAMED) + " more");
        }
        return String.join(between, some);
    }

    private static String count(int number, String one, String several) {
        return String.format(Locale.ROOT, "%,d %s", number, number == 1 ? one : several);
    }

    private static SlotSet slots(List<Member> members) {
        return members.stream().map(Member::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    /** As one of the nodes sees it. */
    public static Service of(ClusterView view) {
        return of(view.nodes().stream().filter(node -> !node.is(NodeFlag.HANDSHAKE) && !node.is(NodeFlag.NOADDR)).map(node -> {
            NodeId primary = node.primary();
            return new Member(node.address(), (primary == null ? node.id() : primary).toString(), view.ownedBy(node),
                    !node.is(NodeFlag.FAIL) && !node.is(NodeFlag.PFAIL), view.downReason());
        }).toList(), new Commands("", "granary fix " + view.myself().address(), ""), Task.NONE);
    }
}
