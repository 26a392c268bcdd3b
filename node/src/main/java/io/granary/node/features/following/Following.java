package io.granary.node.features.following;

import io.granary.node.condition.FollowedServer;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedFollowing;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Keyspace;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The plan that this node knows, and what follows from it for the clients of this node. */
public final class Following implements AutoCloseable {

    private final SharedFollowing shared;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final NodeLog log;
    private volatile @Nullable FollowPlan plan;
    private final MarkerUpkeep upkeep;
    private volatile boolean closed;
    private volatile Consumer<FollowPlan> listener = _ -> { };

    public Following(SharedFollowing shared, Keyspace keyspace, NodeCondition condition, Faults faults, NodeLog log) {
        this.shared = shared;
        this.keyspace = keyspace;
        this.condition = condition;
        this.log = log;
        upkeep = new MarkerUpkeep(keyspace, this::plan, shared::isKnownToAll, faults);
        shared.onChange(this::apply);
    }

    /** The latest plan, which may have ended; null if there was none. */
    public @Nullable FollowPlan plan() {
        return plan;
    }

    public @Nullable FollowPlan inForce() {
        FollowPlan latest = plan;
        return latest != null && latest.isInForce() ? latest : null;
    }

    /** Sets the listener for changes of the plan. It is called on a thread that may wait. */
    public void onChange(Consumer<FollowPlan> told) {
        listener = told;
        FollowPlan latest = plan;
        if (latest != null) {
            told.accept(latest);
        }
    }

    /** The node has loaded its data. {@code commands} makes what deletes markers. */
    public void start(Supplier<BackgroundCommands> commands) {
        upkeep.start(commands);
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public void close() {
        closed = true;
        upkeep.close();
    }

    private void apply(List<String> words) {
        FollowPlan latest = FollowPlan.of(words);
        keyspace.lockAll();
        try {
            condition.followed(latest == null || latest.hasEnded() ? null : new FollowedServer(latest.standaloneServer(), refusal(latest)));
            if (latest == null || latest.hasEnded()) {
                keyspace.noCopy();
            } else {
                keyspace.copyTo(latest.standaloneServer());
            }
            plan = latest;
        } finally {
            keyspace.unlockAll();
        }
        if (latest != null) {
            String upstream = latest.host() + ":" + latest.port();
            log.notice(switch (latest.phase()) {
                case PREPARING -> "Preparing to follow " + upstream + ": clients may not write here from now on";
                case FOLLOWING -> "Following " + upstream;
                case DISCARDING -> "No longer following " + upstream + ": its keys are deleted";
                case ENDED, STOPPED -> "No longer following " + upstream + ": clients may write here";
            });
            upkeep.planned();
            listener.accept(latest);
        }
    }

    private static CommandException refusal(FollowPlan plan) {
        return new CommandException("READONLY This " + (plan.standaloneServer() < 0 ? "cluster" : "server") + " follows "
                + plan.host() + ":" + plan.port() + ". Write there until 'granary take-over' has ended");
    }

    /** Agrees on another plan. Not for an event loop. */
    void agree(FollowPlan next) {
        shared.set(next.words());
    }
}
