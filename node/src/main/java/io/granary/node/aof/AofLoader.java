package io.granary.node.aof;

import io.granary.node.log.NodeLog;
import io.granary.node.network.FileClient;
import io.granary.node.process.StartFailure;
import io.granary.node.replay.StreamException;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replication.CommitNotice;
import io.granary.node.replication.Replication;
import io.granary.node.snapshot.LoadNotice;
import io.granary.node.snapshot.LoadProgress;
import io.granary.node.snapshot.LoadedRdb;
import io.granary.node.snapshot.Loading;
import io.granary.node.snapshot.ShadowLoad;
import io.granary.node.snapshot.SkippedValues;
import io.granary.node.snapshot.StoppableChannel;
import io.granary.node.system.Clock;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.aof.AofException;
import io.granary.persistence.aof.AofManifest.Part;
import io.granary.persistence.aof.IncrementReader;
import io.granary.persistence.aof.IncrementWriter;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.rdb.RdbException;
import io.granary.resp.Request;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Loads the append-only file: first its base file, then the later commands, which run like those of a primary's stream. When the
 * node starts, the commands also go back into the replication log, so that replicas can continue with a partial sync.
 */
final class AofLoader implements StreamFollower, LoadProgress {

    private static final String EXIT = "There was an error opening/reading the append only file. Exiting.";

    private final Disk disk;
    private final AofFolder folder;
    private final Loading loading;
    /** Gets the part of the replication log that is in the files; null if the node still has its log. */
    private final @Nullable Replication replication;
    private final AofSettings settings;
    private final Clock clock;
    private final NodeLog log;
    private final BooleanSupplier stop;
    private final FileClient client;
    private final long startedMs;

    private long bytesTotal;
    /** The length of the files that are completely loaded, in bytes. */
    private volatile long bytesBefore;
    /** How many bytes of the current file were loaded. */
    private volatile LongSupplier current = () -> 0;
    /** Whether the current commands belong to the replication log. */
    private boolean ofLog;
    private @Nullable String historyId;
    /** What the base file says about the history that the files continue. */
    private String ancestors = "";
    private long offset = -1;
    private long committedOffset;
    /** Whether more commands can be appended to the last file. */
    private boolean resumable;
    private final AtomicBoolean hasErred = new AtomicBoolean();
    private boolean inBase;
    /** Whether the data lack a value or a write of the current file. */
    private volatile boolean skipped;
    /** What the operator can do about the write that has ended the load; empty if none has. */
    private volatile String advice = "";

    /**
     * @param replication null if the node still has its replication log, and is writing to the last file
     * @param client creates the client that runs the commands
     * @param stop called now and then; returns whether the node has to shut down
     */
    AofLoader(
            Disk disk, AofFolder folder, Loading loading, @Nullable Replication replication, AofSettings settings, Clock clock,
            NodeLog log, BooleanSupplier stop, Function<StreamFollower, FileClient> client) {
        this.disk = disk;
        this.folder = folder;
        this.loading = loading;
        this.replication = replication;
        this.settings = settings;
        this.clock = clock;
        this.log = log;
        this.stop = stop;
        this.client = client.apply(this);
        startedMs = clock.unixMs();
    }

    /**
     * Loads all files of the manifest.
     *
     * @return the replication ID and offset of the data, or null if the files do not contain them
     */
    @Nullable ReplicationPoint load() throws StartFailure {
        List<Part> parts = folder.manifest().loaded();
        long start = clock.nanos();
        for (Part part : parts) {
            bytesTotal += size(part);
        }
        loading.begin(this);
        try {
            for (int i = 0; i < parts.size(); i++) {
                Part part = parts.get(i);
                long began = clock.nanos();
                inBase = part.equals(folder.manifest().base());
                load(part, isLast(parts, i));
                if (skipped) {
                    loading.keepDamaged(folder.file(part));
                    skipped = false;
                }
                current = () -> 0;
                bytesBefore += size(part);
                log.notice(String.format(Locale.ROOT, "DB loaded from %s file %s: %.3f seconds",
                        inBase ? "base" : "incr", part.name(), seconds(began)));
            }
        } finally {
            loading.end();
            client.close();
        }
        log.notice(String.format(Locale.ROOT, "DB loaded from append only file: %.3f seconds", seconds(start)));
        return historyId == null ? null : new ReplicationPoint(historyId, offset, client.database(), ancestors, committedOffset);
    }

    /** Whether more commands can be appended to the last file, because it contains the offset of its end. */
    boolean resumable() {
        return resumable;
    }

    private double seconds(long since) {
        return (double) (clock.nanos() - since) / TimeUnit.SECONDS.toNanos(1);
    }

