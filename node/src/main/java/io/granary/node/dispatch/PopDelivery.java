package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.slots.command.CommandFlag;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the reply to a pop or its removal leaves the node first. The reply may be the only copy of a job. So a crash loses the
 * job if the removal was first, and repeats the job if the reply was first.
 *
 * <pre>
 * pop-delivery    write quorum   order
 * at-least-once   any            reply, then files and replicas
 * at-most-once    no             file, reply, replicas
 * at-most-once    yes            file and replicas, then the reply, as for each write
 * </pre>
 *
 * A pop holds the log back ({@link UnitLog#hold}) before it is appended, and its session releases the hold after the reply. A reply that
 * holds the log must not wait for the log. So with {@code at-least-once}, the {@link Dispatcher} runs a pop only after the client's earlier
 * replies were sent, and sends its reply before another command runs. A script, and a transaction with other commands, have one reply for
 * all their effects. They are confirmed as ordinary writes.
 */
public final class PopDelivery {

    private final UnitLog log;
    private final NodeCondition condition;
    private volatile boolean atLeastOnce;

    PopDelivery(UnitLog log, NodeCondition condition, Configuration configuration) {
        this.log = log;
        this.condition = condition;
        ChoiceSetting setting = configuration.choice("pop-delivery");
        atLeastOnce = setting.is("at-least-once");
        setting.onChange(() -> atLeastOnce = setting.is("at-least-once"));
    }

    public boolean atLeastOnce() {
        return atLeastOnce;
    }

    /** Whether the reply to a command with these flags is sent without confirmation. */
    public boolean repliesFirst(long flags) {
        return atLeastOnce && (flags & CommandFlag.POP.bit()) != 0;
    }

    /** As {@link #repliesFirst(long)}, for a client's next request. */
    boolean repliesFirst(ClientSession session, Unit unit) {
        if (!session.transaction().open()) {
            return repliesFirst(unit.flags());
        }
        // the reply to an empty transaction only tells whether watched keys have changed
        return Admission.isExec(unit.command()) && session.transaction().queue().size() > 0
                && repliesFirst(session.transaction().queue().commonFlags());
    }

    /**
     * Whether a command with these flags must not run after its client has closed the connection. A worker does so if its pop waits for
     * longer than its read timeout.
     */
    public boolean needsReceiver(long flags) {
        return (flags & CommandFlag.POP.bit()) != 0 && (atLeastOnce || (flags & CommandFlag.BLOCKING.bit()) != 0);
    }

    /** Prepares a unit with a pop. Returns false if it does not run. */
    boolean begin(ClientSession session, Unit unit) {
        if (session.hasClosedInput() && needsReceiver(unit.flags())) {
            session.closeAfterReply();
            return false;
        }
        if (!session.popReplies().holdsLog()) {
            session.popReplies().add(hold(session.answers().isImmediate()));
        }
        return true;
    }

    /** Holds the log back for a pop that has not been appended yet. Returns the release, or null if the removal does not wait. */
    @Nullable Runnable hold(boolean repliesFirst) {
        return repliesFirst || (log.active() && !condition.linearizable()) ? log.hold(repliesFirst) : null;
    }
}
