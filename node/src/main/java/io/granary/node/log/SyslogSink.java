package io.granary.node.log;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/**
 * Gives the messages of another sink also to syslog(3), as redis-server does. The C library knows where this system has its syslog, and
 * connects again after a restart of it. The library keeps one name and one facility for the whole process.
 */
final class SyslogSink implements LogSink {

    // <syslog.h>, the same on Linux and macOS
    private static final int LOG_PID = 1;
    private static final int LOG_NDELAY = 8;
    private static final int LOG_WARNING = 4;
    private static final int LOG_NOTICE = 5;
    private static final int LOG_INFO = 6;
    private static final int LOG_DEBUG = 7;
    private static final int FACILITY_USER = 1;
    private static final int FACILITY_LOCAL0 = 16;
    private static final int FACILITY_SHIFT = 3;

    /** Cuts a line at Redis's length. The syslog would drop a line that is too long for its socket. */
    private static final String FORMAT = "%.1023s";

    private final LogSink other;
    private final MethodHandle syslog =
            function("syslog", FunctionDescriptor.ofVoid(JAVA_INT, ADDRESS, ADDRESS), Linker.Option.firstVariadicArg(2));

    /** @param facility {@code user}, or {@code local0} to {@code local7} */
    SyslogSink(LogSink other, String ident, String facility) {
        this.other = other;
        int number = facility.equals("user") ? FACILITY_USER : FACILITY_LOCAL0 + Integer.parseInt(facility.substring("local".length()));
        try {
            // The library keeps the address of the name. It connects at once, because clients may later use up all open files.
            function("openlog", FunctionDescriptor.ofVoid(ADDRESS, JAVA_INT, JAVA_INT))
                    .invokeExact(Arena.global().allocateFrom(ident), LOG_PID | LOG_NDELAY, number << FACILITY_SHIFT);
        } catch (Throwable failure) {
            throw new IllegalStateException("openlog could not be called", failure);
        }
    }

    private static MethodHandle function(String name, FunctionDescriptor shape, Linker.Option... options) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), shape, options);
    }

    @Override
    public boolean takes(LogLevel level) {
        return other.takes(level);
    }

    @Override
    public void threshold(String loglevel) {
        other.threshold(loglevel);
    }

    @Override
    public void role(char role) {
        other.role(role);
    }

    @Override
    public void write(LogLevel level, String message, @Nullable Throwable cause) {
        if (!takes(level)) {
            return;
        }
        other.write(level, message, cause);
        send(level, message);
        if (cause != null) {
            StringWriter trace = new StringWriter();
            cause.printStackTrace(new PrintWriter(trace));
            trace.toString().lines().forEach(line -> send(level, line));
        }
    }

    private void send(LogLevel level, String line) {
        int priority = switch (level) {
            case DEBUG -> LOG_DEBUG;
            case VERBOSE -> LOG_INFO;
            case NOTICE -> LOG_NOTICE;
            case WARNING -> LOG_WARNING;
        };
        try (Arena arena = Arena.ofConfined()) {
            syslog.invokeExact(priority, arena.allocateFrom(FORMAT), arena.allocateFrom(line));
        } catch (Throwable failure) {
            throw new IllegalStateException("syslog could not be called", failure);
        }
    }
}
