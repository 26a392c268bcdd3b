package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.error;
import static io.granary.modules.timeseries.SeriesArguments.integer;
import static io.granary.modules.timeseries.SeriesArguments.wrongArity;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Label;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesEditor;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The commands that create and delete compaction rules, and what RENAME and COPY do to them. */
public final class RuleCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.TIMESERIES,

            Command.of("TS.CREATERULE", "sourceKey:key destKey:key AGGREGATION aggregator:string bucketDuration:integer "
                            + "[alignTimestamp:integer]", RuleCommands::create)
                    .doc("1.0.0", "O(1)", "Creates a rule that writes the aggregates of a time series to another one.")
                    .flags(WRITE, FAST)
                    .keys(RW, UPDATE)
                    .since(FeatureLevel.V0_7_0),

            Command.of("TS.DELETERULE", "sourceKey:key destKey:key", RuleCommands::delete)
                    .doc("1.0.0", "O(1)", "Deletes a compaction rule.")
                    .flags(WRITE, FAST)
                    .keys(RW, UPDATE)
                    .since(FeatureLevel.V0_7_0));

    private static final int AGGREGATION = 3;
    private static final int ALIGNMENT = 6;

    private RuleCommands() {}

    private static void create(SlotCall call) {
        Request request = call.request();
        if (call.argc() > ALIGNMENT + 1 || !call.is(AGGREGATION, "AGGREGATION")) {
            throw wrongArity(request);
        }
        long duration = integer(request, AGGREGATION + 2, RangeQuery.BAD_AGGREGATION);
        List<Aggregator> aggregators = SeriesArguments.aggregators(request.toText(AGGREGATION + 1));
        if (duration <= 0) {
            throw RangeQuery.BAD_DURATION;
        }
        long alignment = call.argc() > ALIGNMENT ? SeriesArguments.timestamp(request, ALIGNMENT, "Couldn't parse alignTimestamp") : 0;
        if (aggregators.size() > 1) {
            throw error("CREATERULE requires exactly one aggregation type");
        }
        if (request.toText(1).equals(request.toText(2))) {
            throw error("the source key and destination key should be different");
        }
        // the destination reveals the samples of the source
        if (!call.queryableKeys().matches(request.toText(1))) {
            throw call.denied(request.toText(1));
        }
        link(call, request.toText(1), new Rule(request.toText(2), new Buckets(duration, alignment), aggregators.getFirst()));
    }

    private static void link(SlotCall call, String key, Rule rule) {
        Compactions.Peers peers = Compactions.Peers.toWrite(call);
        SeriesEditor source = SeriesArguments.edit(call, 1);
        Links ofSource = peers.active(source.links());
        if (ofSource.source() != null) {
            throw error("the source key already has a source rule");
        }
        SeriesEditor destination = SeriesArguments.edit(call, 2);
        Links ofDestination = peers.active(destination.links());
        if (!ofDestination.isEmpty()) {
            throw error("the destination key already has a " + (ofDestination.rules().isEmpty() ? "src" : "dst") + " rule");
        }
        Links extended = new Links(key, null, Stream.concat(ofSource.rules().stream(), Stream.of(rule)).toList());
        if (extended.bytes() > Series.METADATA_BYTES_MAX) {
            throw error("the rules of a series may have 1 MiB, including the names of their keys");
        }
        relink(call, source, extended, destination, new Links(rule.destination(), key, List.of()), "ts.createrule");
    }

    private static void delete(SlotCall call) {
        SeriesEditor source = SeriesArguments.edit(call, 1);
        Links links = Compactions.Peers.toWrite(call).active(source.links());
        Rule rule = links.ruleFor(call.request().toText(2));
        if (rule == null) {
            throw error("compaction rule does not exist");
        }
        Links rest = new Links(links.key(), links.source(), links.rules().stream().filter(other -> other != rule).toList());
        relink(call, source, rest, SeriesArguments.edit(call, 2), Links.NONE, "ts.deleterule");
    }

    private static void relink(
            SlotCall call, SeriesEditor source, Links ofSource, SeriesEditor destination, Links ofDestination, String event) {
        source.links(ofSource);
        try {
            destination.links(ofDestination);
        } catch (MemoryExhaustedException full) {
            // no rule is active with the link of only one key
            if (call.recording()) {
                TimeSeriesKind.repeat(call.effects(), call.store(), source.record());
            }
            throw full;
        }
        call.changed(1, event + ":src");
        call.changed(2, event + ":dest");
        call.reply().ok();
    }

    /** Gives a series that its first sample has created the rules of {@code ts-compaction-policy}. */
    static void applyPolicy(SlotCall call, SeriesEditor source, SeriesDefinition definition) {
        TimeSeriesSettings settings = call.settings().timeSeries();
        if (settings.compactions().isEmpty()) {
            return;
        }
        String key = call.request().toText(1);
        List<Rule> rules = new ArrayList<>();
        for (TimeSeriesSettings.Compaction each : settings.compactions()) {
            Aggregator aggregator = Objects.requireNonNull(Aggregator.named(each.aggregator()));
            String name = key + "_" + aggregator.text() + "_" + each.bucketMs() + (each.alignmentMs() == 0 ? "" : "_" + each.alignmentMs());
            List<Label> labels = new ArrayList<>(definition.labels());
            labels.addAll(List.of(new Label("aggregation", aggregator.text()), new Label("time_bucket", Long.toString(each.bucketMs()))));
            rules.add(new Rule(name, new Buckets(each.bucketMs(), each.alignmentMs()), aggregator));
            Links links = new Links(key, null, rules);
            SeriesOptions options = new SeriesOptions(
                    each.retentionMs(), settings.chunkBytes(), settings.uncompressed(), SeriesDefinition.policy(settings), 0, 0);
            if (Math.max(links.bytes(), labels.stream().mapToLong(Label::bytes).sum()) > Series.METADATA_BYTES_MAX
                    || !createDestination(call, source, links, new SeriesDefinition(options, labels))) {
                rules.removeLast();
                call.keyspace().droppedRules().add(key, name);
            }
        }
    }

    /** Creates the destination of the last rule. Returns false if its key exists, or belongs to another slot. */
    private static boolean createDestination(SlotCall call, SeriesEditor source, Links links, SeriesDefinition definition) {
        Rule rule = links.rules().getLast();
        byte[] name = SeriesArguments.bytes(rule.destination());
        MemorySegment key = call.scratch(name.length);
        key.copyFrom(MemorySegment.ofArray(name));
        if (call.keyspace().numbers().slotOf(call.database(), key, 0, name.length) != call.store().slot()
                || call.lookupWrite(name) != SlotStore.NONE) {
            return false;
        }
        SeriesEditor destination = SeriesEditor.of(call.store(), definition.create(call, key, 0, name.length), call.trees().bytes());
        Compactions.changed(call, destination, null);
        source.links(links);
        destination.links(new Links(rule.destination(), links.key(), List.of()));
        if (call.recording()) {
            call.rewrite(ALIGNMENT + 1).arg("TS.CREATERULE").arg(links.key()).arg(rule.destination()).arg("AGGREGATION")
                    .arg(rule.accumulator().aggregator().text()).arg(rule.buckets().duration()).arg(rule.buckets().alignment())
                    .slot(call.store().slot());
        }
        return true;
    }

    // -- generic commands

    /** Extends a generic command that gives a value another name. Returns other rows unchanged. */
    public static Command<SlotCall> extend(Command<SlotCall> generic) {
        return switch (generic.name()) {
            case "RENAME", "RENAMENX" -> generic.followedBy(call -> afterNewName(call, call.store(), RuleCommands::renamed));
            case "COPY" -> generic.followedBy(call -> afterNewName(call, targetOfCopy(call), (_, copy) -> copy.links(Links.NONE)));
            default -> generic;
        };
    }

    private static SlotStore targetOfCopy(SlotCall call) {
        int database = call.database();
        for (int i = 3; i + 1 < call.argc(); i++) {
            database = call.is(i, "DB") ? call.databaseArg(i + 1) : database;
        }
        return call.store(database);
    }

    private static void afterNewName(SlotCall call, SlotStore store, BiConsumer<SlotCall, SeriesEditor> update) {
        long record = call.changes() == 0 ? SlotStore.NONE : call.find(store, 2);
        SeriesEditor series = Compactions.isSeries(store, record) ? SeriesEditor.of(store, record, call.trees().bytes()) : null;
        if (series == null || !series.hasLinks()) {
            return;
        }
        try {
            update.accept(call, series);
        } catch (MemoryExhaustedException _) {
            // The command has succeeded. Its rules are inactive if their keys do not refer to each other.
            if (call.recording() && store == call.store()) {
                call.recordChanges();
                call.repeatNothing();
                Compactions.repeatWhole(call, series);
            }
        }
    }

    private static void renamed(SlotCall call, SeriesEditor series) {
        Links links = series.links();
        String key = call.request().toText(2);
        for (String name : Compactions.peers(links).filter(peer -> !peer.equals(key)).toList()) {
            SeriesEditor peer = Compactions.edit(call, name);
            Links other = peer == null ? Links.NONE : peer.links();
            Rule rule = other.ruleFor(links.key());
            if (rule != null) {
                rule.destination(key);
            }
            if (peer != null && (rule != null || links.key().equals(other.source()))) {
                peer.links(ifShort(new Links(other.key(), rule == null ? key : other.source(), other.rules())));
                Compactions.changed(call, peer, null);
            }
        }
        series.links(ifShort(new Links(key, links.source(), links.rules())));
    }

    private static Links ifShort(Links links) {
        return links.bytes() <= Series.METADATA_BYTES_MAX ? links : Links.NONE;
    }
}
