package io.granary.node.features.following;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan.Phase;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Starts a plan when all nodes of the cluster can follow the server, and ends it. Must not be called on an event loop. */
public final class PlanChanges {

    /** The error of a node that does not know the plan yet. */
    static final CommandException UNKNOWN = Errors.err("This node has not heard of the plan");

    /** The error of a node that has keys in the target. */
    static final CommandException KEYS =
            Errors.err("The target has keys already. Delete them first, because they would be mixed with those of the server to follow");

    private static final CommandException OTHER_RUNNER = Errors.err("This runner has been replaced");
    private static final CommandException STOPPED = Errors.err("An operator has stopped the following");
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final int END_MS = 1000;

    private final Following following;
    private final Supplier<ClusterView> view;
    private final NodeConnector nodes;
    private final Clock clock;
    private final NodeLog log;
    private final NodeThreads threads;
    /** The latest connection on which this node has {@linkplain #confirm confirmed} a runner. */
    private long confirmedConnection;

    public PlanChanges(Following following, Supplier<ClusterView> view, NodeConnector nodes, Clock clock, NodeLog log,
            NodeThreads threads) {
        this.clock = clock;
        this.log = log;
        this.following = following;
        this.view = view;
        this.nodes = nodes;
        this.threads = threads;
    }

    /** Puts a plan in force. */
    void start(FollowPlan plan) {
        requireNoPair();
        FollowPlan current = following.inForce();
        if (current != null) {
            throw Errors.err("This cluster follows " + current.host() + ":" + current.port() + " already");
        }
        String server = Integer.toString(plan.standaloneServer());
        requireNone(problem("CHECK", server));
        following.agree(plan);
        // A client may have written until its node learned of the plan.
        String problem = problem("CHECK", server, Long.toString(plan.firstCopyNumber()));
        following.agree(problem == null ? plan.in(Phase.FOLLOWING) : plan.refused());
        requireNone(problem);
    }

    /**
     * Lets clients write at all nodes. A node that does not reply learns it from the others.
     *
     * <p>This node waits until another slot owner has ended the plan. If this node is partitioned, the others elect a new runner, which may
     * let the upstream accept writes again. The end of the plan must not reach them afterwards, so the request names this node
     * ({@link #endFor}).
     *
     * @return false if no other owner has replied, so that the plan is still in force here
     * @throws CommandException if an operator has stopped this plan
     */
    public boolean end(FollowPlan plan) {
        requireNotStopped(plan);
        return atAllNodes(() -> {
            requireNotStopped(plan);
            end(Phase.ENDED);
        }, "CLUSTER", "FOLLOW", "END", view.get().myself().id().toString());
    }

    /**
     * Ends the plan at this node for a runner, unless that one was replaced.
     *
     * @param connection the ID of the runner's connection. An old one may be that of a process that has restarted since
     */
    synchronized void endFor(String runner, long connection) {
        if (following.inForce() != null) {
            requireRunner(runner);
            if (connection < confirmedConnection) {
                throw OTHER_RUNNER;
            }
        }
        end(Phase.ENDED);
    }

    /**
     * Fails unless a plan is in force at this node, and has this runner. This fences off all earlier runners: none can end the plan here.
     */
    synchronized void confirm(String runner, long connection) {
        requireRunner(runner);
        confirmedConnection = Math.max(confirmedConnection, connection);
    }

    private void requireRunner(String runner) {
        FollowPlan plan = following.inForce();
        if (plan == null) {
            throw FollowedCommand.NO_PLAN;
        }
        NodeView owner = view.get().owner(FollowPlan.home(plan.standaloneServer()));
        if (owner == null || !owner.id().toString().equals(runner)) {
            throw OTHER_RUNNER;
        }
    }

    /**
     * Starts an epoch at all nodes of this site, in the order of {@link #end(FollowPlan)} and for the same reason.
     *
     * @return false if no other owner has replied, so that this node has not started the epoch
     * @throws CommandException as {@link Following#enter}
     */
    public boolean enter(String id, long epoch, @Nullable Loss loss) {
        return atAllNodes(() -> following.enter(id, epoch, loss), epochRequest(id, epoch, loss));
    }

    /** The request that lets a node {@linkplain Following#enter enter} an epoch. */
    public static String[] epochRequest(String id, long epoch, @Nullable Loss loss) {
        return Stream.concat(Stream.of("CLUSTER", "FOLLOW", "EPOCH", id, Long.toString(epoch)), Stream.ofNullable(loss).map(Loss::text))
                .toArray(String[]::new);
    }

