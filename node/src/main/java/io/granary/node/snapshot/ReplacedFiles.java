package io.granary.node.snapshot;

import io.granary.gossip.ClusterView;
import io.granary.node.log.NodeLog;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The data files that an operator has put in place while this node was down. The shard goes on with its latest data, so a full sync or a
 * save may overwrite such a file. Therefore the node keeps a copy, and reports it unless it serves these data.
 */
public final class ReplacedFiles implements ProblemSource {

    private final Disk disk;
    private final Clock clock;
    private final NodeLog log;
    private final Supplier<@Nullable ClusterView> view;
    private final List<Kept> kept = new CopyOnWriteArrayList<>();
    private volatile Role role = Role.UNDECIDED;

    /** The first role in which this node has worked since its start. */
    private enum Role { UNDECIDED, PRIMARY, REPLICA }

    /** @param copy null if none could be made */
    private record Kept(Path file, @Nullable Path copy, boolean loaded) {}

    public ReplacedFiles(Disk disk, Clock clock, NodeLog log, Supplier<@Nullable ClusterView> view) {
        this.disk = disk;
        this.clock = clock;
        this.log = log;
        this.view = view;
    }

    /**
     * Copies the RDB file, or the folder of the append-only file.
     *
     * @param loaded whether the node starts from it
     */
    public void keep(Path file, boolean loaded) {
        Path copy = copyOf(file);
        kept.add(new Kept(file, copy, loaded));
        log.warning(file.getFileName() + " was replaced while this node was down; " + whereabouts(copy) + ". "
                + (loaded ? "If another node of the shard has later data, these count" : "The append-only file counts") + " instead. "
                + ProblemCode.FILE_UNUSED.advice());
    }

    /** Copies a data file that the node does not load, if it cannot prove that the loaded one has all its writes. */
    public void keepOlder(Path file, Path loaded) {
        log.warning("This node loads " + loaded + " and not " + file + ", which may have other data; " + whereabouts(copyOf(file))
                + ". Delete the copy if no key is missing");
    }

    private static String whereabouts(@Nullable Path copy) {
        return copy == null ? "no copy could be kept" : "a copy is kept as " + copy;
    }

    private @Nullable Path copyOf(Path file) {
        Path copy = file.toAbsolutePath().resolveSibling(file.getFileName() + ".kept-" + clock.unixMs());
        try {
            copy(file, copy);
            return copy;
        } catch (IOException reason) {
            log.warning(copy + " cannot be written: " + DiskReason.of(reason));
            removePartial(copy);
            return null;
        }
    }

    private void copy(Path from, Path to) throws IOException {
        List<String> names = disk.list(from);
        if (!names.isEmpty()) {
            disk.createDirectory(to);
            for (String name : names) {
                copy(from.resolve(name), to.resolve(name));
            }
        } else if (!from.toString().endsWith(".rdb") || !link(from, to)) {
            try (InputStream source = Channels.newInputStream(disk.open(from)); Disk.OpenFile target = disk.create(to)) {
                source.transferTo(Channels.newOutputStream(target));
                target.sync();
            }
        }
        disk.syncDirectory(Objects.requireNonNull(to.getParent()));
    }

    /** The node needs the room for its own files. */
    private void removePartial(Path copy) {
        try {
            for (String name : disk.list(copy)) {
                removePartial(copy.resolve(name));
            }
            disk.delete(copy);
        } catch (IOException reason) {
            log.warning(copy + " is incomplete, and cannot be deleted: " + DiskReason.of(reason));
        }
    }

    /** The node never changes an RDB in its place, so a second name is as good as a copy. Not each file system allows one. */
    private boolean link(Path file, Path name) {
        try {
            disk.link(file, name);
            return true;
        } catch (IOException | UnsupportedOperationException _) {
            return false;
        }
    }

    @Override
    public void report(ProblemReport report) {
        ClusterView now = view.get();
        if (kept.isEmpty() || now == null) {
            return;
        }
        if (role == Role.UNDECIDED) {
            role = !now.myself().isPrimary() ? Role.REPLICA : now.ok() ? Role.PRIMARY : Role.UNDECIDED;
        }
        kept.removeIf(each -> (each.loaded() && role == Role.PRIMARY) || (each.copy() != null && !disk.exists(each.copy())));
        kept.stream().filter(each -> !each.loaded() || role == Role.REPLICA).forEach(each -> report.add(Problem.of(
                ProblemCode.FILE_UNUSED, Effect.NONE, "has found a replaced " + each.file().getFileName() + ", but uses the data of its "
                        + (each.loaded() ? "shard" : "append-only file") + "; " + whereabouts(each.copy()))));
    }
}
