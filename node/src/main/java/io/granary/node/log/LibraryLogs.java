package io.granary.node.log;

import io.granary.node.system.Uncaught;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.Slf4JLoggerFactory;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.NOPLogger;
import org.slf4j.helpers.NOP_FallbackServiceProvider;

/**
 * The SLF4J provider in the process of a server. Netty's warnings and errors go to the log of the node. Other libraries log nothing,
 * because the node itself reports what an operator has to know. SLF4J has one provider for the whole JVM, so a program that embeds nodes
 * must not install this one.
 *
 * <p>Netty is first used while the configuration is read, which names the log. Until then, this class keeps the warnings.
 */
public final class LibraryLogs extends NOP_FallbackServiceProvider implements ILoggerFactory {

    private final List<String> early = new ArrayList<>();
    private @Nullable NodeLog log;

    /** Must be called before Netty or SLF4J is used. SLF4J creates the instance. */
    public static void install() {
        System.setProperty(LoggerFactory.PROVIDER_PROPERTY_KEY, LibraryLogs.class.getName());
        // SLF4J would announce the provider on the standard error
        System.setProperty("slf4j.internal.verbosity", "WARN");
        InternalLoggerFactory.setDefaultFactory(Slf4JLoggerFactory.INSTANCE);
    }

    /** Sets the log, and writes the earlier warnings to it. Does nothing in a JVM that had another provider before {@link #install}. */
    public static void writeTo(NodeLog log) {
        if (LoggerFactory.getILoggerFactory() instanceof LibraryLogs installed) {
            installed.open(log);
        }
    }

    private synchronized void open(NodeLog nodeLog) {
        log = nodeLog;
        early.forEach(nodeLog::warning);
        early.clear();
    }

    private synchronized void warning(String message, @Nullable Throwable cause) {
        if (log == null) {
            early.add(cause == null ? message : message + ": " + cause);
        } else {
            log.warning(message, cause);
        }
    }

    @Override
    public ILoggerFactory getLoggerFactory() {
        return this;
    }

    @Override
    public Logger getLogger(String name) {
        return name.startsWith("io.netty.") ? new Warnings(name, this) : NOPLogger.NOP_LOGGER;
    }

    private static final class Warnings extends LegacyAbstractLogger {

        private static final long serialVersionUID = 1L;

        private final transient LibraryLogs logs;

        Warnings(String name, LibraryLogs logs) {
            this.name = name;
            this.logs = logs;
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level, @Nullable Marker marker, String pattern, Object @Nullable [] arguments, @Nullable Throwable cause) {
            logs.warning(MessageFormatter.basicArrayFormat(pattern, arguments), cause);
            // these classes catch what the tasks of event loops and the listeners of futures throw
            if (cause != null && (name.equals(AbstractEventExecutor.class.getName()) || name.equals(DefaultPromise.class.getName()))) {
                Uncaught.report(cause);
            }
        }

        @Override
        protected String getFullyQualifiedCallerName() {
            return name;
        }

        @Override
        public boolean isTraceEnabled() {
            return false;
        }

        @Override
        public boolean isDebugEnabled() {
            return false;
        }

        @Override
        public boolean isInfoEnabled() {
            return false;
        }

        @Override
        public boolean isWarnEnabled() {
            return true;
        }

        @Override
        public boolean isErrorEnabled() {
            return true;
        }
    }
}
