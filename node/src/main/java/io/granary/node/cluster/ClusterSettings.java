package io.granary.node.cluster;

import io.granary.gossip.ClientAddress;
import io.granary.gossip.GossipSettings;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicaSettings;
import io.granary.node.config.BindAddresses;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.config.Promise;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The directives about the cluster, as the parts of it want them. */
final class ClusterSettings {

    private static final int BUS_PORT_DISTANCE = 10000;
    private static final int PORT_MAX = 65535;

    private static final List<String> NUMBERS = List.of(
            "port", "tls-port", "cluster-node-timeout",
            "cluster-announce-port", "cluster-announce-tls-port", "cluster-announce-bus-port",
            "cluster-announce-client-port", "cluster-announce-client-tls-port",
            "cluster-replica-validity-factor", "cluster-migration-barrier", "repl-ping-replica-period", "replica-priority",
            "cluster-replica-priority");
    private static final List<String> FLAGS = List.of(
            "cluster-require-full-coverage", "cluster-replica-no-failover", "cluster-allow-replica-migration", "tls-cluster",
            "tls-replication");
    private static final List<String> TEXTS = List.of(
            "cluster-announce-ip", "cluster-announce-hostname", "cluster-announce-human-nodename", "availability-zone",
            "cluster-preferred-zone", "cluster-announce-client-ipv4", "cluster-announce-client-ipv6");

    /** Redis looks for silent nodes ten times a second. So a shorter timeout has no other effect there. */
    private static final long NODE_TIMEOUT_LEAST_MS = 100;

    private final Configuration configuration;
    /** The bus port stays the same when the port for clients changes. */
    private final int busPort;
    private volatile boolean unfit;

    ClusterSettings(Configuration configuration) {
        this.configuration = configuration;
        long chosen = number("cluster-port");
        busPort = (int) (chosen != 0 ? chosen : number(flag("tls-cluster") ? "tls-port" : "port") + BUS_PORT_DISTANCE);
    }

    GossipSettings gossip() {
        return new GossipSettings(
                Math.max(NODE_TIMEOUT_LEAST_MS, number("cluster-node-timeout")),
                flag("cluster-require-full-coverage"),
                announced("cluster-announce-port", (int) number("port")),
                announced("cluster-announce-tls-port", (int) number("tls-port")),
                announced("cluster-announce-bus-port", busPort),
                flag("tls-cluster"),
                flag("tls-replication"),
                text("cluster-announce-ip"),
                text("cluster-announce-hostname"),
                text("cluster-announce-human-nodename"),
                text("availability-zone"),
                text("machine-name"),
                replicas(),
                new ClientAddress(text("cluster-announce-client-ipv4"), text("cluster-announce-client-ipv6"),
                        (int) number("cluster-announce-client-port"), (int) number("cluster-announce-client-tls-port")),
                configuration.promiseInForce() != Promise.OFF,
                flag("cluster-witness"));
    }

    private ReplicaSettings replicas() {
        return new ReplicaSettings(
                number("cluster-replica-validity-factor"),
                flag("cluster-replica-no-failover"),
                (int) number("cluster-migration-barrier"),
                flag("cluster-allow-replica-migration"),
                TimeUnit.SECONDS.toMillis(number("repl-ping-replica-period")),
                configuration.promiseInForce() != Promise.OFF,
                text("cluster-preferred-zone"),
                priority(),
                configuration.number("cluster-replica-validity-factor").isChosen(),
                configuration.flag("cluster-replica-no-failover").raw().equals("if-empty"));
    }

    private int priority() {
        int configured = (int) number("replica-priority");
        if (configured == ReplicaPriority.NEVER) {
            return configured;
        }
        return unfit ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, configured + number("cluster-replica-priority"));
    }

    /** Sets whether this replica tells the last priority in place of its own. Returns whether that is a change. For one thread. */
    boolean unfit(boolean on) {
        boolean changed = on != unfit;
        unfit = on;
        return changed;
    }

    /** Adds a listener that is called when one of the settings in {@link #gossip} has changed. */
    void onChange(ChangeListener listener) {
        NUMBERS.forEach(name -> configuration.number(name).onChange(listener));
        FLAGS.forEach(name -> configuration.flag(name).onChange(listener));
        TEXTS.forEach(name -> configuration.text(name).onChange(listener));
        configuration.choice(Promise.DIRECTIVE).onChange(listener);
    }

    /** The port of the bus. It is above 65535 if the port for clients is too high for the default offset between the two. */
    int busPort() {
        return busPort;
    }

    boolean busPortIsTooHigh() {
        return busPort > PORT_MAX;
    }

    List<BindAddress> addresses() {
        return BindAddresses.of(text("bind"));
    }

    Path nodesFile() {
        return configuration.nodesFile();
    }

    private int announced(String directive, int own) {
        long announced = number(directive);
        return announced != 0 ? (int) announced : own;
    }

    private long number(String directive) {
        return configuration.number(directive).value();
    }

    private boolean flag(String directive) {
        return configuration.flag(directive).value();
    }

    private String text(String directive) {
        return configuration.text(directive).value();
    }
}
