package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Accumulator;
import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Label;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/** Merges the results of a label query into its reply, in the order of the keys. */
final class LabelReply {

    /** About the heap for a result beside its bytes. */
    private static final int RESULT_BYTES = 160;

    /** The heap for a decoded result, relative to the encoded one. */
    private static final int DECODED_FACTOR = 4;

    private final LabelQuery query;
    private final ReplyWriter reply;

    LabelReply(LabelQuery query, ReplyWriter reply) {
        this.query = query;
        this.reply = reply;
    }

    /** @param pieces those of each {@link FoundSeries} follow each other */
    void write(List<byte[]> pieces, NameFilter readable, RowMemory memory) {
        // A key that has moved during the query has two results, of which the later one is the newer one.
        SortedMap<String, List<byte[]>> byKey = new TreeMap<>();
        for (int end = 0; end < pieces.size(); ) {
            int first = end++;
            while (end < pieces.size() && !FoundSeries.isFirst(pieces.get(end))) {
                end++;
            }
            List<byte[]> result = pieces.subList(first, end);
            String key = FoundSeries.keyOf(result);
            if (readable.matches(key)) {
                memory.take((long) RESULT_BYTES + key.length());
                byKey.put(key, result);
            }
        }
        if (query.kind == LabelQuery.Kind.QUERYINDEX) {
            writeSet(byKey.keySet());
        } else if (query.kind == LabelQuery.Kind.QUERYLABELS) {
            Set<String> texts = new TreeSet<>();
            byKey.values().forEach(result -> texts.addAll(query.listed(new FoundSeries(result).labels)));
            writeSet(texts);
        } else if (query.range != null && query.grouping != null) {
            writeGroups(byKey.values(), query.range, query.grouping, memory);
        } else {
            writeSeries(byKey.values());
        }
    }

    private void writeSet(Set<String> texts) {
        reply.set(texts.size());
        texts.forEach(text -> SeriesReply.bulk(reply, text));
    }

    private void writeSeries(Collection<List<byte[]>> results) {
        if (query.excludesEmpty) {
            results.removeIf(result -> new FoundSeries(result).isEmpty());
        }
        SeriesReply.pairs(reply, results.size());
        RangeQuery range = query.range;
        for (List<byte[]> result : results) {
            FoundSeries series = new FoundSeries(result);
            SeriesReply.entry(reply, series.key, range != null && reply.resp3() ? 3 : 2);
            writeLabels(series.labels, series.labels);
            if (range != null) {
                writeMetadata("aggregators", range.aggregators().stream().map(Aggregator::lowerCase).toList());
                SeriesReply.rows(reply, series, range.count());
            } else if (series.next()) {
                SeriesReply.row(reply, series);
            } else {
                reply.array(0);
            }
        }
    }

    private void writeLabels(List<Label> all, List<Label> selectable) {
        if (query.withLabels) {
            SeriesReply.labels(reply, all);
            return;
        }
        SeriesReply.pairs(reply, query.selectedLabels.size());
        for (String name : query.selectedLabels) {
            selectable.stream().filter(label -> label.name().equalsIgnoreCase(name)).findFirst().ifPresentOrElse(
                    label -> SeriesReply.label(reply, label.name(), label.value()), () -> SeriesReply.label(reply, name, null));
        }
    }

    /** Only RESP3 has these fields. */
    private void writeMetadata(String name, List<String> texts) {
        if (reply.resp3()) {
            reply.map(1);
            reply.bulk(name);
            reply.array(texts.size());
            texts.forEach(text -> SeriesReply.bulk(reply, text));
        }
    }

    private void writeGroups(Collection<List<byte[]>> results, RangeQuery range, LabelQuery.Grouping grouping, RowMemory memory) {
        SortedMap<String, List<FoundSeries>> groups = new TreeMap<>();
        for (List<byte[]> result : results) {
            memory.take(DECODED_FACTOR * (long) RESULT_BYTES + result.stream().mapToInt(piece -> piece.length).max().orElseThrow());
            FoundSeries series = new FoundSeries(result);
            series.labels.stream().filter(label -> label.name().equals(grouping.label())).findFirst()
                    .ifPresent(label -> groups.computeIfAbsent(label.value(), _ -> new ArrayList<>()).add(series));
            series.labels.clear();
        }
        SeriesReply.pairs(reply, groups.size());
        groups.forEach((value, members) -> {
            List<String> keys = members.stream().map(series -> series.key).toList();
            String reducer = grouping.reducer().lowerCase();
            List<Label> labels = List.of(
                    new Label(grouping.label(), value), new Label("__reducer__", reducer), new Label("__source__", String.join(",", keys)));
            SeriesReply.entry(reply, grouping.label() + "=" + value, reply.resp3() ? 4 : 2);
            writeLabels(reply.resp3() ? labels.subList(0, 1) : labels, labels);
            writeMetadata("reducers", List.of(reducer));
            writeMetadata("sources", keys);
            writeReduced(members, range, new Accumulator(grouping.reducer(), false));
        });
    }

    private void writeReduced(List<FoundSeries> members, RangeQuery range, Accumulator reducer) {
        MergedRows merged = new MergedRows(members, range.isReverse());
        IntConsumer add = member -> reducer.add(0, members.get(member).value(0));
        long mark = reply.buffer().mark();
        long written = 0;
        for (; written < range.count() && merged.next(add); written++) {
            double withoutSamples = reducer.aggregator().counts() ? 0 : Double.NaN;
            SeriesReply.sample(reply, merged.timestamp(), reducer.hasSamples() ? reducer.result() : withoutSamples);
            reducer.begin(0, 0);
        }
        reply.arrayBefore(mark, written);
    }
}