    private long size(Part part) throws StartFailure {
        try {
            return folder.size(part);
        } catch (IOException failure) {
            throw new StartFailure("Unable to obtain the AOF file " + part.name() + " length. stat: " + DiskReason.of(failure),
                    EXIT);
        }
    }

    /**
     * Whether all later files are empty. A rewrite creates its file before the previous one is complete, so this may be the last
     * file with commands.
     */
    private boolean isLast(List<Part> parts, int index) throws StartFailure {
        for (Part later : parts.subList(index + 1, parts.size())) {
            if (size(later) > 0) {
                return false;
            }
        }
        return true;
    }

    // ---- one file ----

    private void load(Part part, boolean last) throws StartFailure {
        resumable = historyId != null;
        if (size(part) == 0) {
            return;
        }
        try (ReadableByteChannel source = new StoppableChannel(disk.open(folder.file(part)), stop)) {
            commands(part, folder.beginsWithSnapshot(part) ? snapshot(part, source) : source, last);
        } catch (StoppableChannel.Stopped _) {
            throw new StartFailure("Received shutdown signal during loading, exiting now.");
        } catch (RdbException refusal) {
            throw new StartFailure(
                    "Error reading the RDB base file " + part.name() + ", AOF loading aborted: " + refusal.getMessage(), EXIT);
        } catch (AofException damage) {
            throw new StartFailure("Bad file format reading the append only file " + part.name() + ": " + damage.getMessage()
                    + ". Make a backup of your AOF file, then use 'granary check-aof --fix'", EXIT);
        } catch (StreamException refusal) {
            throw new StartFailure(refusal.getMessage() + " reading the append only file " + part.name() + " near offset "
                    + current.getAsLong() + advice, EXIT);
        } catch (IOException failure) {
            throw new StartFailure("Unrecoverable error reading the append only file " + part.name() + ": "
                    + DiskReason.of(failure), EXIT);
        }
    }

    /**
     * Loads the RDB at the beginning of a file. Returns the rest of the file, which contains commands if the file is from Redis
     * before version 7.
     */
    private ReadableByteChannel snapshot(Part part, ReadableByteChannel source) throws IOException, StreamException, StartFailure {
        log.notice("Reading RDB base file on AOF loading...");
        // keep expired keys, because later commands may extend their time
        try (ShadowLoad load = loading.shadow(true, LoadNotice.WAIT)) {
            current = load::bytesDone;
            LoadedRdb loaded = load.loadFile(source, size(part));
            loading.codecs().baseHas(loaded.codec());
            skipped = load.hasSkipped();
            load.swapIn(() -> { });
            if (loaded.replication() != null) {
                historyId = loaded.replication().id();
                offset = loaded.replication().offset();
                ancestors = loaded.replication().ancestors();
                committedOffset = loaded.replication().committedOffset();
                if (loaded.replication().database() != client.database()) {
                    // the next file selects it too, unless a loss of power has taken its first lines
                    ofLog = false;
                    client.run(MemorySegment.ofArray(IncrementWriter.select(loaded.replication().database())));
                    client.flush();
                }
            }
            return Channels.newChannel(
                    new SequenceInputStream(new ByteArrayInputStream(loaded.unread()), Channels.newInputStream(source)));
        }
    }

    private void commands(Part part, ReadableByteChannel source, boolean last)
            throws IOException, StreamException, StartFailure {
        try (IncrementReader commands = new IncrementReader(source, client.spills())) {
            current = commands::position;
            boolean begun = false;
            while (commands.next()) {
                if (commands.ofLog() != ofLog || !Objects.equals(commands.historyId(), historyId)) {
                    client.flush();
                }
                if (!begun) {
                    client.readsRedis(commands.historyId() == null && !isContinued(part));
                }
                follow(part, commands, !begun);
                begun = true;
                ofLog = commands.ofLog();
                client.run(MemorySegment.ofBuffer(commands.requests()));
            }
            client.flush();
            if (commands.position() > 0) {
                follow(part, commands, !begun);
                offset = commands.offset();
                resumable = historyId != null;
            }
            // if the node is writing to this file, a request that changes no data may be incomplete at its end, which is no damage
            if (commands.torn() != null && replication != null) {
                cut(part, commands, last);
            }
        }
    }

    /**
     * Whether Granary has written a file after this one. It has then loaded this file with the usual defaults for filters, and a later
     * change of the directives must not affect it.
     */
    private boolean isContinued(Part part) throws IOException {
        List<Part> parts = folder.manifest().loaded();
        for (Part later : parts.subList(parts.indexOf(part) + 1, parts.size())) {
            try (ReadableByteChannel source = disk.open(folder.file(later));
                    IncrementReader reader = new IncrementReader(source, client.spills())) {
                reader.next();
                if (reader.historyId() != null) {
                    return true;
                }
            } catch (AofException _) {
                // the load reports this when it reaches the file
                return false;
            }
        }
        return false;
    }

