package io.granary.node.log;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.time.Instant;

/** One JSON object a line, with the time in ISO 8601 at UTC. */
final class JsonLine implements LineFormat {
    private final long pid;

    JsonLine(long pid) {
        this.pid = pid;
    }

    @Override
    public void append(StringBuilder out, long timeMs, char role, LogLevel level, String message) {
        out.append("{\"time\":\"").append(Instant.ofEpochMilli(timeMs));
        out.append("\",\"pid\":").append(pid);
        out.append(",\"role\":\"").append(role == 'S' ? "replica" : role == 'M' ? "primary" : "starting");
        out.append("\",\"level\":\"").append(level.word());
        out.append("\",\"message\":\"");
        JsonStringEncoder.getInstance().quoteAsString(message, out);
        out.append("\"}\n");
    }
}
