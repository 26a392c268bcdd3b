package io.granary.node.log;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.ChoiceSetting;
import io.granary.node.config.Configuration;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;

/** The log of one node. Neither another node of the JVM nor the program around it shares its level, its form or its file. */
public final class NodeLog {
    private final LogSink sink;
    private final LineFormat format;
    private final LogOutput output;
    private final boolean file;
    private final @Nullable BooleanSetting hidesUserData;

    private NodeLog(LogSink sink, LineFormat format, LogOutput output, boolean file, @Nullable BooleanSetting hidesUserData) {
        this.sink = sink;
        this.format = format;
        this.output = output;
        this.file = file;
        this.hidesUserData = hidesUserData;
    }

    /**
     * Opens the log that a configuration describes; CONFIG SET loglevel is obeyed from then on.
     *
     * @param standardOutput taken if there is no log file
     */
    public static NodeLog open(Configuration configuration, OutputStream standardOutput) {
        long pid = ProcessHandle.current().pid();
        boolean json = configuration.choice("log-format").is("json");
        Path path = configuration.path("logfile");
        LogOutput output = path == null ? LogOutput.to(standardOutput) : LogOutput.to(path);
        ChoiceSetting threshold = configuration.choice("loglevel");
        LineFormat format = json ? new JsonLine(pid) : new RedisLine(pid, TimeZone.getDefault());
        NodeLog log = new NodeLog(new LogbackSink(format, output, threshold.value()), format, output, path != null,
                configuration.flag("hide-user-data-from-log"));
        threshold.onChange(log.new Threshold(threshold));
        return log;
    }

    /**
     * Applies {@code loglevel}. This is a class and not a lambda, because the first lambda of a process takes longer than the
     * rest of the setup.
     */
    private final class Threshold implements ChangeListener {
        private final ChoiceSetting setting;

        Threshold(ChoiceSetting setting) {
            this.setting = setting;
        }

        @Override
        public void changed() {
            sink.threshold(setting.value());
        }
    }

    /** A log that writes nothing. */
    public static NodeLog silent() {
        return withoutOutput(LogSink.SILENT);
    }

    /** A log for a node that runs in a user's own program. It prints only internal faults, on the standard error. */
    public static NodeLog ofFaults(String node) {
        return withoutOutput(new FaultSink(node));
    }

    private static NodeLog withoutOutput(LogSink sink) {
        return new NodeLog(sink, new JsonLine(0), LogOutput.to(OutputStream.nullOutputStream()), false, null);
    }

    /** A log that also writes to the syslog. Only for a node that has its process to itself. */
    public NodeLog withSyslog(String ident, String facility) {
        return new NodeLog(new SyslogSink(sink, ident, facility), format, output, file, hidesUserData);
    }

    /** Whether lines go to a file and not to the standard output. */
    public boolean isFile() {
        return file;
    }

    /** Shows from now on what the node is: M for a primary, S for a replica. */
    public void role(char role) {
        sink.role(role);
    }

    /** Many details for developers. */
    public void debug(String message) {
        write(LogLevel.DEBUG, message);
    }

    /** Rarely useful information, with far fewer lines than debug: clients that connect and disconnect. */
    public void verbose(String message) {
        write(LogLevel.VERBOSE, message);
    }

    /** What an operator wants to know in production. */
    public void notice(String message) {
        write(LogLevel.NOTICE, message);
    }

    /** An event on which an operator should act. */
    public void warning(String message) {
        write(LogLevel.WARNING, message);
    }

    /** Logs a defect of this program, or an unexpected failure. */
    public void warning(String message, @Nullable Throwable cause) {
        sink.write(LogLevel.WARNING, shown(message), cause != null && hides() ? UserData.withoutMessages(cause) : cause);
    }

    /**
     * Returns a part of a message that may contain keys or values, such as an error reply, or a placeholder if user data is hidden. A key
     * in quotes after the word "key" needs no call.
     */
    public String userData(String text) {
        return hides() ? UserData.REDACTED : text;
    }

    private boolean hides() {
        return hidesUserData != null && hidesUserData.value();
    }

    private String shown(String message) {
        return hides() ? UserData.withoutKeys(message) : message;
    }

    private void write(LogLevel level, String message) {
        sink.write(level, shown(message), null);
    }

    /** Logs a message about a signal. redis-server writes such lines in another format. */
    public void signal(String message, long unixSeconds) {
        if (format instanceof RedisLine && sink.takes(LogLevel.WARNING)) {
            write(ProcessHandle.current().pid() + ":signal-handler (" + unixSeconds + ") " + message + "\n");
        } else {
            warning(message);
        }
    }

    /** Text without the form of a line, at the level of a notice: the banner. */
    public void raw(String text) {
        if (sink.takes(LogLevel.NOTICE)) {
            write(text);
        }
    }

    private void write(String text) {
        output.write(text.getBytes(StandardCharsets.UTF_8));
    }
}
