package io.granary.node.endurance.feature;

import java.io.IOException;
import java.util.List;

/**
 * The clients of one feature, and what they were promised. Each play makes a new one. An {@link AssertionError} of any method says that a
 * promise was broken.
 */
public interface Feature extends AutoCloseable {

    /** What all nodes need in their configuration. */
    default List<String> directives() {
        return List.of();
    }

    /** Whether a failover by an operator and a slot move cost no client its connection. */
    default boolean outlivesPlannedChanges() {
        return false;
    }

    /** Whether the clients may be given another database than 0. */
    default boolean worksInAnyDatabase() {
        return false;
    }

    /** Whether the clients need shards with replicas. */
    default boolean needsReplicas() {
        return false;
    }

    /** Whether no key changes by itself after {@link #check}. Then all nodes restart from their files, and must have the same data. */
    default boolean leavesDataAtRest() {
        return false;
    }

    /** Prepares the cluster, before the first step. */
    default void begin(ClusterClient client) throws IOException {}

    /** The clients that work at the same time. */
    List<Worker> workers();

    /** Whether the clients have done too little for {@link #check} so far. Then they go on for a while after the faults. */
    default boolean needsMoreWork() {
        return false;
    }

    /** Compares what the cluster has with what the clients were promised. All nodes serve again, and the workers have ended. */
    void check(ClusterClient client) throws IOException;

    @Override
    default void close() {}

    /** One client, with a thread and connections of its own. */
    interface Worker {

        /**
         * Does the next thing. The story calls it again and again until the end of the steps.
         *
         * @throws IOException if a connection has ended, so that it is unknown whether the last request has run
         */
        void work(ClusterClient client) throws IOException;
    }
}
