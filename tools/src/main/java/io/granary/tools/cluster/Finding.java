package io.granary.tools.cluster;

import io.granary.node.problem.Effect;
import io.granary.slots.SlotSet;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One problem of a cluster.
 *
 * @param kind the kind of the problem, for programs
 * @param text a description for people
 * @param nodes the addresses of the affected nodes
 * @param slots the affected slots; empty if the problem does not concern slots
 * @param source what a node has reported; null if only several nodes together show the problem
 */
public record Finding(
        Kind kind, String text, Remedy remedy, List<String> nodes, SlotSet slots, Urgency urgency, @Nullable Complaint source) {

    /** The order in which an operator should act. */
    public static final Comparator<Finding> MOST_URGENT_FIRST =
            Comparator.comparing(Finding::urgency).thenComparing(finding -> !finding.isProblem());

    /** Why a finding comes before others, the most urgent first. */
    public enum Urgency {
        /** The tool cannot see a node, and the commands of other advice do not reach it. */
        LOCKED_OUT,
        /** Slots are not served, because their primary is down. */
        OWNER_DOWN,
        /** No node claims some slots. */
        NO_OWNER,
        /** A primary runs, but serves no client. */
        NO_SERVICE,
        /** The advice helps only for a short time. */
        DEADLINE,
        /** The clients of a primary cannot write. */
        WRITES_REFUSED,
        /** A node cannot serve the clients of its standalone port. */
        STANDALONE_FAILS,
        /** A node is down whose clients other nodes serve. */
        NODE_DOWN,
        /** Other findings may end with this one. */
        CAUSES_OTHERS,
        NONE
    }

    /** The kinds of problems. Programs depend on their names, so the names do not change. */
    public enum Kind {
        /** A node does not answer, or does not tell its state. */
        NODE_DOWN(true),
        /** A node reports the cluster state {@code fail}. */
        STATE_FAIL(true),
        /** A node that answers the tool is marked PFAIL or FAIL by another node. */
        SUSPECTED(true),
        /** No reachable primary owns the slot. */
        SLOT_UNCOVERED(true),
        /** Several primaries claim the slot. */
        SLOT_OWNERS(true),
        /** A slot is MIGRATING or IMPORTING, because it is moving or because a move was interrupted. */
        SLOT_OPEN(true),
        /** A node has keys of slots that it does not own. */
        STRAY_KEYS(true),
        /** A node does not know the current owners of some slots. */
        VIEW_DIFFERS(true),
        /** A node belongs to no cluster. */
        NODE_OUTSIDE(true),
        /** A node does not know another. */
        NODE_UNKNOWN(true),
        /** A replica has no link to its primary, or no primary. */
        REPLICA_LINK(true),
        /** Two primaries have the same config epoch. They resolve the collision themselves. */
        EPOCH_COLLISION(true),
        /** A primary has fewer replicas than requested. */
        REPLICAS_FEW(true),
        /** A primary refuses writes, or soon will, because its memory is full. */
        MEMORY_FULL(true),
        /** A node could not save its data, mostly because its disk is full. */
        SAVE_FAILED(true),
        /** The cluster follows another server, and does not get its changes. */
        FOLLOWING_STALLED(true),
        /** A node reports a problem that has no other kind. The {@link #code} tells which. */
        NODE_PROBLEM(true),
        /** A node reports something that does not harm its clients, and that has no other kind. */
        NODE_WARNING(false),
        /** FLUSHALL has deleted most keys of a primary. For some minutes they can come back. */
        KEYS_FLUSHED(false),
        /** A replica is connected now, but was disconnected before, because it received its data too slowly. */
        REPLICA_SLOW(false),
        /** A primary has no replica, although other primaries have some. */
        REPLICA_NONE(false),
        /** All replicas of a primary are on the host of the primary, although there are other hosts. */
        SAME_HOST(false),
        /** All nodes of a shard are in one availability zone, although there are other zones. */
        SAME_ZONE(false),
        /** A certificate of a node expires soon, or has expired. */
        CERTIFICATE(false),
        /** The last backup that the nodes know of is some days old. */
        BACKUP_OLD(false),
        /** A node runs another server, or lacks the promise of the other nodes or the persistence of its primary. */
        PROMISE_SHORT(false),
        /** The loss of one node, machine or zone would stop the writes of some slots until an operator acts. */
        SURVIVAL_SHORT(false),
        /** The named voters are too few, even in number, or mostly in one place; or a witness is not among them. */
        VOTERS_WEAK(false),
        /** The cluster has three nodes or more, but fewer than three named voters. */
        VOTER_MISSING(true),
        /** The nodes of Granary run different builds, as during an upgrade. */
        BUILDS_DIFFER(false);

        private final boolean problem;

        Kind(boolean problem) {
            this.problem = problem;
        }

        /** The name for programs: {@code slot-open}. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** A finding that is not urgent. */
    public Finding(Kind kind, String text, Remedy remedy, List<String> nodes, SlotSet slots) {
        this(kind, text, remedy, nodes, slots, Urgency.NONE, null);
    }

    static Finding of(Kind kind, NodeReport node, String text) {
        return of(kind, node, text, SlotSet.EMPTY);
    }

    static Finding of(Kind kind, NodeReport node, String text, SlotSet slots) {
        return new Finding(kind, text, Remedy.NONE, List.of(node.address().toString()), slots);
    }

    /** The same with advice. */
    Finding then(Remedy advice) {
        return new Finding(kind, text, advice, nodes, slots, urgency, source);
    }

    /** The same with another description. */
    Finding saying(String other) {
        return new Finding(kind, other, remedy, nodes, slots, urgency, source);
    }

    /** The same with another urgency. */
    Finding with(Urgency other) {
        return new Finding(kind, text, remedy, nodes, slots, other, source);
    }

    /** What an operator should do, as a sentence without its full stop; empty if there is no advice. */
    public String next() {
        return remedy.text();
    }

    /** The description and the advice, without the last full stop, so that a command at the end can be copied. */
    public String withAdvice() {
        return next().isEmpty() ? text : text + (text.endsWith(".") ? " " : ". ") + next();
    }

    /** The code of PROBLEMS, or the kind of a finding that no single node has reported. */
    public String code() {
        return source == null ? kind.label() : source.problem().code();
    }

    /** What clients suffer. */
    public Effect effect() {
        return source != null ? source.problem().effect()
                : urgency == Urgency.OWNER_DOWN || kind == Kind.SLOT_UNCOVERED ? Effect.NO_SERVICE
                : isProblem() ? Effect.AT_RISK : Effect.NONE;
    }

    /** When the node noticed the problem, as Unix time; 0 if that is not known. */
    public long sinceMs() {
        return source == null ? 0 : source.problem().sinceMs();
    }

    /** Whether this problem makes the cluster unhealthy. */
    public boolean isProblem() {
        return kind.problem;
    }
}
