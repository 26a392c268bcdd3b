package io.granary.tools.backup;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The earlier backups of a cluster, in the folders beside its newest backup. Folders with any other file are left alone, and so are the
 * backups of other clusters.
 */
public final class OldBackups {

    private final Path newest;

    /** @param newest a complete backup, which always stays */
    public OldBackups(Path newest) {
        this.newest = newest.toAbsolutePath().normalize();
    }

    /** A folder with a complete backup. */
    private record Found(Path folder, Instant time, Set<String> nodes) {}

    /** Removes the backups that are older than this time. Returns their folders. An interrupted removal continues the next time. */
    public List<Path> remove(Duration age) throws IOException {
        Instant oldest = Instant.now().minus(age);
        // over time, a cluster may replace all of its nodes, so each backup names further ones
        Set<String> cluster = new HashSet<>(nodes(newest));
        List<Path> removed = new ArrayList<>();
        for (Found backup : others()) {
            if (areOfCluster(backup.nodes(), cluster)) {
                cluster.addAll(backup.nodes());
                if (backup.time().isBefore(oldest)) {
                    delete(backup.folder());
                    removed.add(backup.folder());
                }
            }
        }
        return removed;
    }

    /** Whether at least half of the nodes are known. A single one may have come from another cluster, and has kept its ID. */
    private static boolean areOfCluster(Set<String> nodes, Set<String> cluster) {
        long known = nodes.stream().filter(cluster::contains).count();
        return known > 0 && 2 * known >= nodes.size();
    }

    /** The newest first. */
    private List<Found> others() throws IOException {
        List<Found> found = new ArrayList<>();
        Path parent = newest.getParent();
        if (parent != null) {
            for (Path folder : MoreFiles.listFiles(parent)) {
                if (!Files.isSameFile(folder, newest) && holdsOnlyBackup(folder)) {
                    found.add(new Found(folder, Files.getLastModifiedTime(Backup.list(folder)).toInstant(), nodes(folder)));
                }
            }
        }
        found.sort(Comparator.comparing(Found::time).reversed());
        return found;
    }

    private static boolean holdsOnlyBackup(Path folder) throws IOException {
        if (!Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS) || !Files.isRegularFile(Backup.list(folder), LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        return MoreFiles.listFiles(folder).stream()
                .allMatch(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && Backup.isPart(file));
    }

    /** The IDs of the nodes; empty if the list of nodes is damaged. */
    private static Set<String> nodes(Path folder) {
        try {
            return NodeList.read(Backup.list(folder)).ids();
        } catch (IOException _) {
            return Set.of();
        }
    }

    /** The list of nodes goes last, because it marks the folder as a backup. */
    private static void delete(Path folder) throws IOException {
        for (Path file : MoreFiles.listFiles(folder)) {
            if (!file.equals(Backup.list(folder))) {
                Files.deleteIfExists(file);
            }
        }
        Files.deleteIfExists(Backup.list(folder));
        Files.deleteIfExists(folder);
    }
}