    /** Continues the history that the file names. The first command of the file must follow the end of the previous file. */
    private void follow(Part part, IncrementReader reader, boolean first) throws StartFailure {
        String id = reader.historyId();
        if (first && id != null && historyId != null && reader.firstOffset() != offset) {
            throw new StartFailure("The append only file " + part.name() + " begins after offset " + reader.firstOffset()
                    + " of the replication log, but what was loaded before ends at offset " + offset + ": commands are missing",
                    EXIT);
        }
        if (replication != null && id != null && (first || !id.equals(historyId))) {
            replication.replay(id, first ? reader.firstOffset() : replication.offset());
        }
        historyId = id;
        ancestors = id == null ? "" : ancestors;
    }

    /** Removes the incomplete command at the end of a file. */
    private void cut(Part part, IncrementReader torn, boolean last) throws IOException, StartFailure {
        long removed = size(part) - torn.position();
        // Release 0.1 did not sync a file without changes. If changes are missing after all, the offset of the next file shows it.
        boolean withoutChanges = historyId != null && size(part) < IncrementWriter.BEGINNING_BYTES_MAX;
        if (!last && !withoutChanges) {
            throw new StartFailure("Fatal error: the truncated file is not the last file: " + part.name() + " ends with "
                    + torn.torn() + " at offset " + torn.position(), EXIT);
        }
        if (!settings.loadsTorn()) {
            throw new StartFailure("Unexpected end of file reading the append only file " + part.name() + ". You can: 1) Make a "
                    + "backup of your AOF file, then use 'granary check-aof --fix'. 2) Alternatively you can set the "
                    + "'aof-load-truncated' configuration option to yes and restart the server.", EXIT);
        }
        log.warning("!!! Warning: short read while loading the AOF file " + part.name() + "!!! It ends with " + torn.torn());
        log.warning("!!! Truncating the AOF " + part.name() + " at offset " + torn.position() + " !!! Removed " + removed
                + " bytes");
        try (Disk.OpenFile file = disk.append(folder.file(part))) {
            file.truncate(torn.position());
            file.sync();
        }
        log.warning("AOF " + part.name() + " loaded anyway because aof-load-truncated is enabled");
    }

    // ---- how far it is ----

    @Override
    public long startedMs() {
        return startedMs;
    }

    @Override
    public long bytesTotal() {
        return bytesTotal;
    }

    @Override
    public long bytesDone() {
        return bytesBefore + current.getAsLong();
    }

    // ---- what becomes of the commands ----

    @Override
    public boolean current() {
        return true;
    }

    @Override
    public boolean takesRows() {
        return true;
    }

    @Override
    public void applied(MemorySegment bytes, long from, long length, int database) {
        if (ofLog && replication != null) {
            replication.history().appendRaw(bytes, from, length, database);
        }
    }

    /**
     * Skips requests that were only meant for replicas. The requests about imported slots are not skipped, because the keys in
     * these slots do not belong to this node yet.
     */
    @Override
    public boolean asks(Request request) {
        boolean imports = request.count() > 1 && request.is(1, "SYNCSLOTS");
        return request.is(0, "PING") || request.is(0, "REPLCONF") || (request.is(0, "CLUSTER") && !imports)
                || request.is(0, "PUBLISH") || request.is(0, "SPUBLISH");
    }

    @Override
    public long asked(Request request) {
        committedOffset = Math.max(committedOffset, CommitNotice.offsetIn(request));
        return 0;
    }

    /**
     * A file begins with the database that was selected before, even if its keys were deleted since and the node has fewer databases
     * now.
     */
    @Override
    public boolean mayLeaveDatabases() {
        return true;
    }

    /** Only logs the first error, because Redis ignores errors here. */
    @Override
    public void erred(String command, String error) {
        if (!hasErred.getAndSet(true)) {
            log.warning("The command '" + command + "' of the append only file was answered with an error: " + log.userData(error));
        }
    }

    /** The write has succeeded once. So it has a damaged value as its argument, or has met one then. */
    @Override
    public boolean skipsFailed(String write) {
        skipped = loading.skipsDamaged();
        if (skipped) {
            log.warning("Left out a write of the append only file that fails: " + write);
        } else {
            advice = ". The write is " + write + ". " + SkippedValues.ADVICE;
        }
        return skipped;
    }

    @Override
    public void leftOut(String definition) {
        log.warning("Left out '" + definition + "' of the append only file, because this version has no search indexes. "
                + "The keys are complete.");
    }

    @Override
    public boolean readsSnapshot() {
        return inBase;
    }

    @Override
    public void warn(String line) {
        log.warning(line);
    }
}
