package io.granary.modules.timeseries;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Label;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Merges the results of a label query into its reply, in the order of the keys. */
final class LabelReply {

    private final LabelQuery query;
    private final ReplyWriter reply;
    private final RowMemory memory;

    /** The texts of TS.QUERYLABELS. */
    private final Set<String> texts = new TreeSet<>();

    /** The number of series in the reply. */
    private long written;

    LabelReply(LabelQuery query, ReplyWriter reply, RowMemory memory) {
        this.query = query;
        this.reply = reply;
        this.memory = memory;
    }

    void write(LabelQuery.Searches searches, NameFilter readable) {
        RangeQuery range = query.range;
        LabelQuery.Grouping grouping = query.grouping;
        if (range != null && grouping != null) {
            SeriesGroups groups = new SeriesGroups(range, grouping, searches, readable, memory);
            SeriesReply.pairs(reply, groups.size());
            groups.forEach((value, keys, rows) -> {
                writeGroup(grouping, value, keys);
                writeReduced(rows, range.count());
            });
            return;
        }
        List<byte[]> pieces = searches.run(SeriesScope.WHOLE);
        long mark = reply.buffer().mark();
        SortedResults.forEach(pieces, readable, memory, this::add);
        if (query.kind == LabelQuery.Kind.QUERYLABELS) {
            reply.set(texts.size());
            texts.forEach(text -> SeriesReply.bulk(reply, text));
        } else if (query.kind == LabelQuery.Kind.QUERYINDEX) {
            reply.setBefore(mark, written);
        } else if (reply.resp3()) {
            reply.mapBefore(mark, written);
        } else {
            reply.arrayBefore(mark, written);
        }
    }

    private void add(String key, List<byte[]> result) {
        switch (query.kind) {
            case QUERYINDEX -> {
                SeriesReply.bulk(reply, key);
                written++;
            }
            case QUERYLABELS -> {
                for (String text : query.listed(new FoundSeries(result).labels)) {
                    memory.take(texts.add(text) ? (long) LabelQuery.LISTED_BYTES + text.length() : 0);
                }
            }
            case MGET, MRANGE, MREVRANGE -> writeSeries(new FoundSeries(result));
        }
    }

    private void writeSeries(FoundSeries series) {
        if (query.excludesEmpty && series.isEmpty()) {
            return;
        }
        written++;
        RangeQuery range = query.range;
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
    private void writeMetadata(String name, List<String> values) {
        if (reply.resp3()) {
            reply.map(1);
            reply.bulk(name);
            reply.array(values.size());
            values.forEach(text -> SeriesReply.bulk(reply, text));
        }
    }

    /** Writes what precedes the rows of a group. */
    private void writeGroup(LabelQuery.Grouping grouping, String value, List<String> keys) {
        String reducer = grouping.reducer().lowerCase();
        List<Label> labels = List.of(
                new Label(grouping.label(), value), new Label("__reducer__", reducer), new Label("__source__", String.join(",", keys)));
        SeriesReply.entry(reply, grouping.label() + "=" + value, reply.resp3() ? 4 : 2);
        writeLabels(reply.resp3() ? labels.subList(0, 1) : labels, labels);
        writeMetadata("reducers", List.of(reducer));
        writeMetadata("sources", keys);
    }

    private void writeReduced(ReducedRows rows, long countMax) {
        long mark = reply.buffer().mark();
        long count = 0;
        for (; count < countMax && rows.next(); count++) {
            SeriesReply.sample(reply, rows.timestamp(), rows.result());
        }
        reply.arrayBefore(mark, count);
    }
}
