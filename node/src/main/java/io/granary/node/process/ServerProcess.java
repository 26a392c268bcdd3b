package io.granary.node.process;

import io.granary.node.config.ConfigFileException;
import io.granary.node.config.ConfigInput;
import io.granary.node.config.Configuration;
import io.granary.node.config.DecodedText;
import io.granary.node.config.ServerArguments;
import io.granary.node.log.LibraryLogs;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Build;
import io.granary.node.system.Version;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Runs a node as a process, from the arguments to the exit status. Each step logs the same text as redis-server, because
 * scripts wait for these texts.
 */
public final class ServerProcess {
    /** With this variable, a node outlives its terminal as a daemon does, but stays the child of its caller. */
    public static final String OWN_SESSION = "GRANARY_OWN_SESSION";

    private static final int FAILED = 1;
    private static final long IDLE_LOOK_MS = 10_000;

    private final Server.Factory factory;
    private final PrintStream out;
    private final PrintStream err;
    private final long idleLookMs;
    private final Shutdown shutdown = new Shutdown();

    public ServerProcess(Server.Factory factory, PrintStream out, PrintStream err) {
        this(factory, out, err, IDLE_LOOK_MS);
    }

    /** @param idleLookMs how often the process looks whether it is idle and can give memory back */
    ServerProcess(Server.Factory factory, PrintStream out, PrintStream err, long idleLookMs) {
        this.factory = factory;
        this.out = out;
        this.err = err;
        this.idleLookMs = idleLookMs;
    }

    /** Runs until the node has ended; returns the exit status. */
    public int run(String... arguments) {
        OptionalInt answered = new ImmediateAnswer(out, err).to(arguments);
        if (answered.isPresent()) {
            return answered.getAsInt();
        }
        Optional<String> damaged = DecodedText.refusal(arguments);
        if (damaged.isPresent()) {
            err.println("granary-server: " + damaged.get());
            return FAILED;
        }
        if (background() || System.getenv(OWN_SESSION) != null) {
            Signals.leaveTerminal();
        }
        LibraryLogs.install();
        ServerArguments read = ServerArguments.of(arguments);
        Configuration configuration;
        try {
            configuration = Configuration.of(read, new ConfigInput(System.in, System.getenv()));
        } catch (ConfigFileException refused) {
            report(refused, background() ? err : out);
            return FAILED;
        }
        NodeLog log = NodeLog.open(configuration, out);
        if (configuration.flag("syslog-enabled").value()) {
            log = log.withSyslog(configuration.text("syslog-ident").value(), configuration.choice("syslog-facility").value());
        }
        LibraryLogs.writeTo(log);
        return run(configuration, log, read.any());
    }

    /** Whether the launcher has started the node in the background, and reads its errors until {@link #release}. */
    private static boolean background() {
        return System.getProperty("granary.daemonized") != null;
    }

    private void report(ConfigFileException refused, PrintStream logged) {
        if (refused.unreadable()) {
            NodeLog.open(Configuration.initial(), logged).warning(String.valueOf(refused.getMessage()));
        } else {
            err.print(refused.report(Version.REDIS));
            if (refused.place() != null) {
                err.println("In " + refused.place());
            }
            err.flush();
        }
    }

    private int run(Configuration configuration, NodeLog log, boolean configured) {
        boolean background = background();
        greet(configuration, log, configured, background);
        ServiceManager manager = ServiceManager.of(configuration, System.getenv("NOTIFY_SOCKET"), log);
        log.role('M');
        showBanner(configuration, log);
        Server server;
        PidFile[] pidFile = new PidFile[1];
        try {
            server = factory.create(configuration, log, shutdown);
            server.start(() -> {
                // The file is written only now. If a second node finds the ports in use, it must not overwrite the pid file of
                // the first one.
                pidFile[0] = PidFile.write(configuration, background, log);
                Signals.handle(configuration, log, shutdown, () -> Runtime.getRuntime().halt(FAILED));
                log.notice("Server initialized");
                if (background) {
                    release();
                }
            });
        } catch (StartFailure failure) {
            for (String line : failure.lines()) {
                log.warning(line);
                if (background) {
                    err.println(line);
                }
            }
            if (pidFile[0] != null) {
                pidFile[0].remove();
            }
            return FAILED;
        }
        announce(configuration, log);
        // With a fair share, the two compilers would leave the event loop of a new node only a third of its core.
        ThreadPriority.BACKGROUND.giveToThreads("C2 Compiler");
        manager.ready();
        boolean orderly = awaitEnd(server, log);
        manager.stopping();
        if (orderly) {
            server.stop();
        }
        pidFile[0].remove();
        return farewell(orderly, log);
    }

