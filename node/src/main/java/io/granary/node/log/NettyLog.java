package io.granary.node.log;

import io.granary.node.system.Uncaught;
import io.netty.util.concurrent.AbstractEventExecutor;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.internal.logging.AbstractInternalLogger;
import io.netty.util.internal.logging.FormattingTuple;
import io.netty.util.internal.logging.InternalLogger;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.MessageFormatter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes Netty's warnings and errors to the log of a node, so the process needs no second logging system. Netty has one logger
 * for the whole JVM. So only the process of a node may install this class, and no program that embeds nodes.
 *
 * <p>Netty is first used while the configuration is read, which names the log. Until then, this class keeps the warnings.
 */
public final class NettyLog extends InternalLoggerFactory {
    private final List<String> early = new ArrayList<>();
    private @Nullable NodeLog log;

    private NettyLog() {}

    /** Makes Netty use this class. Must be called before any class of Netty is used, else Netty prints its debug messages. */
    public static NettyLog install() {
        NettyLog installed = new NettyLog();
        setDefaultFactory(installed);
        return installed;
    }

    /** Sets the log, and writes the earlier warnings to it. */
    public synchronized void writeTo(NodeLog nodeLog) {
        log = nodeLog;
        early.forEach(nodeLog::warning);
        early.clear();
    }

    private synchronized void warning(String message, @Nullable Throwable cause) {
        if (log == null) {
            early.add(cause == null ? message : message + ": " + cause);
        } else if (cause == null) {
            log.warning(message);
        } else {
            log.warning(message, cause);
        }
    }

    @Override
    protected InternalLogger newInstance(String name) {
        return new WarningsOnly(name, this);
    }

    private static final class WarningsOnly extends AbstractInternalLogger {
        private static final long serialVersionUID = 1L;

        private final transient NettyLog log;

        WarningsOnly(String name, NettyLog log) {
            super(name);
            this.log = log;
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

        @Override
        public void warn(String message) {
            log.warning(message, null);
        }

        @Override
        public void warn(String format, Object argument) {
            warn(format, new Object[] {argument});
        }

        @Override
        public void warn(String format, Object first, Object second) {
            warn(format, new Object[] {first, second});
        }

        @Override
        public void warn(String format, Object... arguments) {
            FormattingTuple filled = MessageFormatter.arrayFormat(format, arguments);
            warn(filled.getMessage(), filled.getThrowable());
        }

        @Override
        public void warn(String message, Throwable cause) {
            log.warning(message, cause);
            // these classes catch what the tasks of event loops and the listeners of futures throw
            boolean ofTask = name().equals(AbstractEventExecutor.class.getName()) || name().equals(DefaultPromise.class.getName());
            if (ofTask && cause != null) {
                Uncaught.report(cause);
            }
        }

        @Override
        public void error(String message) {
            warn(message);
        }

        @Override
        public void error(String format, Object argument) {
            warn(format, argument);
        }

        @Override
        public void error(String format, Object first, Object second) {
            warn(format, first, second);
        }

        @Override
        public void error(String format, Object... arguments) {
            warn(format, arguments);
        }

        @Override
        public void error(String message, Throwable cause) {
            warn(message, cause);
        }

        @Override
        public void trace(String message) {
            // Not enabled, as all below.
        }

        @Override
        public void trace(String format, Object argument) { }

        @Override
        public void trace(String format, Object first, Object second) { }

        @Override
        public void trace(String format, Object... arguments) { }

        @Override
        public void trace(String message, Throwable cause) { }

        @Override
        public void debug(String message) { }

        @Override
        public void debug(String format, Object argument) { }

        @Override
        public void debug(String format, Object first, Object second) { }

        @Override
        public void debug(String format, Object... arguments) { }

        @Override
        public void debug(String message, Throwable cause) { }

        @Override
        public void info(String message) { }

        @Override
        public void info(String format, Object argument) { }

        @Override
        public void info(String format, Object first, Object second) { }

        @Override
        public void info(String format, Object... arguments) { }

        @Override
        public void info(String message, Throwable cause) { }
    }
}
