package io.granary.tools.cluster;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides whether the config epochs of a cluster allow a slot to move with CLUSTER SETSLOT.
 *
 * <p>THE DANGER. The target claims a slot with SETSLOT NODE, in a config epoch greater than all that it knows. The source keeps
 * its own claim until it learns of the new one. If the config epoch of the source has grown meanwhile, or grows now, the source
 * has the better claim: a target of Redis or Valkey gives the slot back and deletes its keys, which the source has no more.
 *
 * <p>WHEN IT GROWS. Two primaries that have claimed slots at the same time, without knowing of each other, may have the same
 * config epoch. This happens after a rebalance with several targets. One of the two takes a greater config epoch as soon as it
 * has heard from the other, which may take seconds. It does not announce the new config epoch at once. A primary that is the
 * target of another move also takes a greater one.
 *
 * <p>THE RULE. No slot leaves a primary that shares its config epoch with another primary, or is the target of another move at
 * the same time. No slot is claimed before the target knows the config epoch of the source.
 */
public final class ConfigEpochs {

    /** Nodes hear each other at least twice in a node timeout, which is 15 s by default. */
    private static final int PATIENCE_SECONDS = 30;

    private ConfigEpochs() {}

    /**
     * Waits until no other primary has the config epoch of any of the sources.
     *
     * @param addresses of all nodes of the cluster
     */
    public static void awaitOwn(Collection<NodeReport> sources, Collection<Address> addresses, Access access)
            throws IOException {
        List<NodeReport> sharing = Deadline.inSeconds(PATIENCE_SECONDS)
                .poll(() -> sharing(sources, Survey.of(addresses, access).primaries()), List::isEmpty);
        if (!sharing.isEmpty()) {
            throw new IOException("node " + sharing.getFirst().address() + " shares its config epoch with another primary, and a"
                    + " slot that leaves it now could lose its keys; try again when the cluster has settled that");
        }
    }

    private static List<NodeReport> sharing(Collection<NodeReport> sources, List<NodeReport> primaries) {
        Set<String> ids = sources.stream().map(NodeReport::id).collect(Collectors.toSet());
        return primaries.stream().filter(primary -> ids.contains(primary.id()) && primaries.stream().anyMatch(other ->
                other != primary && other.self().configEpoch() == primary.self().configEpoch())).toList();
    }

    /** Waits until the target of a move knows the config epoch of the source, and has a different config epoch itself. */
    public static void awaitKnown(NodeReport source, Databases.Node toSource, NodeReport target, Databases.Node toTarget)
            throws IOException {
        boolean known = Deadline.inSeconds(PATIENCE_SECONDS).await(() -> {
            long epoch = clusterInfo(toSource).number("cluster_my_epoch");
            InfoText there = clusterInfo(toTarget);
            return there.number("cluster_current_epoch") >= epoch && there.number("cluster_my_epoch") != epoch;
        });
        if (!known) {
            throw new IOException("node " + target.address() + " has not heard of the config epoch of " + source.address()
                    + " within " + PATIENCE_SECONDS + " s, and would not keep a slot that it claims now; are they connected?");
        }
    }

    private static InfoText clusterInfo(Databases.Node node) throws IOException {
        return InfoText.parse(node.ask("CLUSTER", "INFO").text());
    }
}
