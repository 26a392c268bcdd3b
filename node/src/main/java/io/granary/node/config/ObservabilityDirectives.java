package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.port;
import static io.granary.node.config.Directive.text;

import java.util.List;

/** The directives about the log, the slow log, latency and events. */
final class ObservabilityDirectives {
    static final List<Directive> TABLE = List.of(
            choice("loglevel", "notice",
                    "The minimum severity of log messages.", "debug", "verbose", "notice", "warning", "nothing").effective(),
            of("logfile", FreeText.any(TextRule.PATH), "",
                    "The log file; empty for the standard output. The node opens it again for each line.").fixed().effective(),
            choice("log-format", "redis", "The format of the lines in the log. `legacy` is Valkey's name for `redis`.",
                    "redis", "json", "legacy").fixed().effective(),
            flag("syslog-enabled", false, "Also logs to the syslog. Embedded nodes do not.").fixed().effective(),
            text("syslog-ident", "redis", "The name of the node in the syslog.").fixed().effective(),
            choice("syslog-facility", "local0",
                    "The facility of the syslog.",
                    "user", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7").fixed().effective(),
            flag("hide-user-data-from-log", false, "Omits keys and values from logs and crash reports."),
            number("slowlog-log-slower-than", -1, Long.MAX_VALUE, 10000,
                    "The duration in microseconds from which a command is added to the slow log; -1 for none. Unless it is 0, "
                            + "the first 100 calls of INFO and similar commands are left out, because the JVM still compiles "
                            + "them.").alias("commandlog-execution-slower-than").effective(),
            number("slowlog-max-len", 0, Long.MAX_VALUE, 128, "The maximum number of entries in the slow log.")
                    .alias("commandlog-slow-execution-max-len").effective(),
            number("latency-monitor-threshold", 0, Long.MAX_VALUE, 0,
                    "The duration in milliseconds from which LATENCY records an event; 0 for none.").effective(),
            flag("latency-tracking", true, "Measures the duration of each command.").effective(),
            of("latency-tracking-info-percentiles", new Percentiles(), "50 99 99.9",
                    "The percentiles that INFO latencystats shows.").effective(),
            port("metrics-port", 0,
                    "The port for /metrics (Prometheus), /healthz and /readyz; 0 for none (Granary).").effective().ofNode(),
            of("metrics-bind", new BindAddresses(), "127.0.0.1 -::1",
                    "The local addresses of `metrics-port` (Granary).").effective().ofNode(),
            of("notify-keyspace-events", new EventClasses(), "", "The keyspace events that the node publishes. "
                    + "S, T, I and V publish the changed fields of hashes, as in Redis 8.8.").effective());

    private ObservabilityDirectives() { }
}
