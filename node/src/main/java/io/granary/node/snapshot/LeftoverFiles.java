package io.granary.node.snapshot;

import io.granary.node.log.NodeLog;
import io.granary.node.spool.SpoolFolder;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The temporary files of saves and rewrites. A process that is killed leaves its file behind, which can be as large as the data. */
final class LeftoverFiles {

    private static final Pattern NAME = Pattern.compile("temp-(?:sync-|rewriteaof-bg-)?(\\d{1,18})\\.(?:rdb|aof)");

    private LeftoverFiles() {}

    /** The name of a process's RDB file until the save is complete. */
    static String name(long pid) {
        return "temp-" + pid + ".rdb";
    }

    /** The name of a process's {@link ReceivedFile}. */
    static String nameOfSync(long pid) {
        return "temp-sync-" + pid + ".rdb";
    }

    /** Removes the files of processes that have ended. Call this before the first save of this process. */
    static void remove(Path folder, NodeLog log) {
        try (DirectoryStream<Path> found = Files.newDirectoryStream(folder, "temp-*")) {
            for (Path file : found) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches() && hasEnded(Long.parseLong(name.group(1)))) {
                    Files.deleteIfExists(file);
                    log.notice("Removed " + file.getFileName() + ", which a process that was killed has left behind");
                } else if (file.getFileName().toString().startsWith(SpoolFolder.PREFIX)) {
                    Files.deleteIfExists(file);
                }
            }
        } catch (NoSuchFileException _) {
            // the node has never had an append-only file
        } catch (IOException failure) {
            log.warning("Could not look for temporary files that were left behind: " + failure);
        }
    }

    private static boolean hasEnded(long pid) {
        return pid == ProcessHandle.current().pid() || ProcessHandle.of(pid).isEmpty();
    }
}
