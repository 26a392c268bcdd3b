package io.granary.node.info;

import io.granary.node.aof.AofFigures;
import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.LongSetting;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.PersistenceFigures;
import io.granary.node.snapshot.SaveState;
import io.granary.node.system.Clock;

/**
 * {@code # Persistence}: the state of loading, snapshots and the append-only file. Granary saves without a fork.
 *
 * @param lastBackup when the last backup was taken, in Unix seconds; 0 for never
 */
public record PersistenceSection(
        Persistence persistence, AppendOnlyFile appendOnlyFile, NodeCondition condition, LongSetting lastBackup, Clock clock)
        implements InfoSection {

    @Override
    public String heading() {
        return "Persistence";
    }

    @Override
    public void write(InfoWriter out) {
        PersistenceFigures now = PersistenceFigures.of(persistence, clock.unixMs());
        SaveState saves = persistence.saves().state();
        // Clients send their commands when they see 0. They get LOADING also before the first key of a file, after the last one, and from
        // a node that is new in its cluster.
        boolean loading = condition.loading() || condition.arriving() || now.loading() && !now.loadingBeside();
        out.field("loading", loading ? 1 : 0)
                .field("async_loading", now.loadingBeside() ? 1 : 0)
                .field("current_cow_peak", now.copiedBytesMost())
                .field("current_cow_size", now.copiedBytes())
                .field("current_cow_size_age", 0)
                .decimal("current_fork_perc", now.savedPercent(), 2)
                .field("current_save_keys_processed", now.savedKeys())
                .field("current_save_keys_total", now.keysToSave())
                .field("rdb_changes_since_last_save", persistence.saves().unsavedChanges())
                .field("rdb_bgsave_in_progress", now.saving() ? 1 : 0)
                .field("rdb_last_save_time", saves.savedMs() / 1000)
                .field("rdb_last_bgsave_status", saves.failing() ? "err" : "ok")
                .field("rdb_last_bgsave_time_sec", saves.lastSeconds())
                .field("rdb_current_bgsave_time_sec", now.savingSeconds())
                .field("rdb_saves", saves.count())
                .field("rdb_last_cow_size", now.lastCopiedBytes())
                .field("rdb_last_load_keys_expired", now.lastExpired())
                .field("rdb_last_load_keys_loaded", now.lastLoaded());
        AofFigures log = appendOnlyFile.figures();
        writeLog(out, log);
        if (saves.failing()) {
            out.field("rdb_last_bgsave_error", saves.failure());
        }
        if (!log.writeFailure().isEmpty()) {
            out.field("aof_last_write_error", log.writeFailure());
        }
        String codecs = persistence.snapshots().codecs().inUse();
        if (!codecs.isEmpty()) {
            out.field("codecs_in_use", codecs);
        }
        out.field("last_backup_time", lastBackup.value());
        if (loading || now.loadingBeside()) {
            writeLoad(out, now);
        }
    }

    private static void writeLog(InfoWriter out, AofFigures now) {
        out.field("aof_enabled", now.enabled() ? 1 : 0)
                .field("aof_rewrite_in_progress", now.currentRewriteSeconds() < 0 ? 0 : 1)
                .field("aof_rewrite_scheduled", now.scheduled() ? 1 : 0)
                .field("aof_last_rewrite_time_sec", now.lastRewriteSeconds())
                .field("aof_current_rewrite_time_sec", now.currentRewriteSeconds())
                .field("aof_last_bgrewrite_status", now.lastRewriteFailed() ? "err" : "ok")
                .field("aof_rewrites", now.rewrites())
                .field("aof_rewrites_consecutive_failures", now.failures())
                .field("aof_last_write_status", now.writeFailure().isEmpty() ? "ok" : "err")
                .field("aof_last_cow_size", 0)
                .field("module_fork_in_progress", 0)
                .field("module_fork_last_cow_size", 0);
        if (now.enabled()) {
            out.field("aof_current_size", now.bytes())
                    .field("aof_base_size", now.baseBytes())
                    .field("aof_pending_rewrite", now.scheduled() ? 1 : 0)
                    .field("aof_buffer_length", now.unwrittenBytes())
                    .field("aof_pending_bio_fsync", now.syncs())
                    .field("aof_delayed_fsync", now.delays());
        }
    }

    private static void writeLoad(InfoWriter out, PersistenceFigures now) {
        out.field("loading_start_time", now.loadStartedMs() / 1000)
                .field("loading_total_bytes", now.bytesToLoad())
                .field("loading_rdb_used_mem", 0)
                .field("loading_loaded_bytes", now.loadedBytes())
                .decimal("loading_loaded_perc", now.loadedPercent(), 2)
                .field("loading_eta_seconds", now.loadSecondsLeft());
    }
}
