package io.granary.node.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the user {@code masteruser} must be allowed on the other nodes, by feature. Each request that a node sends with this login belongs
 * in this list, which {@link NodeUserCheck} verifies and the setup guide shows. A denied command counts for the first feature that has it.
 */
public enum NodePermission {

    /** Each connection to another node begins with REPLCONF, so all other features need this one. */
    REPLICATION("replication", Keys.NONE, "ping", "replconf", "psync"),
    SHARED_STATE("shared state", Keys.NONE, "cluster|shared"),
    FAILOVER("failover at shutdown or after a disk stall", Keys.NONE, "cluster|failover"),
    SPREADING("spreading primaries", Keys.NONE, "cluster|spread"),
    FORMATION("formation from seeds", Keys.NONE, "cluster|nodes", "config|get"),
    SLOT_MIGRATION("atomic slot migration", Keys.NONE, "cluster|syncslots"),
    KEY_MIGRATION("key-by-key migration", Keys.NONE, "cluster|info", "cluster|countkeysinslot", "cluster|nodes", "cluster|setslot"),
    BALANCING("load balancing", Keys.NONE, "cluster|slot-stats", "cluster|migrateslots", "cluster|syncslots", "info"),
    /** The receipts for popped jobs use the same command as the forwarded clients. */
    FORWARDING("forwarding at the standalone port", Keys.NONE, "cluster|standalone"),
    SENTINEL("failover at the Sentinel port", Keys.NONE, "cluster|failover", "problems"),
    LABEL_QUERIES("label queries", Keys.READ, "cluster|series"),
    SEARCH("cluster-wide indexes", Keys.READ_WRITE, "cluster|search"),
    FUNCTIONS("changing functions on a replica", Keys.READ_WRITE, "function|load", "function|delete", "function|flush", "function|restore"),
    FOLLOWING("following and standbys", Keys.READ_WRITE,
            "cluster|follow", "cluster|followed", "function|load", "function|delete", "function|flush", "function|restore"),
    UNDO("undo after a slot migration or with a prefix", Keys.READ_WRITE,
            "select", "restore", "exists", "expire", "pexpireat", "persist", "renamenx", "unlink", "rename", "bless|set", "limit");

    /** The access to all keys that the commands of a feature need. Each constant includes those before it. */
    enum Keys {
        NONE, READ, READ_WRITE;

        private Stream<String> rules() {
            return switch (this) {
                case NONE -> Stream.empty();
                case READ -> Stream.of("%R~*");
                case READ_WRITE -> Stream.of("~*");
            };
        }
    }

    private final String feature;
    private final Keys keys;
    private final List<String> commands;

    NodePermission(String feature, Keys keys, String... commands) {
        this.feature = feature;
        this.keys = keys;
        this.commands = List.of(commands);
    }

    /** The name of the feature for operators. */
    public String feature() {
        return feature;
    }

    Keys keys() {
        return keys;
    }

    /** The commands by the names that ACL rules use. */
    List<String> commands() {
        return commands;
    }

    /** The ACL rules for these features together. */
    public static List<String> rules(Collection<NodePermission> features) {
        List<String> all = new ArrayList<>();
        Keys most = Keys.NONE;
        for (NodePermission each : features) {
            all.addAll(each.commands);
            most = each.keys.compareTo(most) > 0 ? each.keys : most;
        }
        return rules(all, most);
    }

    static List<String> rules(Collection<String> commands, Keys keys) {
        return Stream.concat(commands.stream().distinct().map(command -> "+" + command), keys.rules()).toList();
    }
}
