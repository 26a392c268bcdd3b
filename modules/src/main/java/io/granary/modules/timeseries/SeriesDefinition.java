package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.bareError;
import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.find;
import static io.granary.modules.timeseries.SeriesArguments.integer;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;

import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The options and labels of a series, as {@code TS.CREATE} takes them. */
record SeriesDefinition(SeriesOptions options, List<Label> labels) {

    static final String SYNOPSIS = "[RETENTION retentionPeriod:integer] [ENCODING <COMPRESSED | UNCOMPRESSED>] [CHUNK_SIZE size:integer] "
            + "[DUPLICATE_POLICY <BLOCK | FIRST | LAST | MIN | MAX | SUM>] [IGNORE <maxTimeDiff:integer maxValDiff:double>]";
    static final String LABELS = "[LABELS <label:string value:string [label:string value:string ...]>]";

    private static final int FIRST_OPTION = 2;

    /** The arguments of {@link #repeat} without the labels. */
    private static final int FIXED_ARGUMENTS = 14;

    private static final CommandException BAD_IGNORE = error("Couldn't parse IGNORE");

    static SeriesDefinition of(TimeSeriesSettings defaults) {
        return new SeriesDefinition(new SeriesOptions(defaults.retentionMs(), defaults.chunkBytes(), false, policy(defaults),
                defaults.ignoredMs(), defaults.ignoredDifference()), List.of());
    }

    static DuplicatePolicy policy(TimeSeriesSettings defaults) {
        return Objects.requireNonNull(DuplicatePolicy.named(defaults.duplicatePolicy()));
    }

    /** This definition with the options that a request has. */
    SeriesDefinition with(Request request) {
        List<Label> newLabels = labels(request);
        long retentionMs = retentionMs(request);
        int chunkBytes = chunkBytes(request);
        boolean uncompressed = isUncompressed(request);
        DuplicatePolicy policy = SeriesArguments.policy(request, "DUPLICATE_POLICY", FIRST_OPTION);
        long ignoredMs = options.ignoredMs();
        double ignoredDifference = options.ignoredDifference();
        int ignore = find(request, "IGNORE", FIRST_OPTION);
        if (ignore != ABSENT) {
            if (ignore + 2 >= request.count()) {
                throw BAD_IGNORE;
            }
            ignoredMs = Arguments.integer(request, ignore + 1, BAD_IGNORE);
            ignoredDifference = Arguments.decimal(request, ignore + 2, BAD_IGNORE);
            if (ignoredMs < 0 || ignoredDifference < 0) {
                throw error("IGNORE arguments cannot be negative");
            }
        }
        return new SeriesDefinition(new SeriesOptions(
                retentionMs, chunkBytes, uncompressed, policy == null ? options.policy() : policy, ignoredMs, ignoredDifference),
                newLabels);
    }

    private List<Label> labels(Request request) {
        int at = find(request, "LABELS", FIRST_OPTION);
        if (at == ABSENT) {
            return labels;
        }
        List<Label> parsed = new ArrayList<>();
        long bytes = 0;
        for (int i = at + 1; i + 1 < request.count(); i += 2) {
            Label label = new Label(request.toText(i), request.toText(i + 1));
            if (label.name().isEmpty() || label.value().isEmpty() || label.value().chars().anyMatch(c -> "(),".indexOf(c) >= 0)) {
                throw error("Couldn't parse LABELS");
            }
            bytes += label.bytes();
            if (bytes > Series.METADATA_BYTES_MAX) {
                throw error("the labels of a series may have 1 MiB");
            }
            parsed.add(label);
        }
        return parsed;
    }

    private long retentionMs(Request request) {
        int at = find(request, "RETENTION", FIRST_OPTION);
        long retentionMs = at == ABSENT ? options.retentionMs() : integer(request, at + 1, error("Couldn't parse RETENTION"));
        if (retentionMs < 0) {
            throw bareError("Couldn't parse RETENTION");
        }
        return retentionMs;
    }

    private int chunkBytes(Request request) {
        int at = find(request, "CHUNK_SIZE", FIRST_OPTION);
        if (at == ABSENT) {
            return options.chunkBytes();
        }
        long bytes = integer(request, at + 1, error("Couldn't parse CHUNK_SIZE"));
        if (bytes < TimeSeriesSettings.CHUNK_BYTES_MIN || bytes > TimeSeriesSettings.CHUNK_BYTES_MAX || bytes % Long.BYTES != 0) {
            throw error("CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]");
        }
        return (int) bytes;
    }

    private static boolean isUncompressed(Request request) {
        int at = find(request, "ENCODING", FIRST_OPTION);
        if (at == ABSENT) {
            return find(request, "UNCOMPRESSED", FIRST_OPTION) != ABSENT;
        }
        if (at + 1 == request.count()) {
            throw wrongArity(request);
        }
        if (!request.is(at + 1, "COMPRESSED") && !request.is(at + 1, "UNCOMPRESSED")) {
            throw error("unknown ENCODING parameter");
        }
        return request.is(at + 1, "UNCOMPRESSED");
    }

    /** Stores an empty series under a key of the call's slot, and replicates this. Returns the record. */
    long create(SlotCall call, MemorySegment key, long offset, int length) {
        NativeBytes value = call.buffer(0);
        SeriesEditor.create(value, options, labels);
        long record = TimeSeriesKind.put(call.store(), key, offset, length, value.segment(), 0, value.length(), SlotCall.NO_EXPIRY);
        call.store().accessClock(record, call.newClock(call.store(), record));
        if (call.recording()) {
            repeat(call, record);
        }
        return record;
    }

    /** Names every option, because a replica may have other defaults. */
    private void repeat(SlotCall call, long record) {
        SlotStore store = call.store();
        Effects effects = call.rewrite(FIXED_ARGUMENTS + 2 * labels.size())
                .arg("TS.CREATE").argCopy(store.memory(), store.keyOffset(record), store.keyLength(record))
                .arg("RETENTION").arg(options.retentionMs()).arg("CHUNK_SIZE").arg(options.chunkBytes())
                .arg("ENCODING").arg(options.uncompressed() ? "UNCOMPRESSED" : "COMPRESSED")
                .arg("DUPLICATE_POLICY").arg(options.policy().name())
                .arg("IGNORE").arg(options.ignoredMs()).arg(Double.toString(options.ignoredDifference())).arg("LABELS");
        labels.forEach(label -> effects.arg(label.name()).arg(label.value()));
        effects.slot(store.slot());
    }
}
