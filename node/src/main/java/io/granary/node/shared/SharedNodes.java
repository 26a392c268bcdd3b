package io.granary.node.shared;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.Cluster;
import io.granary.node.config.Promise;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.shared.ClusterKeys.Key;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes the documents of this node and of the others equal. A node that hears of an unknown version asks for the document at once. If
 * the other node only has an older version, it will ask itself. If it has not done so after a moment, perhaps because its password is
 * not valid here any more, this node asks, and brings it the new password.
 *
 * <p>A node with {@linkplain ClusterKeys#doubtful doubtful keys} also asks nodes with the same version, until it has succeeded once. So the
 * operator learns of a missing password before a change stays on one node.
 */
final class SharedNodes {

    /** How long another node may have an older version before this node asks. */
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** So many failures in a row are logged. Fewer are usual, for example after a change of passwords. */
    private static final int FAILURES_LOGGED = 4;

    private static final int KNOWN_VERSIONS_MAX = 1000;

    /** The versions of a cluster that has only the defaults, before and after it has stored its promise. */
    private static final Set<String> UNCHANGED = Set.of(SharedDocument.EMPTY.ofCluster().version(),
            SharedDocument.EMPTY.ofCluster().with(List.of(SharedPromise.offerOf(Promise.ON))).version());

    private final Sharing sharing;
    private final Cluster cluster;
    private final NodeConnector connector;
    private final ClusterKeys keys;
    private final Clock clock;
    private final NodeLog log;
    private final Runnable wake;
    private final NodeThreads threads;

    /** As the bus has told last. */
    private volatile Map<NodeId, String> versions = Map.of();
    /** Only for the bus thread. */
    private boolean wasOk;
    /** Versions that this node has had. */
    private final Set<String> known = ConcurrentHashMap.newKeySet();
    /** Only for the thread of {@link Agreement}. */
    private String told = "";
    /** The nodes whose document this node has merged, or has had itself, since it has started or was last alone. */
    private final Set<NodeId> caughtUpWith = ConcurrentHashMap.newKeySet();
    /** The nodes that had an unknown version when this node became a primary, and whose document it has not got since. */
    private final Set<NodeId> ahead = ConcurrentHashMap.newKeySet();
    /** Guarded by this object. */
    private final Map<NodeId, Attempt> attempts = new HashMap<>();
    private volatile List<Key> doubtfulKeys = List.of();
    /** For each node, the doubtful keys at the latest successful exchange. */
    private final Map<NodeId, List<Key>> provenKeys = new ConcurrentHashMap<>();

    /** The latest exchange with a node, or the moment when this node has noticed the other version. */
    private static final class Attempt {
        private String version = "";
        private long notBeforeNanos;
        private boolean running;
        private int failures;
        private String failure = "";
    }

    /** @param wake called when there may be something to do */
    SharedNodes(
            Sharing sharing, Cluster cluster, NodeConnector connector, ClusterKeys keys, Clock clock, NodeLog log, Runnable wake,
            NodeThreads threads) {
        this.sharing = sharing;
        this.cluster = cluster;
        this.connector = connector;
        this.keys = keys;
        this.clock = clock;
        this.log = log;
        this.wake = wake;
        this.threads = threads;
        cluster.onSharedVersions(this::heard);
    }

    /** On the bus thread. */
    private void heard(Map<NodeId, String> latest) {
        if (wasOk != cluster.view().ok()) {
            // the cluster may have been formed, or may be ready for its promise
            wasOk = !wasOk;
            wake.run();
        }
        if (!latest.equals(versions)) {
            versions = latest;
            if (latest.values().stream().anyMatch(version -> !version.isEmpty())) {
                sharing.need();
            }
            wake.run();
        }
    }

    /** Notes whether this node is alone. Then no other node may see what was done on it before it joined. */
    void lookAround() {
        ClusterView view = cluster.view();
        boolean others = view.nodes().stream().anyMatch(node -> isOther(node, view) && !node.is(NodeFlag.HANDSHAKE));
        sharing.state().knowsOthers(others, !view.ownedBy(view.myself()).isEmpty());
        if (!others) {
            caughtUpWith.clear();
        }
    }

    private static boolean isOther(NodeView node, ClusterView view) {
        return !node.id().equals(view.myself().id());
    }

    /** Tells the other nodes which version is on disk here. */
    void tell() {
        String version = sharing.isOn() ? sharing.state().storedVersion() : "";
        if (!version.equals(told)) {
            told = version;
            if (known.size() >= KNOWN_VERSIONS_MAX) {
                known.clear();
            }
            known.add(version);
            cluster.shareVersion(version);
        }
    }

    /** Starts an exchange with each node that has another version, if it is time. */
    void exchange() {
        others().forEach(node -> sharing.state().heard(versions.getOrDefault(node.id(), "")));
        String mine = sharing.document().version();
        doubtfulKeys = keys.doubtful();
        for (NodeView node : others()) {
            String theirs = versions.getOrDefault(node.id(), "");
            if (theirs.equals(mine)) {
                caughtUpWith.add(node.id());
            }
            if (!theirs.isEmpty() && (!theirs.equals(mine) || isUnproven(node.id())) && begin(node, theirs)) {
                threads.startVirtual("shared-exchange", () -> exchange(node));
            }
        }
    }

    private boolean isUnproven(NodeId node) {
        List<Key> doubtful = doubtfulKeys;
        return !doubtful.isEmpty() && !doubtful.equals(provenKeys.get(node));
    }

    private List<NodeView> others() {
        ClusterView view = cluster.view();
        return view.nodes().stream().filter(node -> isOther(node, view) && node.linked()).toList();
    }

    private synchronized boolean begin(NodeView node, String theirs) {
        long now = clock.nanos();
        Attempt attempt = attempts.computeIfAbsent(node.id(), _ -> new Attempt());
        if (!theirs.equals(attempt.version)) {
            attempt.version = theirs;
            attempt.notBeforeNanos = known.contains(theirs) && caughtUpWith.contains(node.id()) ? now + PATIENCE_NANOS : now;
        }
        if (attempt.running || now - attempt.notBeforeNanos < 0) {
            return false;
        }
        attempt.running = true;
        return true;
    }

    private void exchange(NodeView node) {
        String failure = null;
        List<Key> tried = doubtfulKeys;
        // with a password, the seal of the exchange names the node
        try (NodeConnection peer = connector.openStranger(node, keys.isOpen())) {
            if (new DocumentExchange(peer, node.id(), keys).run(sharing.state())) {
                caughtUpWith.add(node.id());
                ahead.remove(node.id());
                provenKeys.put(node.id(), tried);
            }
        } catch (IOException | RuntimeException reason) {
            failure = String.valueOf(reason.getMessage());
        } finally {
            // the list of problems needs the monitor, and must not wait for the log
            if (ended(node, failure) == FAILURES_LOGGED) {
                log.warning("Users, functions and settings cannot be exchanged with " + node.address() + ": " + failure);
            }
        }
        wake.run();
    }

    /** Returns how many exchanges with the node have failed in a row. */
    private synchronized int ended(NodeView node, @Nullable String failure) {
        Attempt attempt = attempts.computeIfAbsent(node.id(), _ -> new Attempt());
        attempt.running = false;
        attempt.notBeforeNanos = clock.nanos() + RETRY_NANOS;
        attempt.failures = failure == null ? 0 : attempt.failures + 1;
        attempt.failure = Objects.requireNonNullElse(failure, "");
        return attempt.failures;
    }

    /** The reachable nodes with which a necessary exchange fails again and again. Each address has the reason. */
    synchronized Map<String, String> failures() {
        Map<String, String> failures = new TreeMap<>();
        attempts.forEach((id, attempt) -> {
            NodeView node = attempt.failures < FAILURES_LOGGED ? null : cluster.view().node(id);
            if (node != null && node.linked() && !node.isUnreachable()
                    && (isUnproven(id) || !sharing.document().version().equals(versions.get(id)))) {
                failures.put(node.address(), attempt.failure);
            }
        });
        return failures;
    }

    /** The nodes that answer on the bus, but name no document. Other servers never do. */
    List<NodeView> withoutDocument() {
        Map<NodeId, String> latest = versions;
        return others().stream().filter(node -> node.pongReceivedMs() != 0 && !node.isUnreachable()
                && latest.getOrDefault(node.id(), "").isEmpty()).toList();
    }

    /** This node has become a primary. Notes the nodes that may have changes which it lacks. */
    void promoted() {
        ahead.addAll(versions.keySet());
    }

    /** Whether this primary still lacks the document of a node that was ahead of it at its promotion, and that has not failed. */
    boolean isBehind() {
        ahead.removeIf(id -> {
            NodeView node = cluster.view().node(id);
            String theirs = versions.getOrDefault(id, "");
            return node == null || node.is(NodeFlag.FAIL)
                    || (!theirs.isEmpty() && (known.contains(theirs) || theirs.equals(sharing.document().version())));
        });
        return !ahead.isEmpty();
    }

    /** Whether all nodes that can be reached have told that they have applied a document. */
    boolean allHave(SharedDocument document) {
        Map<NodeId, String> latest = versions;
        return others().stream().allMatch(node -> document.version().equals(latest.get(node.id())));
    }

    /** What the other nodes have told of their documents. */
    enum Standing {
        /** Some nodes have not told their version. Perhaps they share nothing, or cannot be reached. */
        UNKNOWN,
        /** At least one node has another version. */
        DIFFERENT,
        /** All nodes that can be reached have the document of this node. */
        SAME
    }

    /** What the other nodes have told, compared with a document of this node. */
    Standing standing(SharedDocument document) {
        return standing(document, Set.of());
    }

    /**
     * As {@link #standing(SharedDocument)}, but a node counts as equal once this node has got what it had. Clients wait for this, because
     * the documents may never be equal while they change without a break.
     */
    Standing standingForClients() {
        return standing(sharing.document(), caughtUpWith);
    }

    private Standing standing(SharedDocument document, Set<NodeId> equal) {
        Map<NodeId, String> latest = versions;
        String mine = content(document.version());
        Set<String> told = others().stream().map(node -> equal.contains(node.id()) ? mine : content(latest.getOrDefault(node.id(), "")))
                .collect(Collectors.toSet());
        if (told.equals(Set.of(mine))) {
            return Standing.SAME;
        }
        told.removeAll(Set.of("", mine));
        return told.isEmpty() ? Standing.UNKNOWN : Standing.DIFFERENT;
    }

    /** Clients of a new node need not wait for the document of a cluster if it says nothing. */
    private static String content(String version) {
        return UNCHANGED.contains(version) ? SharedDocument.EMPTY.version() : version;
    }
}
