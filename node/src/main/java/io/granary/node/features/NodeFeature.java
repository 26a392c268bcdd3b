package io.granary.node.features;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.InfoSection;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.StartFailure;
import io.granary.slots.command.Command;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * What a node asks of an optional feature, in the order of the node's life. None of these methods is on the way of a command. If the
 * start fails, the node skips its remaining steps, and still calls {@link #stop} and {@link #close}.
 */
public interface NodeFeature {

    /** The rows that the feature adds to the table of commands. */
    default List<Command<NodeCall>> commands() {
        return List.of();
    }

    /** The sections that the feature adds to INFO. Standalone servers inside the cluster do not show them. */
    default List<InfoSection> sections() {
        return List.of();
    }

    /** Adds what is wrong with the feature, under the rules of {@link io.granary.node.problem.ProblemSource}. */
    default void report(ProblemReport report) {}

    /** The node is about to open its ports and to load its files. No command has run yet. */
    default void beforeLoad() throws StartFailure {}

    /** The node has loaded its files, and does not serve its keys yet. */
    default void afterLoad() {}

    /** Adds the periodic tasks of the feature. */
    default void schedule(Tasks tasks) {}

    /** The node has started: it serves clients, and its replication runs. */
    default void serving() {}

    /** The feature's own threads that answer clients. A test occupies them to make the node silent. */
    default List<Executor> threads() {
        return List.of();
    }

    /** The node may have lost slots, or has become a replica. Called on any thread. */
    default void servesLess() {}

    /** Ends the work that needs other nodes. The ports for clients are closed, but the node still belongs to its cluster. */
    default void stop() {}

    /** Ends all other work. The node has left its cluster, but its event loops and its data are still there. */
    default void close() {}

    /** The periodic tasks of a node. They run on an event loop that also serves clients, so each task must be short. */
    interface Tasks {

        /**
         * Runs a task periodically. An idle node runs it only once a second. If the task fails, it still runs the next time.
         *
         * @param what names the task in the report of a fault
         */
        void every(long periodMs, String what, Runnable task);

        /** Lets the tasks run on time while a condition holds, even if the node is idle. The condition must not throw. */
        void urgentWhile(BooleanSupplier condition);

        /** Releases a resource of the tasks when no task can run any more. */
        void onEnd(Runnable release);
    }
}
