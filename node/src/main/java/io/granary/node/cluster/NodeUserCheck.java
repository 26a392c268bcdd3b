package io.granary.node.cluster;

import io.granary.node.acl.AclLog;
import io.granary.node.acl.Selector;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.cluster.NodePermission.Keys;
import io.granary.node.config.Configuration;
import io.granary.node.network.Login;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports each {@link NodePermission} that the user {@code masteruser} lacks on this node, where the other nodes log in with it. Only
 * features in use count: those that the configuration or the data shows, and those with a denial in ACL LOG.
 */
public final class NodeUserCheck implements ProblemSource {

    /** How often {@link #tick} has to run. */
    public static final long PERIOD_MS = 1000;

    private final Users users;
    private final Configuration configuration;
    private final Predicate<NodePermission> evident;
    private volatile Set<NodePermission> used = Set.of();

    /** @param evident whether the configuration or the data shows that a feature is in use. It may take short locks */
    public NodeUserCheck(Users users, Configuration configuration, Predicate<NodePermission> evident) {
        this.users = users;
        this.configuration = configuration;
        this.evident = evident;
    }

    /** Null if the user lacks nothing, or if the login itself fails, which {@link PeerLogins} reports. */
    private @Nullable User restrictedUser() {
        User user = users.find(Login.of(configuration).name());
        return user == null || !user.rules().enabled() || user.rules().unrestricted() ? null : user;
    }

    /** Finds the features in use. */
    public void tick() {
        User user = restrictedUser();
        used = user == null ? Set.of()
                : Stream.concat(Stream.of(NodePermission.values()).filter(evident), denied(user)).collect(Collectors.toUnmodifiableSet());
    }

    private Stream<NodePermission> denied(User user) {
        // applications log in as the default user, too
        if (user.name().equals(Users.DEFAULT)) {
            return Stream.empty();
        }
        return users.log().newest(Long.MAX_VALUE).stream().map(AclLog.Entry::event).filter(event -> event.user().equals(user.name()))
                .flatMap(event -> Stream.of(NodePermission.values()).filter(each -> each.commands().contains(event.object())).limit(1));
    }

    @Override
    public void report(ProblemReport report) {
        User user = restrictedUser();
        if (user == null) {
            return;
        }
        List<String> features = new ArrayList<>();
        List<String> commands = new ArrayList<>();
        Keys keys = Keys.NONE;
        for (NodePermission needed : used.stream().sorted().toList()) {
            List<String> missing = needed.commands().stream().filter(command -> !allows(user, command, needed.keys())).toList();
            if (!missing.isEmpty()) {
                features.add(needed.feature());
                commands.addAll(missing);
                keys = needed.keys().compareTo(keys) > 0 ? needed.keys() : keys;
            }
        }
        if (!features.isEmpty()) {
            // The rules go to the root selector, which takes no further pattern after ~*.
            Selector root = user.rules().ownSelectors().getFirst();
            String rules = String.join(" ", NodePermission.rules(commands, root.allKeys() ? Keys.NONE : keys));
            report.add(Problem.of(ProblemCode.NODE_PERMISSIONS, Effect.AT_RISK,
                    "does not allow the nodes' user '" + user.name() + "' " + rules + " (for " + String.join(", ", features) + ")")
                    .fact("user", user.name()).fact("rules", rules));
        }
    }

    private boolean allows(User user, String command, Keys keys) {
        return keys == Keys.NONE ? users.mayRun(user, command) : users.mayRunOnAllKeys(user, command, keys == Keys.READ_WRITE);
    }
}
