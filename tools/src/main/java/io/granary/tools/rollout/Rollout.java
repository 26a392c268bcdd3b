package io.granary.tools.rollout;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Stability;
import io.granary.tools.cluster.Survey;
import io.granary.tools.upgrade.RestartOrder;
import io.granary.tools.upgrade.RestartRules;
import io.granary.tools.upgrade.VersionCheck;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Evicts the outdated pods of a StatefulSet with the update strategy {@code OnDelete}. The strategy {@code RollingUpdate} would stop a pod
 * while the other pod of its shard is down. Readiness lags behind a failure, so a ready pod is evicted only if the nodes themselves report
 * a stable cluster.
 */
public final class Rollout {

    private static final int POLL_MS = 1000;

    private final KubernetesApi api;
    private final String name;
    private final int port;
    private final Access access;
    private final long timeoutMs;
    private final Consumer<String> progress;
    private final Set<String> restarted = new LinkedHashSet<>();
    private boolean versionsChecked;
    /** Whether this run has passed the checks before the first restart of a ready pod. */
    private boolean begun;
    private Survey lastReports = new Survey(List.of());

    /** @param timeoutMs limits the time without progress */
    public Rollout(KubernetesApi api, String name, int port, Access access, long timeoutMs, Consumer<String> progress) {
        this.api = api;
        this.name = name;
        this.port = port;
        this.access = access;
        this.timeoutMs = timeoutMs;
        this.progress = progress;
    }

    /** The names of the evicted pods. */
    public List<String> restarted() {
        return List.copyOf(restarted);
    }

    /** Returns the addresses of the nodes when all pods are up to date and ready. */
    public List<Address> run() throws IOException {
        Deadline deadline = deadline();
        String told = "";
        while (true) {
            int before = restarted.size();
            String state;
            try {
                StatefulSet set = api.statefulSet(name).orElseThrow(() -> new IOException("there is no StatefulSet " + name));
                if (!set.observed() || set.pods().size() != set.replicas()) {
                    state = "Waiting for the StatefulSet, which has " + set.pods().size() + " of " + set.replicas() + " pods";
                } else if (set.pods().stream().allMatch(pod -> pod.ready() && !pod.outdated())) {
                    return verified(set.pods());
                } else {
                    state = advance(set);
                }
            } catch (KubernetesApi.TryLater refusal) {
                state = "Waiting: " + refusal.getMessage();
            }
            if (restarted.size() > before) {
                deadline = deadline();
            } else if (deadline.passed()) {
                throw new ClusterUnhealthy("the rollout has timed out. " + state);
            }
            if (!state.equals(told)) {
                progress.accept(state);
                told = state;
            }
            Deadline.pause(POLL_MS);
        }
    }

    private Deadline deadline() {
        return Deadline.withoutProgress(timeoutMs, () -> lastReports);
    }

    /** Takes one step if that is safe. Returns the step, or the reason to wait. */
    private String advance(StatefulSet set) throws IOException {
        List<Pod> pods = set.pods();
        List<Pod> unready = pods.stream().filter(pod -> !pod.ready()).toList();
        PodNodes nodes = new PodNodes(pods, port, access);
        lastReports = nodes.reports();
        if (!versionsChecked) {
            checkVersions(set);
        }
        for (Pod pod : unready) {
            // the update may be what repairs this pod
            boolean runsAsMember = nodes.is(pod, node -> node.runs() && !node.isOutsider());
            if (pod.outdated() && !pod.terminating() && (unready.size() == 1 || !runsAsMember)) {
                return evict(pod);
            }
        }
        for (Pod pod : pods) {
            if (nodes.readmit(pod, timeoutMs)) {
                return "Added " + pod.name() + " to the cluster";
            }
        }
        if (!unready.isEmpty()) {
            requireNoLargerCluster(set, nodes);
            return "Waiting until these pods are ready:"
                    + unready.stream().map(pod -> "\n  " + pod.name() + ": " + pod.diagnosis().reason()).collect(Collectors.joining());
        }
        return restartNext(pods, nodes);
    }

