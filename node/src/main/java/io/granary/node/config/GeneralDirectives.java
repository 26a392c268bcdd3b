package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.path;
import static io.granary.node.config.Directive.text;

import java.util.List;

/** The directives about the process as a whole. */
final class GeneralDirectives {
    static final List<Directive> TABLE = List.of(
            flag("daemonize", false, "Runs the node in the background. Implemented by `bin/granary-server`.")
                    .fixed().effective(),
            choice("supervised", "no",
                    "Notifies the service manager when the node is ready and when it stops.", "upstart", "systemd", "auto", "no")
                    .fixed().effective(),
            path("pidfile", "The file to which the node writes its process ID.").fixed().effective(),
            number("databases", 1, Integer.MAX_VALUE, 16,
                    "The number of databases with cluster mode disabled. See also `cluster-databases`.").fixed()
                    .effective(),
            flag("always-show-logo", false, "Prints the banner even if the log does not go to a terminal.").fixed().effective(),
            flag("set-proc-title", true, "Shows the role in the name of the process.").fixed(),
            of("proc-title-template", FreeText.any(TextRule.TITLE_TEMPLATE),
                    "{title} {listen-addr} {server-mode}",
                    "The name of the process.").ofNode(),
            of("hz", new ClampedNumber(WholeNumber.between(0, Integer.MAX_VALUE), 1, 500), "10",
                    "The number of rounds of background work in a second. Granary always runs ten."),
            flag("dynamic-hz", true, "Increases `hz` with the number of clients."),
            number("shutdown-timeout", 0, Integer.MAX_VALUE, 10,
                    "Seconds that a shutdown waits for replicas to catch up.").effective(),
            of("shutdown-on-sigint", new ShutdownOptions(), "default",
                    "The SHUTDOWN options to use on SIGINT; see `shutdown-on-sigterm`.").effective(),
            of("shutdown-on-sigterm", new ShutdownOptions(), "default",
                    "The SHUTDOWN options to use on SIGTERM. With `failover`, a cluster primary fails over first. With `safe`, a primary "
                            + "that still owns slots keeps running.")
                    .effective(),
            choice("enable-protected-configs", "no",
                    "Allows CONFIG SET to change `dir` and `dbfilename`; `local` allows it only on local "
                            + "connections.", "no", "yes", "local").fixed().effective(),
            choice("enable-debug-command", "no",
                    "Allows the DEBUG command; `local` allows it only on local connections.", "no", "yes", "local").fixed().effective(),
            choice("enable-module-command", "no", "Who may load modules. Granary has none.", "no", "yes", "local").fixed(),
            text("locale-collate", "", "The locale for SORT ALPHA."),
            text("ignore-warnings", "", "Warnings that do not prevent the start."),
            flag("crash-log-enabled", true, "Writes a report if the process crashes. The JVM writes its own report."),
            flag("crash-memcheck-enabled", true, "Tests the memory after a crash."),
            flag("use-exit-on-panic", false, "Exits without a core dump after an internal error.").hidden().ofNode(),
            flag("disable-thp", false,
                    "Disables transparent huge pages (THP) for the dataset. Redis defaults to `yes`, because it forks to save. To disable "
                            + "them for the JVM too, add `-XX:-UseTransparentHugePages` to `JAVA_OPTS`.").effective().fixed(),
            flag("jemalloc-bg-thread", true,
                    "Lets a thread of jemalloc return memory to the system. Granary does not use jemalloc.").ofNode(),
            choice("oom-score-adj", "no",
                    "Tells the kernel which process to kill first if memory runs out.", "no", "yes", "relative=yes", "absolute").ofNode(),
            of("oom-score-adj-values", new OomScores(), "0 200 800", "The scores for oom-score-adj.").ofNode(),
            of("server-cpulist", FreeText.OPTIONAL, "",
                    "The cores of the threads that serve clients.").fixed().alias("server_cpulist"),
            of("bio-cpulist", FreeText.OPTIONAL, "", "The cores of background threads.").fixed().alias("bio_cpulist"),
            of("aof-rewrite-cpulist", FreeText.OPTIONAL, "",
                    "The cores that rewrite the append-only file.").fixed().alias("aof_rewrite_cpulist"),
            of("bgsave-cpulist", FreeText.OPTIONAL, "", "The cores that write snapshots.").fixed().alias("bgsave_cpulist"),
            flag("io-threads-do-reads", false, "Lets `io-threads` read requests. In Granary they always do.").fixed(),
            number("watchdog-period", 0, Integer.MAX_VALUE, 0,
                    "Milliseconds after which a blocked event loop is reported.").hidden().ofNode(),
            choice("propagation-error-behavior", "ignore",
                    "What a replica does if a command from its primary fails. Granary always copies the data of the primary "
                            + "again if they may differ.", "ignore", "panic",
                    "panic-on-replicas"),
            number("busy-reply-threshold", 0, Long.MAX_VALUE, 5000,
                    "Milliseconds after which other clients get BUSY while a script runs; 0 for never.").alias("lua-time-limit")
                    .effective());

    private GeneralDirectives() { }
}
