package io.granary.node.aof;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.config.TextSetting;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The directives of the append-only file. */
final class AofSettings {

    private final Configuration configuration;
    private final BooleanSupplier snapshotRuns;
    private final BooleanSetting enabled;
    private final TextSetting folder;
    private final TextSetting fileName;
    private final ChoiceSetting sync;
    private final BooleanSetting skipsSyncs;
    private final BooleanSetting loadsTorn;
    private final BooleanSetting notesTime;
    private final BooleanSetting steadyRewrite;
    private final BooleanSetting keepsHistory;
    private final BooleanSetting snapshotBase;
    private final LongSetting rewritePercentage;
    private final LongSetting rewriteBytesMin;
    private final TextSetting outputLimits;
    private final LongSetting backlogBytes;

    /** When the file is synced to disk: {@code appendfsync}. */
    enum Sync {
        ALWAYS, EVERY_SECOND, NO
    }

    /** @param snapshotRuns whether a snapshot or a new base file is being written */
    AofSettings(Configuration configuration, BooleanSupplier snapshotRuns) {
        this.snapshotRuns = snapshotRuns;
        this.configuration = configuration;
        enabled = configuration.flag("appendonly");
        folder = configuration.text("appenddirname");
        fileName = configuration.text("appendfilename");
        sync = configuration.choice("appendfsync");
        skipsSyncs = configuration.flag("no-appendfsync-on-rewrite");
        loadsTorn = configuration.flag("aof-load-truncated");
        notesTime = configuration.flag("aof-timestamp-enabled");
        steadyRewrite = configuration.flag("aof-rewrite-incremental-fsync");
        keepsHistory = configuration.flag("aof-disable-auto-gc");
        snapshotBase = configuration.flag("aof-use-rdb-preamble");
        rewritePercentage = configuration.number("auto-aof-rewrite-percentage");
        rewriteBytesMin = configuration.number("auto-aof-rewrite-min-size");
        outputLimits = configuration.text("client-output-buffer-limit");
        backlogBytes = configuration.number("repl-backlog-size");
    }

    /** Calls a listener when the append-only file is turned on or off. */
    void onEnabled(Runnable told) {
        enabled.onChange(told::run);
    }

    /** Calls a listener when {@code appendfsync} has changed. */
    void onSync(Runnable told) {
        sync.onChange(told::run);
    }

    /** How many bytes of the replication log may wait for the file on a replica: as many as may wait for a replica. */
    long waitingBytesMax() {
        long hard = OutputBufferLimits.of(outputLimits.value()).get(1).hard();
        return hard == 0 ? Long.MAX_VALUE : Math.max(hard, backlogBytes.value());
    }

    boolean enabled() {
        return enabled.value();
    }

    /** Whether the operator has set {@code appendonly}. */
    boolean isEnabledChosen() {
        return enabled.isChosen();
    }

    String rdbName() {
        return configuration.text("dbfilename").value();
    }

    /** Whether the operator has turned off both the append-only file and the save points. */
    boolean keepsNoFiles() {
        return !enabled() && configuration.text("save").isEmpty();
    }

    /** The path to which the lock and the marks of the append-only file add their endings. Several servers may share one folder. */
    Path stem() {
        boolean defaultName = fileName.value().equals(fileName.directive().initial());
        return defaultName ? folder() : folder().resolveSibling(folder.value() + "." + fileName.value());
    }

    /** The folder according to the current directives: {@code dir} may change. */
    Path folder() {
        return configuration.directory().toAbsolutePath().resolve(folder.value());
    }

    /** The first part of all file names. */
    String fileName() {
        return fileName.value();
    }

    Sync sync() {
        if (skipsSyncs.value() && snapshotRuns.getAsBoolean()) {
            return Sync.NO;
        }
        return switch (sync.value()) {
            case "always" -> Sync.ALWAYS;
            case "no" -> Sync.NO;
            default -> Sync.EVERY_SECOND;
        };
    }

    /** Whether the node may start with a file whose last command is incomplete: {@code aof-load-truncated}. */
    boolean loadsTorn() {
        return loadsTorn.value();
    }

    /** Whether timestamps are written to the file: {@code aof-timestamp-enabled}. */
    boolean notesTime() {
        return notesTime.value();
    }

    /** Whether fsync is called regularly while a base file is written. */
    boolean steadyRewrite() {
        return steadyRewrite.value();
    }

    /** Whether the files before a rewrite are kept. */
    boolean keepsHistory() {
        return keepsHistory.value();
    }

    /** The ending of a base file's name: it tells whether the file is an RDB or contains commands. */
    String baseSuffix() {
        return snapshotBase.value() ? "rdb" : "aof";
    }

    /** The growth at which the file is rewritten, in percent; 0 disables automatic rewrites. */
    int rewritePercentage() {
        return rewritePercentage.intValue();
    }

    /** Up to this length, in bytes, the file is not rewritten automatically. */
    long rewriteBytesMin() {
        return rewriteBytesMin.value();
    }

    boolean clustered() {
        return configuration.flag("cluster-enabled").value();
    }

    List<Path> clusterFiles() {
        return List.of(configuration.nodesFile(), Configuration.sharedStateFile(configuration.nodesFile()));
    }
}
