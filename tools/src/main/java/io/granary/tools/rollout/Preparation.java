package io.granary.tools.rollout;

import io.granary.node.process.DataSizing;
import io.granary.node.system.HumanBytes;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The checks before a StatefulSet changes. They do not demand a healthy cluster, because the change may be its repair. */
public final class Preparation {

    private static final int POLL_MS = 1000;

    private final StatefulSet set;
    private final PodNodes nodes;
    private final Access access;

    private Preparation(StatefulSet set, int port, Access access) {
        this.set = set;
        this.access = access;
        nodes = new PodNodes(set.pods(), port, access);
    }

    /**
     * Empty if the StatefulSet does not exist, or is scaled to zero.
     *
     * @param annotations the values that the StatefulSet must have, unless it lacks the annotation
     * @param access asked last, because the certificates of a new installation do not exist yet
     */
    public static Optional<Preparation> of(KubernetesApi api, String name, Map<String, String> annotations, int port,
            Supplier<Access> access, Deadline deadline) throws IOException {
        while (true) {
            StatefulSet set = api.retrying(() -> api.statefulSet(name)).orElse(null);
            if (set == null || set.replicas() == 0) {
                return Optional.empty();
            }
            requireAnnotations(set, annotations);
            Preparation preparation = new Preparation(set, port, access.get());
            // A NetworkPolicy admits a new Job with a delay. Without answers, the checks would pass.
            Optional<Pod> silent = set.pods().stream().filter(pod -> pod.ready() && !preparation.nodes.is(pod, NodeReport::runs)).findAny();
            if (silent.isEmpty()) {
                return Optional.of(preparation);
            }
            if (deadline.passed()) {
                throw refusal(silent.get().name() + " is ready, but this Job cannot reach it. Check the NetworkPolicies");
            }
            Deadline.pause(POLL_MS);
        }
    }

    /** A new StatefulSet with this number of pods adopts the pods of a deleted one, and removes the surplus at once. */
    public static void requireNoOrphan(KubernetesApi api, String name, int count) throws IOException {
        String surplus = name + "-" + count;
        if (api.retrying(() -> api.pod(surplus)).filter(pod -> !pod.terminating()).isPresent()) {
            throw refusal(surplus + " may have data. Restore the StatefulSet with its previous number of pods first");
        }
    }

    private static void requireAnnotations(StatefulSet set, Map<String, String> required) throws IOException {
        for (Map.Entry<String, String> annotation : required.entrySet()) {
            String current = set.annotations().path(annotation.getKey()).asText(annotation.getValue());
            if (!current.equals(annotation.getValue())) {
                throw refusal("a rollout cannot change " + annotation.getKey() + " from " + current + " to " + annotation.getValue());
            }
        }
    }

    /** An updated pod will log in with the same credentials as this process. */
    public void requireLogin() throws IOException {
        for (Pod pod : set.pods()) {
            if (pod.ready() && nodes.is(pod, NodeReport::locksOut)) {
                throw refusal(pod.name() + " refuses the credentials (" + nodes.in(pod).orElseThrow().problem()
                        + "). To rotate the password, pass the old one as the previous password");
            }
        }
    }

    /**
     * Requires that the data fit into pods with a lower memory limit. The pods restart after a scale-in, but before a scale-out.
     *
     * @param shards the number of shards after the change
     */
    public void requireCapacity(long limitBytes, int shards) throws IOException {
        List<Address> running = set.pods().stream().flatMap(pod -> nodes.in(pod).stream()).filter(NodeReport::runs)
                .map(NodeReport::address).toList();
        List<NodeReport> owners = Survey.withServers(running, access).owners();
        long maxMemory = DataSizing.dataBytes(limitBytes);
        long meanBytes = owners.stream().mapToLong(NodeReport::limitedBytes).sum() / shards;
        for (NodeReport owner : owners) {
            long bytes = Math.max(meanBytes, owner.limitedBytes());
            boolean evicts = owner.info().text("maxmemory_policy").startsWith("allkeys");
            if (limitBytes < owner.info().number("memory_limit") && bytes > maxMemory && !evicts) {
                throw refusal("the data would not fit: a shard needs " + HumanBytes.of(bytes) + ", and a memory limit of "
                        + HumanBytes.of(limitBytes) + " leaves " + HumanBytes.of(maxMemory) + " for data");
            }
        }
    }

    /** The nodes that remain after a scale-in to this number of pods; empty if no member of the cluster would be removed. */
    public Optional<List<Address>> remaining(int count) throws IOException {
        List<Pod> staying = set.pods().stream().filter(pod -> pod.ordinal() < count).toList();
        if (set.replicas() <= count || areAllMembers(staying)) {
            return Optional.empty();
        }
        List<Address> addresses = staying.stream().flatMap(pod -> nodes.in(pod).stream()).map(NodeReport::address).toList();
        if (addresses.size() < count) {
            throw new ClusterUnhealthy("nothing was changed, because only " + addresses.size() + " of the first " + count + " pods run");
        }
        return Optional.of(addresses);
    }

    /** Whether the other pods have never joined, or have left. A member that is down is known by the host name that it has announced. */
    private boolean areAllMembers(List<Pod> staying) {
        List<NodeReport> members = nodes.cluster().reports();
        return !members.isEmpty() && set.pods().stream().filter(nodes::isMember).allMatch(staying::contains)
                && members.stream().allMatch(member -> member.hasEntry() && staying.stream().anyMatch(pod ->
                        nodes.is(pod, node -> node.id().equals(member.id())) || member.self().hostname().startsWith(pod.name() + ".")));
    }

    private static IOException refusal(String reason) {
        return new IOException("nothing was changed, because " + reason);
    }
}
