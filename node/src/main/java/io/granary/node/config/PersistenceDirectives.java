package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about snapshots and the append-only file. */
final class PersistenceDirectives {
    static final List<Directive> TABLE = List.of(
            of("dir", new WorkingDirectory(), "./", "The data directory.")
                    .guarded().effective().keptWhileLoading().ofNode(),
            of("save", new SavePoints(), "3600 1 300 100 60 10000",
                    "Save points: take an RDB snapshot after this many seconds if there were at least this many changes.").effective(),
            of("dbfilename", FreeText.any(TextRule.SNAPSHOT_NAME), "dump.rdb", "The name of the RDB file.")
                    .guarded().effective().ofNode(),
            flag("stop-writes-on-bgsave-error", true, "Rejects writes if the last background save failed.").effective(),
            of("rdbcompression", CodecSettings.OF_FILES, "yes",
                    "Compresses RDB files, the AOF base and backups. `yes` and `lzf` compress each string, which Redis can read. "
                            + "`lz4` and `zstd` compress the whole file, in the format of Valkey 9.2.").effective(),
            flag("rdbchecksum", true, "Appends a checksum to RDB files, and verifies it on load.").fixed().effective(),
            choice("sanitize-dump-payload", "no",
                    "Checks the structure of values from RDB files and RESTORE.", "no", "yes", "clients"),
            flag("rdb-del-sync-files", false, "Deletes the RDB files of full syncs if the node has no other persistence."),
            flag("rdb-save-incremental-fsync", true, "Calls fsync incrementally while an RDB file is written.").effective(),
            number("rdb-key-save-delay", Integer.MIN_VALUE, Integer.MAX_VALUE, 0,
                    "Microseconds to wait after each saved key, for tests.").hidden().effective().ofNode(),
            number("key-load-delay", Integer.MIN_VALUE, Integer.MAX_VALUE, 0,
                    "Microseconds to wait after each loaded key, for tests.").hidden().effective().ofNode(),
            size("loading-process-events-interval-bytes", 1024, Integer.MAX_VALUE, 2 << 20,
                    "The largest snapshot that a replica loads without replying LOADING to clients.")
                    .hidden().effective().ofNode(),
            flag("appendonly", true, "Enables AOF persistence, which logs every change to the append-only file. With `save \"\"` in the "
                    + "configuration, and on a witness, the default is `no`.").softDefault().keptWhileLoading().effective(),
            of("appendfilename", FreeText.any(TextRule.LOG_NAME), "appendonly.aof",
                    "The file name prefix of the append-only files.").fixed().effective(),
            of("appenddirname", FreeText.any(TextRule.LOG_FOLDER), "appendonlydir",
                    "The subdirectory of `dir` for the append-only files.").fixed().effective(),
            choice("appendfsync", "always", "The fsync policy of the append-only file.", "everysec", "always", "no")
                    .effective(),
            flag("no-appendfsync-on-rewrite", false,
                    "Suspends fsync of the append-only file during background saves and AOF rewrites.").effective(),
            number("auto-aof-rewrite-percentage", 0, Integer.MAX_VALUE, 100,
                    "The growth since the last AOF rewrite that triggers the next one; 0 disables automatic rewrites.").effective(),
            size("auto-aof-rewrite-min-size", 0, Long.MAX_VALUE, 64 << 20,
                    "The minimum size of the append-only file for an automatic rewrite.").effective(),
            flag("aof-load-truncated", true, "Loads an append-only file whose last command is incomplete.").effective(),
            flag("skip-damaged-values", false, "Skips corrupt values in an RDB file, and failing writes in an "
                    + "append-only file, and logs their keys.").effective().ofNode(),
            flag("aof-use-rdb-preamble", true, "Writes the base of the append-only file as an RDB instead of commands.")
                    .effective(),
            flag("aof-timestamp-enabled", false, "Writes timestamps to the append-only file.").effective(),
            flag("aof-rewrite-incremental-fsync", true, "Calls fsync incrementally during an AOF rewrite.")
                    .effective(),
            number("last-backup", 0, Long.MAX_VALUE, 0,
                    "The Unix time of the last backup, in seconds; 0 for never. Set by `granary backup`, or by your own backup tool. "
                            + "CONFIG REWRITE does not persist it.").effective().note(),
            flag("aof-disable-auto-gc", false, "Keeps old append-only files, for tests.").hidden().effective());

    private PersistenceDirectives() { }
}
