package io.granary.modules.timeseries;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.timeseries.storage.FieldWriter;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.Words;
import io.granary.resp.Request;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.List;

/** Time series, as the rest of the server uses them. */
public final class TimeSeriesKind extends ByteKind {

    /** Its argument is the value as it is stored in memory, so append-only files depend on this format. */
    private static final String LOAD = "TS.LOADVALUE";

    private static final int KIND = Encoding.RAW.kind(ValueType.TIME_SERIES);
    private static final CommandException CORRUPT = Errors.err("a time series is corrupt");

    static Command<SlotCall> loadRow() {
        return Command.<SlotCall>of(LOAD, "key data:string", TimeSeriesKind::load)
                .doc("8.0.0", "O(N) where N is the length of the data.", "Stores a whole value. Only for the replication stream.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0);
    }

    @Override
    public ValueType type() {
        return ValueType.TIME_SERIES;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return FeatureLevel.V0_7_0;
    }

    private static Series open(SlotStore store, long record) {
        return Series.of(store, record, store.newTrees().bytes());
    }

    /** Stores a valid value, and indexes its labels. Returns the record. */
    static long put(
            SlotStore store, MemorySegment key, long keyOffset, int keyLength, MemorySegment value, long offset, long length,
            long expiryMs) {
        long hash = store.hashOf(key, keyOffset, keyLength);
        long record = length <= PackedValue.BYTES_MAX ? store.put(key, keyOffset, keyLength, hash, value, offset, length, KIND, expiryMs)
                : store.putTree(key, keyOffset, keyLength, hash, newTree(store.newTrees().bytes(), store, value, offset, length), KIND,
                        expiryMs);
        index(store, record, new Series(new Words(value, offset, length)).labels());
        return record;
    }

    static void index(SlotStore store, long record, List<Label> labels) {
        store.notes().terms(record, labels.stream().mapToInt(LabelFilter::term).toArray());
    }

    @Override
    public void arrived(SlotStore store, long record, long hash) {
        Series series = open(store, record);
        if (series.isComplete()) {
            index(store, record, series.labels());
        }
    }

    /** A series that is restored under another name loses its rules, as a copy does. */
    @Override
    public long applyLimits(SlotStore store, long record, long hash, CollectionLimits limits) {
        SeriesEditor series = SeriesEditor.of(store, record, store.newTrees().bytes());
        if (series.hasLinks() && !Compactions.isNamed(store, record, series.links().key())) {
            series.links(Links.NONE);
        }
        return series.record();
    }

    @Override
    public List<byte[]> linkedKeys(SlotStore store, long record) {
        Series series = open(store, record);
        return series.isComplete() ? Compactions.peers(series.links()).map(SeriesArguments::bytes).toList() : List.of();
    }

    // -- digests

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        Series series = open(store, record);
        if (!series.isComplete()) {
            return;
        }
        FieldWriter definition = new FieldWriter().text(series.options().toString());
        Label.write(series.labels(), definition);
        series.links().write(definition);
        byte[] bytes = definition.toBytes();
        digest.ordered(MemorySegment.ofArray(bytes), 0, bytes.length);
        MemorySegment sample = MemorySegment.ofArray(new byte[2 * Long.BYTES]);
        for (SampleCursor samples = new SampleCursor(series, 0, Long.MAX_VALUE, false); samples.next(); ) {
            sample.set(LONG, 0, samples.timestamp());
            sample.set(LONG, Long.BYTES, Double.doubleToLongBits(samples.value()));
            digest.ordered(sample, 0, sample.byteSize());
        }
    }

    // -- values from other nodes

    /** An empty value is the beginning of one whose parts will follow. */
    @Override
    public boolean isValid(Encoding encoding, MemorySegment bytes, long offset, long length) {
        return Listpack.isEmpty(bytes, offset, length) || new Series(new Words(bytes, offset, length)).isValid();
    }

    @Override
    public boolean arrivesAsTree(long length) {
        return length > PackedValue.BYTES_MAX;
    }

    @Override
    protected void checkReceived(ByteTree tree) {
        Series series = new Series(new Words(tree));
        if (series.isComplete() && !series.isValid()) {
            throw CORRUPT;
        }
    }

    @Override
    protected boolean isComplete(ByteTree tree) {
        return new Series(new Words(tree)).isComplete();
    }

    @Override
    public boolean isRepeatedWhole() {
        return true;
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        if (open(store, record).isComplete()) {
            repeat(effects, store, record);
        }
    }

    /** Records the requests that store the value and the expiry of a record. */
    static void repeat(Effects effects, SlotStore store, long record) {
        effects.request(store, record, 3, LOAD);
        if (store.isLarge(record)) {
            ByteTree tree = store.newTrees().bytes();
            tree.open(store, store.head(record));
            try (NativeBytes value = new NativeBytes()) {
                tree.read(0, value.resize(tree.size()), 0, tree.size());
                effects.argCopy(value.segment(), 0, value.length());
            }
        } else {
            effects.argCopy(store.memory(), store.valueOffset(record), store.valueLength(record));
        }
        if (store.expiry(record) != SlotCall.NO_EXPIRY) {
            effects.request(store, record, 3, "PEXPIREAT").arg(store.expiry(record));
        }
        effects.slot(store.slot());
    }

    private static void load(SlotCall call) {
        if (!call.settings().streamed()) {
            throw Errors.err(LOAD + " is only for the replication stream");
        }
        Request request = call.request();
        if (!new Series(new Words(request.bytes(), request.offset(2), request.length(2))).isValid()) {
            throw CORRUPT;
        }
        put(call.store(), request.bytes(), request.offset(1), request.length(1), request.bytes(), request.offset(2), request.length(2),
                SlotCall.NO_EXPIRY);
        call.changed(1, null);
        call.reply().ok();
    }
}
