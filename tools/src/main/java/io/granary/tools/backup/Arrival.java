package io.granary.tools.backup;

import io.granary.node.acl.AclName;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Waits until all nodes serve what was restored. The owner of a slot has its keys at once, and one node has the users and settings.
 * Replicas and the other nodes get them a moment later.
 */
public final class Arrival {

    private final Access access;
    private final Deadline deadline;

    public Arrival(Access access, Deadline deadline) {
        this.access = access;
        this.deadline = deadline;
    }

    private interface Check {
        boolean holds(Address node) throws IOException;
    }

    /**
     * Returns a text for each replica that does not have all keys of its primary when the time is over, and for each primary that cannot
     * tell any more.
     */
    public List<String> awaitKeys(Survey cluster) throws IOException {
        List<String> problems = new ArrayList<>();
        Map<Address, Long> offsets = new HashMap<>();
        for (NodeReport primary : cluster.primaries()) {
            try {
                long offset = offset(primary.address());
                cluster.replicasOf(primary).forEach(replica -> offsets.put(replica.address(), offset));
            } catch (IOException gone) {
                problems.add("it is unknown whether the replicas have all of the restored keys: " + gone.getMessage());
            }
        }
        problems.addAll(late(
                "the restored keys", offsets.keySet(), replica -> offset(replica) >= offsets.getOrDefault(replica, Long.MAX_VALUE)));
        return problems;
    }

    /** How much of the history of its shard a node has. */
    private long offset(Address node) throws IOException {
        NodeReport report = NodeReport.of(node, access);
        if (!report.reachable()) {
            throw new IOException(node + ": " + report.problem());
        }
        return report.offset();
    }

    /**
     * Returns a text for each node that still has other users or settings than one node when the time is over. Nodes that share nothing
     * do not count.
     *
     * @param source the node that has the present ones
     */
    List<String> awaitShared(Collection<Address> nodes, Address source, Set<AclName> users, Set<String> settings) throws IOException {
        List<String> wanted = values(source, users, settings);
        return late("the restored users and settings", nodes, node -> wanted.equals(values(node, users, settings)) || !shares(node));
    }

    /** The rules of users and roles, and the values of settings. */
    private List<String> values(Address node, Set<AclName> users, Set<String> settings) throws IOException {
        List<String> values = new ArrayList<>();
        try (Connection connection = Connection.open(node, access)) {
            if (!users.isEmpty()) {
                connection.call("ACL", "LIST").items().stream().map(Frame::text)
                        .filter(line -> users.contains(AclName.ofLine(line))).forEach(values::add);
            }
            for (String setting : settings) {
                connection.call("CONFIG", "GET", setting).items().forEach(word -> values.add(word.text()));
            }
        }
        return values;
    }

    private boolean shares(Address node) throws IOException {
        try (Connection connection = Connection.open(node, access)) {
            connection.call("CLUSTER", "SHARED");
            return true;
        } catch (ErrorReply refused) {
            if (refused.is("NOPERM")) {
                throw refused;
            }
            return false;
        }
    }

    private List<String> late(String what, Collection<Address> nodes, Check check) throws IOException {
        Set<Address> late = new LinkedHashSet<>(nodes);
        Map<Address, String> reasons = new HashMap<>();
        deadline.await(() -> {
            reasons.clear();
            late.removeIf(node -> {
                try {
                    return check.holds(node);
                } catch (IOException failure) {
                    reasons.put(node, " (" + failure.getMessage() + ")");
                    return false;   // the node may be back before the time is over
                }
            });
            return late.isEmpty();
        });
        return late.stream().map(node -> node + " does not have all of " + what + " yet" + reasons.getOrDefault(node, "")).toList();
    }
}
