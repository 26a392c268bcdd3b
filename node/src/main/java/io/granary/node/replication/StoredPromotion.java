package io.granary.node.replication;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.granary.node.config.ConfigExcerpt;
import io.granary.node.config.Configuration;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a promotion without cluster mode outlast the process. While a primary's configuration still has a {@code replicaof}, a mark beside
 * its data files names that address, and the next start ignores the directive. A directive with another address is a new decision of the
 * operator, and counts. So does one that returns after CONFIG REWRITE has removed it.
 *
 * <p>Servers may share a directory, so a node has marks only beside the data files that it locks. A node without files has none.
 */
public final class StoredPromotion {

    public static final long PERIOD_MS = 100;

    private static final String DIRECTIVE = "replicaof";
    private static final String ENDING = ".promoted";

    private final Disk disk;
    private final Configuration configuration;
    private final Replication replication;
    private final NodeLog log;
    /** Also those of the data files that the node no longer writes. */
    private final Set<Path> ownMarks = new LinkedHashSet<>();
    /** Null before {@link #start}, and after {@link #close}. */
    private volatile @Nullable Circumstances stored;

    /** What can make the marks of a primary outdated. */
    private record Circumstances(List<Path> marks, boolean unsaved) {}

    public StoredPromotion(Disk disk, Configuration configuration, Replication replication, NodeLog log) {
        this.disk = disk;
        this.configuration = configuration;
        this.replication = replication;
        this.log = log;
    }

    /** Makes the node a replica as its configuration says, unless it was promoted since. */
    public void followAsConfigured() throws StartFailure {
        String primary = configuration.text(DIRECTIVE).value();
        if (primary.isEmpty()) {
            return;
        }
        for (Path mark : marks()) {
            try {
                if (read(mark).contains(primary)) {
                    log.warning("This node stays a primary although its configuration has 'replicaof " + primary + "', because it was"
                            + " promoted. Remove the directive, or send REPLICAOF " + primary + " to replace the data of this node");
                    configuration.note(DIRECTIVE, "");
                    return;
                }
            } catch (IOException reason) {
                throw new StartFailure(mark + " cannot be read: " + DiskReason.of(reason));
            }
        }
        int space = primary.lastIndexOf(' ');
        replication.followAsConfigured(primary.substring(0, space), Integer.parseInt(primary.substring(space + 1)));
    }

    /** Stores each change of the role from now on, before its command replies. Call this when the node has locked its files. */
    public void start() {
        stored = circumstances();
        replication.onRoleChange(this::store);
        store();
    }

    /** Lets the marks follow CONFIG REWRITE, and directives that turn data files on or off. */
    public void tick() {
        if (isOutdated()) {
            replication.after(0, this::store);
        }
    }

    /** Call this while the node has still locked its files. */
    public synchronized void close() {
        if (isOutdated()) {
            store();
        }
        stored = null;
    }

    private boolean isOutdated() {
        Circumstances known = stored;
        boolean overrides = known != null && known.unsaved() && !replication.isReplica();
        return overrides && !circumstances().equals(known);
    }

    private Circumstances circumstances() {
        return new Circumstances(marks(), configuration.unsaved().contains(DIRECTIVE));
    }

    /** A full disk must not prevent a failover. After a restart as a replica, {@link LastCopy} still protects the writes. */
    private synchronized void store() {
        if (stored == null) {
            return;
        }
        Circumstances now = circumstances();
        stored = now;
        List<String> ignored = replication.isReplica() ? List.of()
                : Stream.of(configuration.outsideOfFile(DIRECTIVE), now.unsaved() ? inFile() : "")
                        .filter(each -> !each.isEmpty()).distinct().toList();
        ownMarks.addAll(now.marks());
        ownMarks.forEach(mark -> write(mark, ignored));
    }

    private void write(Path mark, List<String> ignored) {
        try {
            if (ignored.equals(read(mark))) {
                return;
            }
            if (ignored.isEmpty()) {
                disk.delete(mark);
                disk.syncDirectory(Objects.requireNonNull(mark.getParent()));
            } else {
                new AtomicFile(disk, mark).replace((String.join("\n", ignored) + "\n").getBytes(UTF_8));
            }
        } catch (IOException reason) {
            log.warning("A restart may undo the change of this node's role, because " + mark + " cannot be written: "
                    + DiskReason.of(reason));
        }
    }

    private List<String> read(Path mark) throws IOException {
        return disk.exists(mark) ? new String(disk.read(mark), UTF_8).lines().toList() : List.of();
    }

    /** The directive in the configuration file; empty for none. A pipe cannot be read again. */
    private String inFile() {
        Path file = configuration.file();
        return file == null || !Files.isRegularFile(file) ? "" : ConfigExcerpt.of(file, DIRECTIVE::equals).getOrDefault(DIRECTIVE, "");
    }

    /** The marks have the names of the lock files, with another ending. */
    private List<Path> marks() {
        List<Path> marks = new ArrayList<>();
        Path directory = configuration.directory().toAbsolutePath();
        if (!configuration.text("save").isEmpty()) {
            marks.add(directory.resolve(configuration.text("dbfilename").value() + ENDING));
        }
        if (configuration.flag("appendonly").value()) {
            TextSetting name = configuration.text("appendfilename");
            String ownName = name.value().equals(name.directive().initial()) ? "" : "." + name.value();
            marks.add(directory.resolve(configuration.text("appenddirname").value() + ownName + ENDING));
        }
        return marks;
    }
}
