package io.granary.node.features.following.link;

import io.granary.node.commands.StagedRestore;
import io.granary.persistence.rdb.CompressionField;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.LimitField;
import io.granary.persistence.rdb.PayloadWriter;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.function.BooleanSupplier;

/**
 * Sends the keys of a snapshot to the owners of their slots, in batches. A batch has the keys of one database. The batches depend on the
 * file alone, so a repetition gives the same steps.
 */
final class SnapshotSteps implements RdbVisitor, AutoCloseable {

    /** The TTL of a temporary key. It takes effect only if the following ends midway, because a copy expires no key by itself. */
    private static final int LEFTOVER_SECONDS = 3600;

    private final Target target;
    /** The batches depend on these slots, also when the link has lost some of them. */
    private final SlotSet slots;
    private final LeftOut leftOut;
    private final ClusterFunctions functions;
    private final Owners owners;
    private final Progress progress;
    private final Runnable beforeBatch;
    private final BooleanSupplier closed;
    private final long offset;
    private final boolean shrinks;
    private final boolean compresses;
    private final SnapshotBatch batch;
    private final PayloadWriter payloads = new PayloadWriter();
    /** The batches up to this one were done before. */
    private final long done;
    private long batches;
    private boolean hasDictionaries;
    private int database;
    /** That of the last key. */
    private int slot;
    private volatile long keys;
    /**
     * @param from the place from which the copy continues
     * @param shrinks as for a {@link SnapshotBatch}
     * @param compresses see {@link LinkServices#compresses}; the same for each repetition
     * @param slots those that the copy had at its beginning
     * @param beforeBatch may take slots away from the link
     */
    SnapshotSteps(
            ResumePoint from, boolean shrinks, boolean compresses, Target target, SlotSet slots, LeftOut leftOut,
                    ClusterFunctions functions,
            Owners owners, Progress progress, Runnable beforeBatch, BooleanSupplier closed) {
        this.shrinks = shrinks;
        this.compresses = compresses;
        batch = new SnapshotBatch(shrinks);
        this.target = target;
        this.slots = slots;
        this.leftOut = leftOut;
        this.functions = functions;
        this.owners = owners;
        this.progress = progress;
        this.beforeBatch = beforeBatch;
        this.closed = closed;
        offset = from.offset();
        done = from.batches();
    }

    /**
     * Sends the snapshot. Returns the point after it.
     *
     * @throws CopyFailure if the file has been corrupted since its {@link SnapshotCheck}
     */
    ResumePoint run(ReceivedSnapshot snapshot) throws IOException, CopyFailure {
        try {
            snapshot.read(this);
        } catch (RdbException unreadable) {
            if (closed.getAsBoolean()) {
                throw unreadable;
            }
            throw new CopyFailure(unreadable.reason());
        }
        endBatch();
        if (target.isStandby() && compresses && !hasDictionaries && !shrinks) {
            // the snapshot replaces the part of the log that has turned compression off
            owners.compress(slots.filter(progress::has), null);
        }
        return ResumePoint.inLog(offset, 0);
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        requireOpen();
        if (entry.database() != database) {
            endBatch();
            database = entry.database();
        }
        boolean isMarker = LeftOut.hasKey(entry.key().segment(), entry.key().length());
        keys += isMarker ? 0 : 1;
        slot = target.slotOf(database, entry.key());
        if (slots.contains(slot) && !isMarker) {
            restore(entry);
        }
        if (batch.isFull()) {
            endBatch();
        }
    }

    private void restore(RdbEntry entry) throws IOException {
        NativeBytes key = entry.key();
        if ((target.isStandby() ? hasDictionaries : compresses) && RestoreParts.suits(entry.value())) {
            restoreInParts(key.toArray(), entry);
        } else {
            restoreWhole(key, entry);
        }
        if (entry.isBlessed() && !leftOut.hasType("bless")) {
            Requests.bless(batch.request(slot), key.segment().asSlice(0, key.length()));
        }
    }

    /** Each part is a step of its own, because an owner holds all requests of a step in memory. */
    private void restoreInParts(byte[] key, RdbEntry entry) throws IOException {
        byte[] temporary = StagedRestore.temporaryKey(key, "copy" + offset);
        endBatch();
        long first = batches + 1;
        RestoreParts.write(temporary, entry.value(), request -> {
            requireOpen();
            Requests.write(batch.request(slot), request);
            endBatch();
            if (batches == first) {
                Requests.write(batch.request(slot), RestoreParts.request("EXPIRE", temporary, LEFTOVER_SECONDS));
                endBatch();
            }
        });
        Requests.write(batch.request(slot), RestoreParts.request("UNLINK", key));
        Requests.write(batch.request(slot), RestoreParts.request("RENAME", temporary, key));
        Requests.write(batch.request(slot), entry.expiryMs() == RdbEntry.NONE ? RestoreParts.request("PERSIST", key)
                : RestoreParts.request("PEXPIREAT", key, entry.expiryMs()));
    }

    private void requireOpen() throws IOException {
        if (closed.getAsBoolean()) {
            throw new IOException("the copy was abandoned");
        }
    }

    private void restoreWhole(NativeBytes key, RdbEntry entry) throws IOException {
        String[] idle = entry.idleSeconds() == RdbEntry.NONE ? new String[0]
                : new String[] {"IDLETIME", Long.toString(entry.idleSeconds())};
        MemorySegment payload = payloads.of(entry.value(), DumpPayload.Receiver.USUAL);
        Requests.restore(batch.request(slot), key.segment().asSlice(0, key.length()), payload, entry.expiryMs(), idle);
    }

    /** The dictionaries come before all keys, and the limit of a collection comes after its value. */
    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        Compression.State state = target.isStandby() ? CompressionField.parse(name, value) : null;
        if (state != null) {
            hasDictionaries = true;
            owners.compress(state.slots().filter(progress::has), state.dictionary());
        }
        LimitField field = name.equals(LimitField.NAME) && !leftOut.hasType("limit") ? LimitField.of(value) : null;
        if (field != null && slots.contains(slot)) {
            Requests.limit(batch.request(slot), value.segment().asSlice(field.keyOffset(), value.length() - field.keyOffset()),
                    field.limit());
        }
    }

    @Override
    public boolean leavesOut(String moduleType) {
        return leftOut.hasType(moduleType);
    }

    private void endBatch() throws IOException {
        if (batch.isEmpty()) {
            return;
        }
        batches++;
        if (batches > done) {
            beforeBatch.run();
            batch.send(database, batches, owners, progress);
            if (!shrinks) {
                progress.at(new ResumePoint(ResumePoint.Stage.SNAPSHOT, batches, 0, offset), owners, false);
            }
        } else {
            batch.forget();
        }
    }

    @Override
    public void function(NativeBytes code) throws IOException {
        if (!target.isStandby()) {
            functions.load(code);
        }
    }

    /** The number of keys that were read. Thread-safe. */
    long keys() {
        return keys;
    }

    @Override
    public void close() {
        batch.close();
        payloads.close();
    }
}
