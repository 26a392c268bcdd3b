package io.granary.node.replication;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.TextSetting;
import io.granary.node.network.Login;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The directives that say how this node follows a primary. */
final class PrimarySettings {

    private final Configuration configuration;
    private final TextSetting user;
    private final TextSetting password;
    private final LongSetting port;
    private final LongSetting databases;
    private final LongSetting tlsPort;
    private final BooleanSetting encrypted;
    private final LongSetting announcedPort;
    private final TextSetting announcedHost;
    private final LongSetting timeoutSeconds;
    private final LongSetting priority;
    private final BooleanSetting readOnly;
    private final BooleanSetting servesStale;
    private final BooleanSetting announced;
    private final ChoiceSetting load;
    private final LongSetting unnoticedBytes;
    private final LongSetting maxMemory;
    private final CodecSettings codecs;
    private volatile Supplier<String> nodeId = () -> "";

    PrimarySettings(Configuration configuration) {
        this.configuration = configuration;
        user = configuration.text("masteruser");
        password = configuration.text("masterauth");
        port = configuration.number("port");
        tlsPort = configuration.number("tls-port");
        encrypted = configuration.flag("tls-replication");
        announcedPort = configuration.number("replica-announce-port");
        announcedHost = configuration.text("replica-announce-ip");
        timeoutSeconds = configuration.number("repl-timeout");
        priority = configuration.number("replica-priority");
        readOnly = configuration.flag("replica-read-only");
        servesStale = configuration.flag("replica-serve-stale-data");
        announced = configuration.flag("replica-announced");
        load = configuration.choice("repl-diskless-load");
        databases = configuration.number("cluster-databases");
        unnoticedBytes = configuration.number("loading-process-events-interval-bytes");
        maxMemory = configuration.number("maxmemory");
        codecs = new CodecSettings(configuration);
    }

    long maxMemory() {
        return maxMemory.value();
    }

    /**
     * What this node tells its primary about itself.
     *
     * @param session a random ID that stays the same while this process follows the same primary
     */
    Handshake.Introduction introduction(String session, boolean keepsData, long committedOffset) {
        int own = encrypted.value() && tlsPort.value() != 0 ? tlsPort.intValue() : port.intValue();
        int shown = announcedPort.value() != 0 ? announcedPort.intValue() : own;
        String node = nodeId.get();
        return new Handshake.Introduction(
                Login.of(configuration), shown, announcedHost.value(), node.isEmpty() ? "" : node + ":" + session,
                node.isEmpty() ? 1 : databases.intValue(), keepsData, committedOffset, codecs.replication());
    }

    boolean clustered() {
        return configuration.flag("cluster-enabled").value();
    }

    String nodeId() {
        return nodeId.get();
    }

    /** @param name the node ID of this node; empty outside a cluster */
    void nodeId(Supplier<String> name) {
        nodeId = name;
    }

    /** After so many milliseconds of silence a link is closed. */
    long timeoutMs() {
        return TimeUnit.SECONDS.toMillis(timeoutSeconds.value());
    }

    long priority() {
        return priority.value();
    }

    boolean readOnly() {
        return readOnly.value();
    }

    boolean servesStale() {
        return servesStale.value();
    }

    /**
     * How to load a snapshot.
     *
     * @param empty whether this node has no data
     * @param fits whether the memory is expected to hold the old and the new data
     */
    SnapshotIntake.Way loadsHow(boolean empty, boolean fits) {
        return switch (load.value()) {
            case "auto" -> fits ? SnapshotIntake.Way.BESIDE : SnapshotIntake.Way.BY_FILE;
            case "swapdb" -> SnapshotIntake.Way.BESIDE;
            case "on-empty-db" -> empty ? SnapshotIntake.Way.ONTO_NOTHING : SnapshotIntake.Way.BY_FILE;
            default -> SnapshotIntake.Way.BY_FILE;
        };
    }

    /** While a snapshot is loaded, clients are still served until so many bytes were read. */
    long unnoticedBytes() {
        return unnoticedBytes.value();
    }

    boolean announced() {
        return announced.value();
    }

    /**
     * Stores the current primary, if any, as the value that CONFIG GET and CONFIG REWRITE use for {@code replicaof}. Does nothing
     * in a cluster.
     */
    void follows(ReplicationState state) {
        if (!clustered()) {
            configuration.note("replicaof", state.isReplica() ? state.host() + ' ' + state.port() : "");
        }
    }

    /** Adds a listener that is called when {@code replica-read-only} or {@code replica-serve-stale-data} has changed. */
    void onChange(Runnable told) {
        readOnly.onChange(told::run);
        servesStale.onChange(told::run);
    }

    /** Adds a listener that is called when this node has another user name or password for its primary. */
    void onNewCredentials(Runnable told) {
        user.onChange(told::run);
        password.onChange(told::run);
        configuration.text("previous-password").onChange(told::run);
    }
}
