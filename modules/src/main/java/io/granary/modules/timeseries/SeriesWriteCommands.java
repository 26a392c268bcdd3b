package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.ABSENT;
import static io.granary.modules.timeseries.SeriesArguments.INVALID_TIMESTAMP;
import static io.granary.modules.timeseries.SeriesArguments.bareError;
import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.find;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The commands that create time series and change their samples. */
public final class SeriesWriteCommands {

    private static final String APPEND = "O(R) where R is the number of compaction rules, and O(log(N)) more for a late sample.";
    private static final String INCREMENT = "key value:double [TIMESTAMP timestamp:integer] " + SeriesDefinition.SYNOPSIS + " "
            + SeriesDefinition.LABELS;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TIMESERIES,

            Command.of("TS.CREATE", "key " + SeriesDefinition.SYNOPSIS + " " + SeriesDefinition.LABELS, SeriesWriteCommands::create)
                    .doc("1.0.0", "O(1)", "Creates an empty time series.")
                    .flags(WRITE, DENYOOM, FAST)
                    .keys(RW, INSERT)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.ALTER", "key " + SeriesDefinition.SYNOPSIS.replace("[ENCODING <COMPRESSED | UNCOMPRESSED>] ", "") + " "
                            + SeriesDefinition.LABELS, SeriesWriteCommands::alter)
                    .doc("1.0.0", "O(N) where N is the number of labels.", "Changes the options or the labels of a time series.")
                    .flags(WRITE, DENYOOM)
                    .addsNoDataIf(request -> find(request, "LABELS", 2) == ABSENT)
                    .keys(RW, UPDATE)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.ADD", "key timestamp:integer value:double " + SeriesDefinition.SYNOPSIS
                            + " [ON_DUPLICATE <BLOCK | FIRST | LAST | MIN | MAX | SUM>] " + SeriesDefinition.LABELS,
                            SeriesWriteCommands::add)
                    .doc("1.0.0", APPEND, "Adds a sample to a time series, which is created if it does not exist.")
                    .flags(WRITE, DENYOOM)
                    .keys(RW, INSERT)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.MADD", "key timestamp:integer value:double [key timestamp:integer value:double ...]",
                            SeriesWriteCommands::addMany)
                    .doc("1.0.0", "That of TS.ADD for each sample.", "Adds samples to existing time series.")
                    .flags(WRITE, DENYOOM)
                    .keys(RW, INSERT)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.INCRBY", INCREMENT, (SlotCall call) -> increment(call, true))
                    .doc("1.0.0", APPEND, "Adds a sample whose value is that of the latest one plus a number.")
                    .flags(WRITE, DENYOOM)
                    .keys(RW, UPDATE)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.DECRBY", INCREMENT, (SlotCall call) -> increment(call, false))
                    .doc("1.0.0", APPEND, "Adds a sample whose value is that of the latest one minus a number.")
                    .flags(WRITE, DENYOOM)
                    .keys(RW, UPDATE)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.DEL", "key fromTimestamp:integer toTimestamp:integer", SeriesWriteCommands::delete)
                    .doc("1.6.0", "O(N) where N is the number of deleted samples.", "Deletes the samples between two timestamps.")
                    .flags(WRITE)
                    .keys(RW, DELETE)
                    .since(FeatureLevel.V0_7_0),

            TimeSeriesKind.loadRow());

    private static final int SAMPLE_ARGUMENTS = 3;

    private static final CommandException NOT_A_SERIES = error("the key is not a TSDB key");
    private static final CommandException TOO_OLD = error("Timestamp is older than retention");
    private static final CommandException DUPLICATE = error("Error at upsert, update is not supported when DUPLICATE_POLICY is set to "
            + "BLOCK mode, or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM");
    private static final CommandException BAD_INCREMENT = error("invalid increase/decrease value");
    private static final CommandException BEYOND_RETENTION = error(
            "When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible");

    /**
     * Ends a replicated request whose sample has corrected an aggregate. Without it, a replica recomputes the bucket, as Redis and version
     * 0.7.0 have done.
     */
    private static final String CORRECTS = "_CORRECTS";

    private static final Pattern REPLICATED_RANGE = Pattern.compile("(\\d{1,19}):(\\d{1,19})");

    /** A replica of version 0.7.0 cannot correct an aggregate, and gets the series and its destinations whole, up to this size. */
    private static final long WHOLE_BYTES_MAX = 1 << 18;

    /** What remains to be replicated of a sample. */
    private enum Effect { NONE, SAMPLE, CORRECTION }

    private SeriesWriteCommands() {}

    private static SeriesDefinition definition(SlotCall call) {
        return SeriesDefinition.of(call.settings().timeSeries()).with(call.request());
    }

    private static void create(SlotCall call) {
        SeriesDefinition definition = definition(call);
        if (call.lookupWrite(1) != SlotStore.NONE) {
            throw error("key already exists");
        }
        Request request = call.request();
        definition.create(call, request.bytes(), request.offset(1), request.length(1));
        call.changed(1, "ts.create");
        call.reply().ok();
    }

    /** Creates the series for a first sample. */
    private static SeriesEditor createForSample(SlotCall call) {
        SeriesDefinition definition = definition(call);
        Request request = call.request();
        SeriesEditor series = open(call, definition.create(call, request.bytes(), request.offset(1), request.length(1)));
        try {
            RuleCommands.applyPolicy(call, series, definition);
        } catch (MemoryExhaustedException full) {
            Compactions.repeatWhole(call, series);
            throw full;
        }
        return series;
    }

    private static SeriesEditor open(SlotCall call, long record) {
        return SeriesEditor.of(call.store(), record, call.trees().bytes());
    }

    private static void alter(SlotCall call) {
        // invalid options are reported before a missing key
        definition(call);
        SeriesEditor series = SeriesArguments.edit(call, 1);
        SeriesOptions old = series.options();
        SeriesDefinition altered = new SeriesDefinition(old, series.labels()).with(call.request());
        SeriesOptions asked = altered.options();
        series.alter(new SeriesOptions(asked.retentionMs(), asked.chunkBytes(), old.uncompressed(), asked.policy(), asked.ignoredMs(),
                asked.ignoredDifference()), altered.labels());
        TimeSeriesKind.index(call.store(), series.record(), altered.labels());
        call.changed(1, "ts.alter");
        call.reply().ok();
    }

    // -- samples

    private static long timestamp(SlotCall call, int argument) {
        long timestamp = call.is(argument, "*") ? call.nowMs() : Arguments.integer(call.request(), argument, INVALID_TIMESTAMP);
        if (timestamp < 0) {
            throw error("invalid timestamp, must be a nonnegative integer");
        }
        return timestamp;
    }

    private static SeriesEditor existing(SlotCall call, long record) {
        if (record == SlotStore.NONE || call.store().type(record) != ValueType.TIME_SERIES.code) {
            throw NOT_A_SERIES;
        }
        call.requireUndamaged(record);
        return open(call, record);
    }

    private static DuplicatePolicy policy(SlotCall call, Series series) {
        DuplicatePolicy own = series.options().policy();
        return own == DuplicatePolicy.NONE ? SeriesDefinition.policy(call.settings().timeSeries()) : own;
    }

    /** Whether a replica could get another result from the arguments of a sample. */
    private static boolean dependsOnNode(SlotCall call, int key, Series series) {
        return call.is(key + 1, "*") || series.options().policy() == DuplicatePolicy.NONE;
    }

    private static void repeatSample(SlotCall call, int key, long timestamp, DuplicatePolicy policy, Effect effect) {
        end(rewrite(call, 6, effect).arg("TS.ADD").arg(call.request(), key).arg(timestamp).arg(call.request(), key + 2)
                .arg("ON_DUPLICATE").arg(policy.name()), effect).slot(call.store().slot());
    }

    private static Effects rewrite(SlotCall call, int argc, Effect effect) {
        return call.rewrite(effect == Effect.CORRECTION ? argc + 1 : argc);
    }

    private static Effects end(Effects request, Effect effect) {
        return effect == Effect.CORRECTION ? request.arg(CORRECTS) : request;
    }

    /** As in Redis, a sample that is ignored, or that TS.ADD or TS.MADD refuses, also has an event. */
    private static void notifyUnchanged(SlotCall call, int key, String event) {
        call.store().happened(call.request().bytes(), call.request().offset(key), call.request().length(key), event);
    }

    private static void add(SlotCall call) {
        try {
            addOne(call);
        } catch (CommandException refused) {
            notifyUnchanged(call, 1, "ts.add");
            throw refused;
        }
    }

    private static void addOne(SlotCall call) {
        double value = SeriesArguments.value(call.request(), 3);
        long timestamp = timestamp(call, 2);
        long record = call.lookupWrite(1);
        boolean created = record == SlotStore.NONE;
        SeriesEditor series = created ? createForSample(call) : existing(call, record);
        DuplicatePolicy override = created ? null : SeriesArguments.policy(call.request(), "ON_DUPLICATE", 4);
        DuplicatePolicy policy = override == null ? policy(call, series) : override;
        Effect effect = put(call, 1, series, timestamp, value, policy, "ts.add");
        if (effect != Effect.NONE && call.recording() && (effect == Effect.CORRECTION || created || dependsOnNode(call, 1, series))) {
            repeatSample(call, 1, timestamp, policy, effect);
        }
    }

    /** The request is replicated unchanged up to the first sample that is refused or depends on this node, and then sample by sample. */
    private static void addMany(SlotCall call) {
        if ((call.argc() - 1) % SAMPLE_ARGUMENTS != 0) {
            throw wrongArity(call.request());
        }
        call.reply().array((call.argc() - 1) / SAMPLE_ARGUMENTS);
        boolean verbatim = true;
        for (int key = 1; key < call.argc(); key += SAMPLE_ARGUMENTS) {
            try {
                double value = SeriesArguments.value(call.request(), key + 2);
                long timestamp = timestamp(call, key + 1);
                SeriesEditor series = existing(call, call.lookupWrite(key));
                // a series with rules may replicate its value, which must follow the earlier samples
                if (dependsOnNode(call, key, series) || series.hasLinks()) {
                    verbatim = endVerbatim(call, key, verbatim);
                }
                DuplicatePolicy policy = policy(call, series);
                Effect effect = put(call, key, series, timestamp, value, policy, "ts.add");
                if (effect != Effect.NONE && !verbatim && call.recording()) {
                    repeatSample(call, key, timestamp, policy, effect);
                }
            } catch (CommandException refused) {
                verbatim = endVerbatim(call, key, verbatim);
                notifyUnchanged(call, key, "ts.add");
                call.reply().error(refused.text());
            } catch (MemoryExhaustedException full) {
                endVerbatim(call, key, verbatim);
                throw full;
            }
        }
    }

    private static boolean endVerbatim(SlotCall call, int key, boolean verbatim) {
        if (verbatim) {
            call.repeatPart(key);
            call.repeatNothing();
        }
        return false;
    }

    private static void increment(SlotCall call, boolean up) {
        Request request = call.request();
        long record = call.lookupWrite(1);
        boolean exists = SeriesArguments.exists(call, record);
        double step = Arguments.decimal(request, 2, BAD_INCREMENT);
        int at = find(request, "TIMESTAMP", 3);
        if (at + 1 == call.argc()) {
            throw INVALID_TIMESTAMP;
        }
        long timestamp = at == ABSENT ? call.nowMs() : timestamp(call, at + 1);
        SeriesEditor series = exists ? open(call, record) : createForSample(call);
        if (timestamp < series.lastTimestamp()) {
            throw bareError("timestamp must be equal to or higher than the maximum existing timestamp");
        }
        if (Double.isNaN(series.lastValue())) {
            throw error("cannot increment/decrement NaN value");
        }
        double value = up ? series.lastValue() + step : series.lastValue() - step;
        Effect effect = put(call, 1, series, timestamp, value, DuplicatePolicy.LAST, up ? "ts.incrby" : "ts.decrby");
        if (effect != Effect.NONE && call.recording()) {
            end(rewrite(call, 5, effect).arg(up ? "TS.INCRBY" : "TS.DECRBY").arg(request, 1).arg(request, 2)
                    .arg("TIMESTAMP").arg(timestamp), effect);
        }
    }

    /** Adds a sample unless the option IGNORE drops it, and replies with its timestamp. */
    private static Effect put(
            SlotCall call, int key, SeriesEditor series, long timestamp, double value, DuplicatePolicy policy, String event) {
        if (timestamp < series.retainedFrom()) {
            throw TOO_OLD;
        }
        if (policy == DuplicatePolicy.LAST && isIgnored(series, timestamp, value)) {
            notifyUnchanged(call, key, event);
            call.reply().integer(series.lastTimestamp());
            return Effect.NONE;
        }
        boolean appended = series.isNew(timestamp);
        Compactions rules = series.hasLinks() ? new Compactions(call, series) : null;
        boolean corrects = rules != null && !appended && mayCorrect(call) && rules.prepareUpdate(timestamp, value, policy);
        boolean repeatsWhole = corrects && needsWhole(call, series);
        if (!series.put(timestamp, value, policy)) {
            throw DUPLICATE;
        }
        if (rules != null) {
            compact(call, key, series, appended ? () -> rules.appended(timestamp, value) : () -> rules.updated(timestamp));
        }
        call.changed(key, event);
        call.reply().integer(timestamp);
        if (repeatsWhole) {
            call.repeatNothing();
            Compactions.repeatWhole(call, series);
            return Effect.NONE;
        }
        return corrects ? Effect.CORRECTION : Effect.SAMPLE;
    }

    /** Whether a replica cannot repeat a correction. Throws if the series is too large to replicate it whole instead. */
    private static boolean needsWhole(SlotCall call, SeriesEditor series) {
        boolean whole = !call.allows(FeatureLevel.V0_8_0) && call.recording();
        if (whole && Compactions.wholeBytes(call.store(), series) > WHOLE_BYTES_MAX) {
            call.require(FeatureLevel.V0_8_0);
        }
        return whole;
    }

    private static boolean mayCorrect(SlotCall call) {
        int last = call.argc() - 1;
        return !call.settings().streamed()
                || (call.is(last, CORRECTS) && (call.is(last - 2, "ON_DUPLICATE") || call.is(last - 2, "TIMESTAMP")));
    }

    private static boolean isIgnored(Series series, long timestamp, double value) {
        SeriesOptions options = series.options();
        return !series.isEmpty() && timestamp >= series.lastTimestamp() && timestamp - series.lastTimestamp() <= options.ignoredMs()
                && Math.abs(value - series.lastValue()) <= options.ignoredDifference();
    }

    private static void compact(SlotCall call, int key, SeriesEditor series, Runnable update) {
        try {
            update.run();
        } catch (MemoryExhaustedException full) {
            call.changed(key, null);
            Compactions.repeatWhole(call, series);
            throw full;
        }
    }

    /** The arity of TS.DEL is fixed, so a deletion with corrections is replicated as {@code TS.DEL key _CORRECTS from:to}. */
    private static void delete(SlotCall call) {
        if (!call.settings().streamed() || !call.is(2, CORRECTS)) {
            deleteRange(call, RangeQuery.from(call.request(), 2), RangeQuery.to(call.request(), 3), !call.settings().streamed());
            return;
        }
        Matcher range = REPLICATED_RANGE.matcher(call.request().toText(3));
        if (!range.matches() || Long.parseUnsignedLong(range.group(1)) < 0 || Long.parseUnsignedLong(range.group(2)) < 0) {
            throw INVALID_TIMESTAMP;
        }
        deleteRange(call, Long.parseLong(range.group(1)), Long.parseLong(range.group(2)), true);
    }

    private static void deleteRange(SlotCall call, long from, long to, boolean mayCorrect) {
        SeriesEditor series = SeriesArguments.edit(call, 1);
        if (series.links().rules().stream().anyMatch(rule -> Buckets.first(rule.buckets().startOf(from)) < series.retainedFrom())) {
            throw BEYOND_RETENTION;
        }
        Compactions rules = new Compactions(call, series);
        if (!call.settings().streamed() && rules.wouldFalsify(from, to)) {
            if (new SampleCursor(series, from, to, false).next()) {
                throw BEYOND_RETENTION;
            }
            notifyUnchanged(call, 1, "ts.del");
            call.reply().integer(0);
            return;
        }
        boolean corrects = mayCorrect && from <= to && rules.prepareDeletion(from, to);
        boolean repeatsWhole = corrects && needsWhole(call, series);
        long formerLast = series.lastTimestamp();
        long deleted = series.delete(from, to);
        if (series.hasLinks() && from <= to) {
            compact(call, 1, series, () -> rules.deleted(from, to, formerLast));
        }
        call.changed(1, "ts.del");
        call.reply().integer(deleted);
        if (repeatsWhole) {
            call.repeatNothing();
            Compactions.repeatWhole(call, series);
        } else if (corrects && call.recording()) {
            call.rewrite(4).arg("TS.DEL").arg(call.request(), 1).arg(CORRECTS).arg(from + ":" + to);
        }
    }
}
