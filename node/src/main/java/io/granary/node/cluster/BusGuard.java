package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.acl.Hmac;
import io.granary.node.config.BusSecrets;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.system.Clock;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Tracks what {@code cluster-bus-secret} requires of this node's links, and the nodes with which authentication fails. Only outbound links
 * can cause a problem report, so an unknown peer cannot trigger one.
 */
final class BusGuard {

    /** The reply to a peer that starts without a handshake. Nodes of all versions log it. */
    static final String DENIAL = "-DENIED This node accepts only links that prove its " + BusSecrets.DIRECTIVE;
    static final String DEMANDED = "it demands a secret, and this node has none";

    /** Longer than the delay between two attempts to connect. */
    private static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Mismatch(String reason, long atNanos) {}

    private final Configuration configuration;
    private final Supplier<ClusterView> view;
    private final Clock clock;
    private final NodeLog log;
    /** By {@link #target}. */
    private final Map<String, Mismatch> mismatches = new ConcurrentHashMap<>();
    /** The targets whose next link starts without a handshake. Only for the bus thread. */
    private final Set<String> withoutHandshake = new HashSet<>();
    private volatile BusSecrets secrets;
    private volatile boolean warned;

    BusGuard(Configuration configuration, Supplier<ClusterView> view, Clock clock, NodeLog log) {
        this.configuration = configuration;
        this.view = view;
        this.clock = clock;
        this.log = log;
        secrets = BusSecrets.of(configuration);
    }

    /** The name of a bus port that this node dials. */
    static String target(String host, int port) {
        return host + ":" + port;
    }

    /**
     * Starts to watch the directives.
     *
     * @param local whether only this machine can reach the bus
     * @param changed called when the secrets may have changed
     */
    void start(boolean local, Runnable changed) {
        ChangeListener listener = () -> {
            read(local);
            changed.run();
        };
        configuration.text(BusSecrets.DIRECTIVE).onChange(listener);
        configuration.flag("tls-cluster").onChange(listener);
        read(local);
    }

    private void read(boolean local) {
        BusSecrets latest = BusSecrets.of(configuration);
        if (!latest.secrets().isEmpty()) {
            // Java loads its cryptography at the first use, which would delay heartbeats on the bus thread
            new SecureRandom().nextBytes(Hmac.derivedKey(BusSecrets.DIRECTIVE, ""));
        }
        secrets = latest;
        boolean open = BusSecrets.isBusOpen(configuration);
        if (open && !warned) {
            String text = "The cluster bus port is not authenticated. Each " + (local ? "program on this machine" : "host that reaches it")
                    + " can join the cluster, claim slots and get masterauth. Protect it with cluster-bus-secret or tls-cluster";
            if (local) {
                log.notice(text);
            } else {
                log.warning("WARNING: " + text);
            }
        }
        warned = open;
    }

    BusSecrets secrets() {
        return secrets;
    }

    NodeId myself() {
        return view.get().myself().id();
    }

    /** Whether the next link to a target starts with a handshake. */
    boolean usesHandshake(String target) {
        BusSecrets now = secrets;
        boolean skipped = withoutHandshake.remove(target) && now.optional();
        return !skipped && !now.secrets().isEmpty();
    }

    /** Called when a target has closed a link instead of replying to the hello, as Redis and Valkey do. */
    void unanswered(String target) {
        if (secrets.optional()) {
            withoutHandshake.add(target);
        } else {
            mismatch(target, "it does not answer the handshake, which only Granary knows");
        }
    }

    void mismatch(String target, String reason) {
        mismatches.put(target, new Mismatch(reason, clock.nanos()));
    }

    /** Records that the secret is not the problem with a target: a link works, or there is no connection at all. */
    void noMismatch(String target) {
        mismatches.remove(target);
    }

    void report(ProblemReport report) {
        mismatches.values().removeIf(mismatch -> clock.nanos() - mismatch.atNanos > REMEMBERED_NANOS);
        if (mismatches.isEmpty()) {
            return;
        }
        for (NodeView node : view.get().nodes()) {
            Mismatch mismatch = mismatches.get(target(node.ip(), node.busPort()));
            if (mismatch != null) {
                report.ifLasting().add(Problem.of(ProblemCode.BUS_SECRET, Effect.AT_RISK, "has no " + BusSecrets.DIRECTIVE
                        + " in common with " + node.address() + " (" + mismatch.reason + ")").with(List.of(node.address())));
            }
        }
    }
}
