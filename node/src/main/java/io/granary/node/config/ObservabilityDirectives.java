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
                    "The log file; empty for standard output. It is reopened for each line, so log rotation needs no "
                            + "signal.").fixed().effective(),
            choice("log-format", "redis", "The log format. `legacy` is Valkey's name for `redis`.",
                    "redis", "json", "legacy").fixed().effective(),
            flag("syslog-enabled", false, "Also logs to syslog, except in embedded nodes.").fixed().effective(),
            text("syslog-ident", "redis", "The syslog identity.").fixed().effective(),
            choice("syslog-facility", "local0", "The syslog facility.",
                    "user", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7").fixed().effective(),
            flag("hide-user-data-from-log", false, "Omits keys, values and error replies from the log and from crash reports. "
                    + "It does not change what scripts log.").effective(),
            number("slowlog-log-slower-than", -1, Long.MAX_VALUE, 10000,
                    "The slow log threshold in microseconds; -1 disables the log. Unless it is 0, the first 100 calls of INFO and similar "
                            + "commands are not logged, because they are not JIT-compiled "
                            + "yet.").alias("commandlog-execution-slower-than").effective(),
            number("slowlog-max-len", 0, Long.MAX_VALUE, 128, "The maximum number of entries in the slow log.")
                    .alias("commandlog-slow-execution-max-len").effective(),
            number("latency-monitor-threshold", 0, Long.MAX_VALUE, 0,
                    "The latency monitor's threshold in milliseconds; 0 disables the monitor.").effective(),
            flag("latency-tracking", true, "Enables per-command latency tracking.").effective(),
            of("latency-tracking-info-percentiles", new Percentiles(), "50 99 99.9",
                    "The percentiles that INFO latencystats shows.").effective(),
            port("metrics-port", 0,
                    "The HTTP port for /metrics (Prometheus), /healthz and /readyz; 0 disables it (Granary).").effective().ofNode(),
            of("metrics-bind", new BindAddresses(), "127.0.0.1 -::1",
                    "The addresses on which `metrics-port` listens (Granary).").effective().ofNode(),
            choice("metrics-per-user", "local",
                    "Whether /metrics names the users, with their requests, errors and CPU time; `local` shows them only to readers "
                            + "at 127.0.0.1 or ::1 (Granary).", "no", "yes", "local").effective().ofNode(),
            of("notify-keyspace-events", new EventClasses(), "",
                    "The classes of keyspace notifications to publish. S, T, I and V report changed hash fields, as in Redis "
                            + "8.8.").effective());

    private ObservabilityDirectives() { }
}
