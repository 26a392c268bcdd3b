package io.granary.node.log;

import io.granary.persistence.disk.PrivateFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

/**
 * Writes the lines of the log. It opens the file for each line, as redis-server does, so a program that rotates the file need
 * not notify the node. If a line cannot be written, it is lost, and the node continues.
 */
final class LogOutput {
    private final Path file;
    private final OutputStream stream;

    private LogOutput(Path file, OutputStream stream) {
        this.file = file;
        this.stream = stream;
    }

    static LogOutput to(Path file) {
        return new LogOutput(file, null);
    }

    static LogOutput to(OutputStream stream) {
        return new LogOutput(null, stream);
    }

    synchronized void write(byte[] lines) {
        try {
            if (file == null) {
                stream.write(lines);
                stream.flush();
                return;
            }
            try (OutputStream out = PrivateFiles.appendToLog(file)) {
                out.write(lines);
            }
        } catch (IOException _) {
            // There is no other place to report this.
        }
    }
}
