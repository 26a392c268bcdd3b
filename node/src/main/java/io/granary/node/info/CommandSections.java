package io.granary.node.info;

import io.granary.node.config.Percentiles;
import io.granary.node.config.TextSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.InfoWriter.Part;
import io.granary.node.info.Section.Shown;
import io.granary.node.metrics.LatencyHistogram;
import io.granary.node.metrics.Statistics;
import io.granary.node.system.FixedPoint;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/** {@code # Commandstats}, {@code # Errorstats} and {@code # Latencystats}: how often and how fast each command was. */
public record CommandSections(Supplier<CommandTable<NodeCall>> table, Statistics statistics, TextSetting percentiles) {

    public InfoSection calls() {
        return new Section("Commandstats", Shown.WITH_ALL, this::writeCalls);
    }

    public InfoSection errors() {
        return new Section("Errorstats", Shown.BY_DEFAULT, out ->
                statistics.errors().forEach((code, count) -> out.parts("errorstat_" + code, Part.of("count", count))));
    }

    public InfoSection latencies() {
        return new Section("Latencystats", Shown.WITH_ALL, this::writeLatencies);
    }

    private void writeCalls(InfoWriter out) {
        for (Command<NodeCall> command : table.get().all()) {
            int index = command.index();
            long calls = statistics.calls(index);
            long rejected = statistics.rejected(index);
            if (calls != 0 || rejected != 0) {
                long micros = statistics.nanos(index) / 1000;
                out.parts("cmdstat_" + command.fullName(), Part.of("calls", calls), Part.of("usec", micros),
                        Part.of("usec_per_call", FixedPoint.of(calls == 0 ? 0 : statistics.nanos(index) / 1000.0 / calls, 2)),
                        Part.of("rejected_calls", rejected), Part.of("failed_calls", statistics.failed(index)));
            }
        }
    }

    private void writeLatencies(InfoWriter out) {
        List<Double> wanted = Percentiles.of(percentiles.value());
        List<String> names = wanted.stream().map(percentile -> "p" + Percentiles.text(percentile)).toList();
        for (Command<NodeCall> command : table.get().all()) {
            if (wanted.isEmpty() || statistics.calls(command.index()) == 0) {
                continue;
            }
            LatencyHistogram histogram = statistics.histogram(command.index());
            long count = histogram.count();
            if (count > 0) {
                Part[] parts = new Part[wanted.size()];
                Arrays.setAll(parts, i -> Part.of(names.get(i), FixedPoint.of(histogram.microsAt(wanted.get(i), count), 3)));
                out.parts("latency_percentiles_usec_" + command.fullName(), parts);
            }
        }
    }
}