    /** Tells the launcher that the node accepts connections. The JVM replaces the closed standard error by {@code /dev/null}. */
    private void release() {
        err.print("granary:listening");
        err.close();
    }

    /** Waits until the server is ready to exit. Returns false after a fault. */
    private boolean awaitEnd(Server server, NodeLog log) {
        IdleMemory memory = new IdleMemory(idleLookMs, server::applicationCommands, server::hasBusyScript);
        for (Shutdown.Wish wish = awaitWish(memory); wish != null; wish = awaitWish(memory)) {
            log.notice("User requested shutdown...");
            if (server.conclude(wish)) {
                return !shutdown.isFailed();
            }
            shutdown.refuse();
        }
        return false;
    }

    private Shutdown.Wish awaitWish(IdleMemory memory) {
        while (!shutdown.await(idleLookMs)) {
            memory.look();
        }
        return shutdown.await();
    }

    private static int farewell(boolean orderly, NodeLog log) {
        if (!orderly) {
            log.warning("Granary ends after an internal fault. Nothing was saved: what was in memory may be wrong.");
            return FAILED;
        }
        log.warning("Granary is now ready to exit, bye bye...");
        return 0;
    }

    private static void announce(Configuration configuration, NodeLog log) {
        if (configuration.number("port").value() != 0) {
            log.notice("Ready to accept connections tcp");
        }
        if (!configuration.text("unixsocket").isEmpty()) {
            log.notice("Ready to accept connections unix");
        }
        if (configuration.number("tls-port").value() != 0) {
            log.notice("Ready to accept connections tls");
        }
    }

    private static void greet(Configuration configuration, NodeLog log, boolean configured, boolean background) {
        for (String warning : configuration.warnings()) {
            log.warning(warning);
        }
        log.notice("oO0OoO0OoO0Oo Granary is starting oO0OoO0OoO0Oo");
        // this reads the commit at the start, before an upgrade can replace the jar
        log.notice("Granary version=" + Version.GRANARY + ", commit=" + Build.COMMIT + ", Redis version=" + Version.REDIS
                + ", bits=64, pid=" + ProcessHandle.current().pid() + ", just started");
        if (configured) {
            log.notice("Configuration loaded");
        } else {
            log.warning("Warning: no config file specified, using the default config. In order to specify a config file use "
                    + "granary-server /path/to/redis.conf");
        }
        if (!configuration.withoutEffect().isEmpty()) {
            log.warning("Accepted, but without effect: " + String.join(", ", configuration.withoutEffect()));
        }
        if (configuration.flag("daemonize").value() && !background) {
            log.warning("A JVM cannot go to the background by itself; bin/granary-server starts it there");
        }
    }

    private static void showBanner(Configuration configuration, NodeLog log) {
        boolean terminal = !log.isFile() && isTerminal();
        if (terminal || configuration.flag("always-show-logo").value()) {
            log.raw(Banner.of(configuration));
        } else {
            log.notice(Banner.line(configuration));
        }
    }

    /** Whether the standard output is a terminal. {@code System.console()} would load a line editor to find out. */
    private static boolean isTerminal() {
        try {
            String target = Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty") || target.equals("/dev/console");
        } catch (IOException | UnsupportedOperationException _) {
            return false;
        }
    }
}