    /** Sends a request to the other slot owners. As soon as one has accepted it, it goes to the other nodes, and this node applies it. */
    private boolean atAllNodes(Runnable here, String... request) {
        ClusterView cluster = view.get();
        long deadlineNanos = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(END_MS);
        List<NodeView> others = cluster.nodes().stream().filter(node -> !node.id().equals(cluster.myself().id())).toList();
        CompletableFuture<Boolean> known = new CompletableFuture<>();
        if (others.stream().allMatch(node -> cluster.ownedBy(node).isEmpty())) {
            known.complete(true);
        }
        known.completeOnTimeout(false, END_MS, TimeUnit.MILLISECONDS);
        List<Thread> senders = others.stream().map(node -> threads.startVirtual("follow-plan", () -> {
            boolean owns = !cluster.ownedBy(node).isEmpty();
            if ((owns || known.join()) && sendTo(node, deadlineNanos, request) && owns) {
                known.complete(true);
            }
        })).toList();
        if (!known.join()) {
            return false;
        }
        here.run();
        senders.forEach(sender -> NodeThreads.join(sender, END_MS));
        return true;
    }

    private void requireNotStopped(FollowPlan plan) {
        FollowPlan current = following.plan();
        if (current == null || current.firstCopyNumber() != plan.firstCopyNumber()
                || !(current.isInForce() || current.phase() == Phase.ENDED)) {
            throw STOPPED;
        }
    }

    private boolean sendTo(NodeView node, long deadlineNanos, String... request) {
        try (NodeConnection connection = nodes.open(node)) {
            // the connection may have waited for the end of a partition
            if (clock.nanos() - deadlineNanos >= 0) {
                return false;
            }
            connection.order(END_MS, request);
            return true;
        } catch (NodeConnection.Refusal refusal) {
            log.warning(node.address() + " refuses to take over: " + refusal.text());
            return false;
        } catch (IOException _) {
            // it has failed, or will fetch the document from another node
            return false;
        }
    }

    /** Ends the plan at this node, unless it has ended. */
    void end(Phase phase) {
        Site site = following.site();
        if (site != null && phase == Phase.STOPPED) {
            following.leave(site.pair().id());
            return;
        }
        requireNoPair();
        FollowPlan plan = following.plan();
        if (plan == null) {
            throw FollowedCommand.NO_PLAN;
        }
        if (phase == Phase.ENDED && plan.phase() == Phase.DISCARDING) {
            // clients would write to a copy that is half deleted
            throw STOPPED;
        }
        if (!plan.hasEnded()) {
            following.agree(plan.in(phase));
        }
    }

    /** Deletes the copy. Clients may write when it is gone. */
    void discard() {
        FollowPlan plan = following.plan();
        if (plan == null || plan.hasEnded()) {
            throw FollowedCommand.NO_PLAN;
        }
        requireNoPair();
        following.agree(plan.in(Phase.DISCARDING));
        String problem;
        do {
            LockSupport.parkNanos(POLL_NANOS);
            problem = problem("CHECK", Integer.toString(plan.standaloneServer()), Long.toString(plan.firstCopyNumber()));
        } while (KEYS.text().equals(problem) && isDiscarding(plan));
        requireNone(problem);
        following.agree(plan.in(Phase.STOPPED));
    }

    private void requireNoPair() {
        Site site = following.site();
        if (site != null) {
            throw Errors.err("This cluster forms a pair with " + site.pair().other() + ". 'granary following --stop' ends the pair");
        }
    }

    /** Checks that no node has keys, including in standalone servers. Throws the first error. */
    public void requireNoKeys() {
        requireNone(problem("CHECK", Integer.toString(Keyspace.ALL_SERVERS)));
    }

    private static void requireNone(@Nullable String problem) {
        if (problem != null) {
            throw new CommandException(problem);
        }
    }

    /** Whether no other operator has ended the plan, and this node has not stopped. */
    private boolean isDiscarding(FollowPlan plan) {
        FollowPlan current = following.plan();
        return !following.isClosed() && current != null && current.firstCopyNumber() == plan.firstCopyNumber()
                && current.phase() == Phase.DISCARDING;
    }

    /** Runs a check at all nodes. Returns the first error, or null. */
    private @Nullable String problem(String... check) {
        long end = clock.nanos() + TIMEOUT_NANOS;
        for (NodeView node : view.get().nodes()) {
            String problem = problem(node, check);
            while (UNKNOWN.text().equals(problem) && clock.nanos() - end < 0) {
                LockSupport.parkNanos(POLL_NANOS);
                problem = problem(node, check);
            }
            if (problem != null) {
                return problem;
            }
        }
        return null;
    }

    /** Why a node cannot follow the server, or null. */
    private @Nullable String problem(NodeView node, String... check) {
        String name = node.address();
        List<String> request = new ArrayList<>(List.of("CLUSTER", "FOLLOWED"));
        request.addAll(List.of(check));
        try (NodeConnection connection = nodes.open(node)) {
            connection.order(request.toArray(String[]::new));
            return null;
        } catch (NodeConnection.Refusal refusal) {
            return refusal.text().startsWith("ERR unknown subcommand")
                    ? "ERR Node " + name + " does not run Granary, so it cannot follow a server"
                    : refusal.text();
        } catch (IOException unreachable) {
            return "ERR Node " + name + " cannot be reached (" + unreachable.getMessage()
                    + "). All nodes have to know that they follow a server";
        }
    }
}
