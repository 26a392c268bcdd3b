package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.wrongArity;

import io.granary.modules.timeseries.storage.DuplicatePolicy;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.modules.timeseries.storage.Samples;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.SeriesOptions;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.SlotCall;

/** TS.INFO. It reports as a chunk as many blocks as fit into the chunk size of the series. */
final class SeriesInfo {

    private static final int FIELDS = 14;

    private final ReplyWriter reply;
    private final Series series;
    private final SeriesOptions options;
    private final long firstBlock;
    private final long blocksOfChunk;
    private final long chunks;

    private SeriesInfo(ReplyWriter reply, Series series) {
        this.reply = reply;
        this.series = series;
        options = series.options();
        firstBlock = series.firstRetainedBlock();
        blocksOfChunk = Math.max(1, options.chunkBytes() / Series.BLOCK_BYTES);
        chunks = Math.max(1, Math.ceilDiv(series.blocks() - firstBlock, blocksOfChunk));
    }

    static void run(SlotCall call) {
        if (call.argc() > 3) {
            throw wrongArity(call.request());
        }
        Series series = SeriesArguments.read(call, 1);
        boolean debug = call.argc() == 3 && call.is(2, "DEBUG");
        SeriesInfo info = new SeriesInfo(call.reply(), series);
        call.reply().map(debug ? FIELDS + 2 : FIELDS);
        Links links = Compactions.Peers.toInspect(call).active(series.links());
        info.write(call.store().memoryUsage(call.find(call.store(), 1)), links.isEmpty() ? links : readable(links, call.readableKeys()));
        if (debug) {
            info.field("keySelfName").bulk(call.request().bytes(), call.request().offset(1), call.request().length(1));
            info.writeChunks();
        }
    }

    private static Links readable(Links links, NameFilter keys) {
        String source = links.source();
        return new Links(links.key(), source != null && keys.matches(source) ? source : null,
                links.rules().stream().filter(rule -> keys.matches(rule.destination())).toList());
    }

    private ReplyWriter field(String name) {
        reply.status(name);
        return reply;
    }

    private void write(long memoryBytes, Links links) {
        SampleCursor first = new SampleCursor(series, 0, Long.MAX_VALUE, false);
        field("totalSamples").integer(series.size());
        field("memoryUsage").integer(memoryBytes);
        field("firstTimestamp").integer(first.next() ? first.timestamp() : 0);
        field("lastTimestamp").integer(series.lastTimestamp());
        field("retentionTime").integer(options.retentionMs());
        field("chunkCount").integer(chunks);
        field("chunkSize").integer(options.chunkBytes());
        field("chunkType").status(options.uncompressed() ? "uncompressed" : "compressed");
        if (options.policy() == DuplicatePolicy.NONE) {
            field("duplicatePolicy").nullBulk();
        } else {
            field("duplicatePolicy").status(options.policy().text());
        }
        SeriesReply.labels(field("labels"), series.labels());
        SeriesReply.bulk(field("sourceKey"), links.source());
        SeriesReply.pairs(field("rules"), links.rules().size());
        for (Rule rule : links.rules()) {
            SeriesReply.entry(reply, rule.destination(), 3);
            reply.integer(rule.buckets().duration());
            reply.status(rule.accumulator().aggregator().text());
            reply.integer(rule.buckets().alignment());
        }
        field("ignoreMaxTimeDiff").integer(options.ignoredMs());
        field("ignoreMaxValDiff").dbl(options.ignoredDifference());
    }

    private void writeChunks() {
        field("Chunks").array(chunks);
        Samples samples = new Samples();
        for (long chunk = 0; chunk < chunks; chunk++) {
            long start = -1;
            long count = 0;
            long first = firstBlock + chunk * blocksOfChunk;
            for (long block = first; block < Math.min(first + blocksOfChunk, series.blocks()); block++) {
                samples.clear();
                series.readBlock(block, samples);
                start = count == 0 ? samples.timestamp(0) : start;
                count += samples.size();
            }
            reply.map(5);
            field("startTimestamp").integer(start);
            field("endTimestamp").integer(count == 0 ? -1 : samples.timestamp(samples.size() - 1));
            field("samples").integer(count);
            field("size").integer(options.chunkBytes());
            field("bytesPerSample").dbl(count == 0 ? 0 : options.chunkBytes() / (float) count);
        }
    }
}
