package io.granary.tools.cluster;

import io.granary.node.config.Promise;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.NodePromise.Quorum;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns the promise of a running cluster on or off. One node gets each step, and the nodes share it. A step is complete when each node has
 * applied it and has it on its disk. An interrupted run can be repeated.
 */
public final class PromiseSwitch {

    private static final int COUNTING_SECONDS = 3;
    private static final int MEETING_SECONDS = 1;
    private static final int POLL_MS = 100;

    private final Survey before;
    private final Access access;
    private final Deadline deadline;
    private final Consumer<String> progress;

    /** @param progress is called with a description of each step */
    public PromiseSwitch(Survey survey, Access access, Deadline deadline, Consumer<String> progress) {
        before = survey.members();
        this.access = access;
        this.deadline = deadline;
        this.progress = progress;
    }

    /**
     * Sets the promise to {@link Promise#ON} or {@link Promise#ZONES}. The primaries get their quorum first: see {@link Promise#PREPARING}.
     *
     * @return the cluster afterwards
     */
    public Survey turnOn(Promise promise) throws IOException {
        requireGranary();
        Optional<String> objection = objection(promise);
        if (objection.isPresent()) {
            throw new ClusterUnhealthy(objection.get() + "; nothing was changed");
        }
        if (before.primaries().stream().flatMap(primary -> NodePromise.of(primary).stream()).anyMatch(own -> own.quorum() == Quorum.NO)) {
            progress.accept("giving the primaries a quorum");
            turn(Promise.PREPARING);
        }
        awaitCountedReplicas();
        progress.accept("giving all nodes the promise");
        turn(promise);
        return awaitCountedReplicas();
    }

    /**
     * Gives a cluster the promise that its creator has chosen. {@link Promise#ON} does not weaken {@link Promise#ZONES}.
     *
     * @param chosen null leaves the choice to the nodes
     * @return the cluster afterwards
     */
    public Survey choose(@Nullable Promise chosen) throws IOException {
        if (chosen == Promise.OFF) {
            return turnOff();
        }
        if (chosen != null) {
            turnOn(NodePromise.strongest(before).position() == Promise.ZONES ? Promise.ZONES : chosen);
        }
        return settled();
    }

    /**
     * Turns the promise off, also in a cluster with problems. Nodes that do not answer follow when they return.
     *
     * @return the nodes that have answered, afterwards
     */
    public Survey turnOff() throws IOException {
        requireGranary();
        return turn(Promise.OFF);
    }

    private void requireGranary() throws IOException {
        if (ClusterPromise.of(before).isEmpty()) {
            throw new IOException("no node of this cluster knows cluster-promise, which needs Granary");
        }
    }

    /** Changes nothing, and returns the cluster. New replicas and nodes that are preparing the promise have a moment to finish. */
    public Survey settled() throws IOException {
        // nodes that have started with the files of an earlier release look like those with the promise off, until they have all met
        poll(deadline.orSooner(MEETING_SECONDS), now -> ClusterPromise.of(now).filter(ClusterPromise::isNone).map(ClusterPromise::text));
        return poll(deadline.orSooner(COUNTING_SECONDS), now -> Optional.of("the promise is changing")
                .filter(_ -> new ClusterPromise(now).isChanging()));
    }

    private Optional<String> objection(Promise promise) {
        if (!before.healthy()) {
            return Optional.of("the cluster is not ok, and " + before.command("check", "") + " says why");
        }
        return before.owners().stream().filter(owner -> promise == Promise.ZONES && owner.isGranary())
                .filter(owner -> ClusterPromise.counting(owner, before.replicasOf(owner), true).isEmpty()).findFirst()
                .map(owner -> "the promise needs a replica of " + owner.address() + " in another availability-zone");
    }

    private Survey turn(Promise promise) throws IOException {
        Survey knowing = new Survey(before.answering().stream().filter(node -> NodePromise.of(node).isPresent()).toList());
        try (Links links = new Links(access)) {
            links.require(knowing.reports().getFirst(), "CLUSTER", "PROMISE", promise.word());
        }
        return await(now -> now.reports().stream()
                .filter(node -> knowing.reports().stream().anyMatch(each -> each.address().equals(node.address())))
                .flatMap(node -> difference(node, promise).stream()).findFirst());
    }

    /** Why a node does not have a promise, in force and on its disk; empty if it has. */
    static Optional<String> difference(NodeReport node, Promise promise) {
        NodePromise own = NodePromise.of(node).orElse(null);
        if (own == null) {
            return Optional.of(node.address() + " does not report its promise: " + (node.reachable() ? node.version() : node.problem()));
        }
        // the nodes may take the second step by themselves
        if (own.position() != promise && !(promise == Promise.PREPARING && own.position().isLinearizable())) {
            return Optional.of(node.address() + " has not got the promise of the other nodes, which needs their masterauth");
        }
        return own.saved() ? Optional.empty() : Optional.of(node.address() + " cannot save the promise");
    }

    private Survey awaitCountedReplicas() throws IOException {
        return await(now -> now.reachable() ? new ClusterPromise(now).uncountedReplica() : Optional.of("a node does not answer"));
    }

    /** Asks the nodes until nothing is missing. */
    private Survey await(Function<Survey, Optional<String>> missing) throws IOException {
        Survey now = poll(deadline, missing);
        Optional<String> reason = missing.apply(now);
        if (reason.isPresent()) {
            throw new ClusterUnhealthy(reason.get() + ". The change is not complete: repeat it, or run "
                    + before.command("promise", "off"));
        }
        return now;
    }

    /** Returns the first survey in which nothing is missing, or the last one before the end. */
    private Survey poll(Deadline end, Function<Survey, Optional<String>> missing) throws IOException {
        Survey now = before.again(access);
        while (missing.apply(now).isPresent() && !end.passed()) {
            Deadline.pause(POLL_MS);
            now = before.again(access);
        }
        return now;
    }
}