    /** Requires that all pods are ready, and that one is outdated. */
    private String restartNext(List<Pod> pods, PodNodes nodes) throws IOException {
        Survey cluster = nodes.cluster();
        // a single pod depends on no other, and may have no cluster
        Optional<String> problem = pods.size() == 1 ? Optional.empty() : silentPod(pods, nodes).or(() -> Stability.beforeRestart(cluster));
        if (problem.isEmpty() && !begun) {
            problem = begin(cluster);
        }
        if (problem.isPresent()) {
            return "Waiting: " + problem.get();
        }
        List<Pod> outdated = pods.stream().filter(Pod::outdated).toList();
        Function<NodeReport, Optional<Pod>> outdatedPod = node ->
                outdated.stream().filter(pod -> nodes.is(pod, own -> own.id().equals(node.id()))).findFirst();
        // a pod outside the cluster has no place in the order
        return evict(RestartOrder.remaining(cluster, node -> outdatedPod.apply(node).isEmpty()).stream().findFirst().flatMap(outdatedPod)
                .orElseGet(outdated::getFirst));
    }

    /** Returns the reason to wait. An outage is none: the StatefulSet has the shape that its owner wants, and must remain updatable. */
    private Optional<String> begin(Survey cluster) throws IOException {
        try (Links links = new Links(access)) {
            Optional<String> undoable = RestartRules.undoableKeys(cluster, links);
            if (undoable.isEmpty()) {
                RestartRules.outage(cluster, links).ifPresent(outage -> progress.accept("Warning: " + outage));
                begun = true;
            }
            return undoable;
        }
    }

    /** The claims of an uninstalled release outlive it. Their nodes would wait for the other pods forever. */
    private void requireNoLargerCluster(StatefulSet set, PodNodes nodes) throws IOException {
        List<String> absent = nodes.memberOrdinals(name).filter(ordinal -> ordinal >= set.replicas())
                .mapToObj(ordinal -> name + "-" + ordinal).toList();
        if (!absent.isEmpty()) {
            throw new IOException("the claims data-" + name + "-0 to data-" + name + "-" + (set.replicas() - 1)
                    + " belong to a larger cluster, which also has the pods " + String.join(", ", absent)
                    + ". Use the shape of that cluster. To start empty instead, uninstall the release, and delete all its claims");
        }
    }

    private void checkVersions(StatefulSet set) throws IOException {
        Survey outdated = Survey.withServers(set.pods().stream().filter(pod -> pod.outdated() && !pod.ip().isEmpty())
                .map(pod -> new Address(pod.ip(), port)).toList(), access);
        VersionCheck.requireRestartable(outdated, set.version().orElse(null));
        versionsChecked = true;
    }

    private static Optional<String> silentPod(List<Pod> pods, PodNodes nodes) {
        return pods.stream().filter(pod -> !nodes.is(pod, NodeReport::reachable)).findFirst()
                .map(pod -> pod.name() + " does not answer (" + nodes.in(pod).map(NodeReport::problem).orElse("no address") + ")");
    }

    private String evict(Pod pod) throws IOException {
        api.evict(pod);
        restarted.add(pod.name());
        return "Restarting " + pod.name();
    }

    /** Requires that each node accepts the new password. */
    private List<Address> verified(List<Pod> pods) throws IOException {
        PodNodes nodes = new PodNodes(pods, port, access.withoutPreviousPassword());
        for (Pod pod : pods) {
            if (nodes.is(pod, NodeReport::locksOut)) {
                throw new IOException(pod.name() + " refuses the new credentials (" + nodes.in(pod).orElseThrow().problem() + "). "
                        + "A password from CONFIG SET overrides the Secret: send CONFIG SET requirepass NEW masterauth NEW to one node");
            }
        }
        return pods.stream().map(pod -> new Address(pod.ip(), port)).toList();
    }
}
