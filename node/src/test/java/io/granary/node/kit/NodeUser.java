package io.granary.node.kit;

import io.granary.node.cluster.NodePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/** Gives the nodes a {@code masteruser} with few permissions. The default user stays open for the test. */
public final class NodeUser {

    public static final String NAME = "nodes";
    public static final String PASSWORD = "secret";

    private NodeUser() {}

    /** The directives for a user with exactly the rules for replication, shared state and one more feature, followed by others. */
    public static String[] allowing(NodePermission feature, String... others) {
        return withRules(NodePermission.rules(EnumSet.of(NodePermission.REPLICATION, NodePermission.SHARED_STATE, feature)), others);
    }

    public static String[] withRules(List<String> rules, String... others) {
        List<String> directives = new ArrayList<>(
                List.of("--masteruser", NAME, "--masterauth", PASSWORD, "--user", NAME, "on", ">" + PASSWORD));
        directives.addAll(rules);
        directives.addAll(List.of("--cluster-spread-primaries", "no"));
        directives.addAll(List.of(others));
        return directives.toArray(String[]::new);
    }
}
