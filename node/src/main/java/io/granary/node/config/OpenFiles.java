package io.granary.node.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** How many files and connections the system lets this process open: {@code ulimit -n}. */
public final class OpenFiles {

    /** The files that the node itself needs: jars, data files, event loops, replicas and cluster links. */
    private static final int OWN = 96;

    /** Connections beyond {@code maxclients} that are open for a moment while the node refuses them. */
    private static final int REFUSED = 32;

    private static final Path PROCESS = Path.of("/proc/self");
    private static final String LINE = "Max open files";

    private OpenFiles() { }

    /**
     * The hard limit. The JVM raises its own limit to this number. The result is the highest number if there is no limit or it
     * is unknown.
     */
    public static long limit() {
        return number("limits", LINE, 1);
    }

    /** A number after the label of a line in a file of the process; the highest number if there is none. */
    private static long number(String file, String label, int column) {
        try {
            for (String line : Files.readAllLines(PROCESS.resolve(file), StandardCharsets.ISO_8859_1)) {
                if (line.startsWith(label)) {
                    String word = line.substring(label.length()).strip().split(" +")[column];
                    return word.equals("unlimited") ? Long.MAX_VALUE : Long.parseLong(word);
                }
            }
        } catch (IOException _) {
            // not Linux
        }
        return Long.MAX_VALUE;
    }

    /** By how much the present limit is too low for so many further files; 0 if it is not, or is unknown. */
    public static long missingFor(long further) {
        if (!Files.isDirectory(PROCESS)) {
            return 0;
        }
        long allowed = number("limits", LINE, 0) - REFUSED - further;
        // the size of the table is cheaper to read than its entries
        if (number("status", "FDSize:", 0) <= allowed) {
            return 0;
        }
        try (Stream<Path> open = Files.list(PROCESS.resolve("fd"))) {
            return Math.max(0, open.count() - allowed);
        } catch (IOException | UncheckedIOException _) {
            // the process cannot open a single file
            return further + REFUSED;
        }
    }

    /** How many client connections may be open at a time, including those that the node refuses. */
    public static long connectionsMax() {
        return limit() - OWN;
    }

    /** The highest possible {@code maxclients}. It is not positive if the process has too few files to work at all. */
    public static long clientsMax() {
        return connectionsMax() - REFUSED;
    }

    /** How many files a node with this many clients may need. */
    public static long needed(long clients) {
        return clients + REFUSED + OWN;
    }
}
