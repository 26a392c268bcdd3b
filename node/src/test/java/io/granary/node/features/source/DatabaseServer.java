package io.granary.node.features.source;

import io.granary.node.embedded.NodePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A database server of its own on a free port of this machine. It ends with the JVM. */
abstract class DatabaseServer {

    static final String USER = "app";
    static final String PASSWORD = "secret";

    private final int port = NodePorts.next();

    /** Starts the server, also after a crash, and waits until it answers. */
    abstract void start();

    /** Ends the server as a crash does. */
    abstract void stop();

    /** The address of a database on this server, or on a proxy in front of it. */
    abstract String url(int ofPort);

    final int port() {
        return port;
    }

    final String url() {
        return url(port);
    }

    final Connection connect() throws SQLException {
        return DriverManager.getConnection(url(), USER, PASSWORD);
    }

    /** Runs statements that end with a semicolon at the end of a line. */
    final void execute(String script) {
        try (Connection connection = connect(); Statement statement = connection.createStatement()) {
            for (String sql : script.split(";\\s*(\n|$)")) {
                statement.execute(sql);
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The rows of a query with two columns. */
    final Map<String, String> pairs(String sql) {
        Map<String, String> pairs = new TreeMap<>();
        try (Connection connection = connect(); Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                pairs.put(rows.getString(1), rows.getString(2));
            }
            return pairs;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs a command to its end, and returns what it prints. */
    static String run(List<String> words) {
        try {
            // A server that the command starts inherits the output, so it must not be a pipe that is read to its end.
            Path output = Files.createTempFile("granary-database", ".txt");
            Process process = new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(output.toFile())
                    .directory(Path.of("/tmp").toFile()).start();
            int status = process.waitFor();
            String text = Files.readString(output).strip();
            Files.delete(output);
            if (status != 0) {
                throw new IllegalStateException(words + ": " + text);
            }
            return text;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
