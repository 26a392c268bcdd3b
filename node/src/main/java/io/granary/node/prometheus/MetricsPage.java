package io.granary.node.prometheus;

import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.info.Info;
import io.granary.node.metrics.HotKeys;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.metrics.Statistics;
import io.granary.node.problem.Problems;
import io.granary.slots.command.CommandTable;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The page that Prometheus reads: made anew each time it is asked for. Its sources must not wait for a slot's lock, a disk or another
 * thread. The page is needed most when these hang, and the health checks run on the same thread.
 */
public final class MetricsPage {

    private final Info info;
    private final Supplier<Map<String, String>> clusterInfo;
    private final Problems problems;
    private final SlowLog slowLog;
    private final LatencyEvents latency;
    private final ObservedCalls observed;
    private final CommandMetrics commands;
    private final ReplicationMetrics replication = new ReplicationMetrics();
    private final ConfigurationMetrics configuration;
    private final DatabaseMetrics databases;
    private final ExportedNames names = new ExportedNames();

    /** @param clusterInfo the fields of CLUSTER INFO, none where there is no cluster */
    public MetricsPage(
            Info info, Supplier<Map<String, String>> clusterInfo, Problems problems, CommandTable<NodeCall> table, Statistics statistics,
            SlowLog slowLog, LatencyEvents latency, ObservedCalls observed, Configuration configuration) {
        this.info = info;
        this.clusterInfo = clusterInfo;
        this.problems = problems;
        this.slowLog = slowLog;
        this.latency = latency;
        this.observed = observed;
        commands = new CommandMetrics(table, statistics);
        this.configuration = new ConfigurationMetrics(configuration);
        databases = new DatabaseMetrics(configuration);
    }

    /** The page as it is now. */
    public String text() {
        Figures figures = new Figures();
        info.tell(figures);
        figures.heading("CLUSTER INFO");
        clusterInfo.get().forEach(figures::field);
        Exposition page = new Exposition();
        identity(page, figures);
        ProblemMetrics.write(page, problems.now());
        figures.fields().forEach((field, value) -> plain(page, figures.section(field), field, value));
        replication.write(page, figures);
        databases.write(page, figures);
        SourceMetrics.write(page, figures);
        CertificateMetrics.write(page, figures);
        promise(page, figures);
        backup(page, figures);
        following(page, figures);
        hotKeys(page);
        GroupMetrics.write(page, figures);
        StandaloneMetrics.write(page, figures);
        commands.write(page, figures);
        slowness(page);
        configuration.write(page);
        return page.toString();
    }

    private static void promise(Exposition page, Figures figures) {
        if (figures.fields().containsKey("promise")) {
            page.gauge("granary_promise_info", "The promise of the cluster as this node knows it, and the write quorum in force").add(1,
                    "promise", figures.text("promise"), "write_quorum", figures.text("write_quorum"));
        }
    }

    private static void backup(Exposition page, Figures figures) {
        long seconds = Long.parseLong(figures.text("last_backup_time"));
        if (seconds > 0) {
            page.gauge("granary_last_backup_timestamp_seconds", "Unix time of the last backup").add(seconds);
        }
    }

    private static void following(Exposition page, Figures figures) {
        if (figures.text("following_up").isEmpty()) {
            return;
        }
        page.gauge("granary_following_up", "0 if the following of another server has stopped, or lags far behind")
                .add(figures.text("following_up"));
        long lagMs = Long.parseLong(figures.text("following_lag_ms"));
        if (lagMs >= 0) {
            page.gauge("granary_following_lag_seconds", "How far the cluster is behind the server that it follows").add(lagMs / 1e3);
        }
        String completeMs = figures.text("following_complete_up_to_ms");
        if (!completeMs.isEmpty()) {
            page.gauge("granary_standby_complete_timestamp_seconds",
                    "The standby has all writes from before this time; 0 if it was never complete")
                    .add(Long.parseLong(completeMs) / 1000);
        }
    }

    /** The page names no keys, because it has no password. */
    private void hotKeys(Exposition page) {
        HotKeys session = observed.hotKeys();
        if (session != null) {
            page.gauge("granary_hottest_key_ratio", "The share of the busiest key since HOTKEYS START, from 0 to 1")
                    .add(session.timeOfHottest(), "of", "time").add(session.bytesOfHottest(), "of", "bytes");
        }
    }

    private static void identity(Exposition page, Figures figures) {
        page.gauge("redis_up", "1: this page was made by the node itself").add(1);
        page.gauge("redis_exporter_last_scrape_error", "0: no error can come between the node and its own page")
                .add(0, "err", "");
        Exposition.Family identity = page.gauge("redis_instance_info", "Who this node is, of INFO");
        String[] labels = {
            "role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy", "tcp_port", "run_id",
            "process_id", "master_replid"};
        String[] pairs = new String[2 * labels.length];
        for (int i = 0; i < labels.length; i++) {
            pairs[2 * i] = labels[i];
            pairs[2 * i + 1] = figures.text(labels[i]);
        }
        identity.add(1, pairs);
        page.gauge("granary_info", "The version of Granary, and of the Java that runs it").add(1,
                "version", figures.text("granary_version"), "java", figures.text("jvm_version"));
        long seconds = Long.parseLong(figures.text("server_time_usec")) / 1_000_000;
        page.gauge("redis_start_time_seconds", "Unix time of the start").add(
                seconds - Long.parseLong(figures.text("uptime_in_seconds")));
    }

    private void plain(Exposition page, String section, String field, String value) {
        ExportedNames.Name name = names.of(field);
        String number = Figures.number(value);
        if (name != null && number != null) {
            page.family(name.name(), name.kind(), field + " of " + section).add(name.value(number));
        }
    }

    private void slowness(Exposition page) {
        page.gauge("redis_slowlog_length", "SLOWLOG LEN").add(slowLog.size());
        List<SlowLog.Entry> newest = slowLog.newest(1);
        page.gauge("redis_slowlog_last_id", "The newest entry of the slow log")
                .add(newest.isEmpty() ? 0 : newest.getFirst().id());
        page.gauge("redis_last_slow_execution_duration_seconds", "How long the call of the newest entry took")
                .add(newest.isEmpty() ? 0 : newest.getFirst().value() / 1e6);
        for (LatencyEvents.Event event : latency.all()) {
            LatencyEvents.Sample last = event.samples().getLast();
            page.gauge("redis_latency_spike_last", "When it was last slow, of LATENCY LATEST")
                    .add(last.unixSeconds(), "event_name", event.name());
            page.gauge("redis_latency_spike_duration_seconds", "How slow it was then, of LATENCY LATEST")
                    .add(last.latencyMs() / 1e3, "event_name", event.name());
        }
    }
}
