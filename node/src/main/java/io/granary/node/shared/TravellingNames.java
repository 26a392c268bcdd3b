package io.granary.node.shared;

import io.granary.node.acl.Users;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.network.Login;
import io.granary.slots.command.CommandException;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** Says which users, functions, indexes and settings a standby gets from the active site of its pair, and which belong to each site. */
final class TravellingNames {

    /** What applications notice. The settings of the cluster, of replication, of files and of access describe one site. */
    static final Set<String> SETTINGS = Set.of(
            "timeout", "client-query-buffer-limit", "proto-max-bulk-len", "tracking-table-max-keys", "busy-reply-threshold",
            "user-limit", "acl-pubsub-default", "notify-keyspace-events", "cluster-keyspace-events", "undo-flush-seconds",
            "maxmemory-policy", "maxmemory-samples", "memory-group", "lfu-log-factor", "lfu-decay-time", "active-expire-effort",
            "hash-max-listpack-entries", "hash-max-listpack-value", "list-max-listpack-size", "set-max-intset-entries",
            "set-max-listpack-entries", "set-max-listpack-value", "zset-max-listpack-entries", "zset-max-listpack-value",
            "hll-sparse-max-bytes", "stream-node-max-bytes", "stream-node-max-entries", "stream-idmp-duration", "stream-idmp-maxsize",
            "stream-info-all-fields", "compression");

    private final Configuration configuration;
    private final Users users;
    private final NodeCondition condition;

    TravellingNames(Configuration configuration, Users users, NodeCondition condition) {
        this.users = users;
        this.configuration = configuration;
        this.condition = condition;
    }

    /** Whether an entry travels. With the password of the other site, the nodes or the operator of this one could not log in. */
    boolean contain(SharedKind kind, String name) {
        return switch (kind) {
            case USER -> !usersOfSite().contains(name);
            case SETTING -> SETTINGS.contains(name);
            case ROLE, LIBRARY, INDEX, ALIAS, SYNONYMS, DICTIONARY -> true;
            case FOLLOWING, PROMISE, VERSIONS -> false;
        };
    }

    /** Whether a standby keeps its own version of an entry that travels: a role of a user that does not. */
    boolean isKept(SharedKind kind, String name) {
        return kind == SharedKind.ROLE && isRoleOfSite(name);
    }

    /** Whether a user that belongs to this site holds the role. */
    boolean isRoleOfSite(String role) {
        return usersOfSite().stream().anyMatch(user -> users.holds(user, role));
    }

    private List<String> usersOfSite() {
        return List.of(Users.DEFAULT, SharedUsers.PAIR, Login.of(configuration).name());
    }

    /** Refuses the change of a client that the active site would undo a moment later. */
    void requireOwn(NodeCall call, SharedKind kind, Collection<String> names) {
        CommandException refusal = condition.refusalBySite();
        if (refusal != null && !call.caller().trusted() && !names.stream().allMatch(name -> isOwn(kind, name))) {
            throw refusal;
        }
    }

    /** Whether this site may change an entry. */
    boolean isOwn(SharedKind kind, String name) {
        return condition.refusalBySite() == null || !contain(kind, name) || isKept(kind, name);
    }
}
