package io.granary.node.snapshot;

import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * The files of a replica that a full sync has made obsolete.
 *
 * <p>A full sync replaces the data of a node at once, but new files take a while. If the node is killed in between, it starts with the old
 * files. They may belong to an unrelated history, with a higher offset than that of the primary, although the primary has newer data.
 * So the node marks such files on disk before it replaces the data. If a node starts with marked files, it claims only the offset {@link
 * #CLAIM}. Then each node with data of the present history has more than this node, and only a node without data has less.
 *
 * <p>A mark belongs to one file, so new files have none. From any thread that may wait for the disk.
 */
public final class ObsoleteFiles {

    /** The offset that a node with marked files claims. */
    public static final long CLAIM = 1;

    private final NodeLog log;
    private final NodeThreads threads;
    private final List<Files> all = new CopyOnWriteArrayList<>();
    /** Whether the data in memory are those of marked files. */
    private volatile boolean loaded;
    /** Whether the marks have to be removed. The monitor is held while files are changed, so a thread that holds locks must not take it. */
    private volatile boolean wrong;

    /** Files that are loaded together: the RDB file, or those of the append-only file. */
    public interface Files {

        /** Whether the files are marked. */
        boolean isObsolete() throws IOException;

        /** Sets or removes the mark, if there are files. */
        void mark(boolean obsolete) throws IOException;
    }

    public ObsoleteFiles(NodeLog log, NodeThreads threads) {
        this.log = log;
        this.threads = threads;
    }

    /** Adds files that have to be marked. */
    public void add(Files files) {
        all.add(files);
    }

    // ---- a full sync ----

    /**
     * The data of this node will be replaced, and the new data do not continue the files. Returns whether a file was marked that was not
     * marked before.
     */
    public boolean replacing() {
        return replacingAllBut(null);
    }

    /** As {@link #replacing}, if some files have the new data already. */
    public synchronized boolean replacingAllBut(@Nullable Files renewed) {
        wrong = false;
        boolean changed = false;
        for (Files files : all) {
            try {
                if (files == renewed) {
                    files.mark(false);
                } else if (!files.isObsolete()) {
                    files.mark(true);
                    changed = true;
                }
            } catch (IOException reason) {
                log.warning("The files of the data that a full sync replaces cannot be marked as obsolete: " + DiskReason.of(reason));
            }
        }
        return changed;
    }

    /** The data of this node were replaced. Locks may be held. */
    public void replaced() {
        loaded = false;
    }

    // ---- a start with such files ----

    /** This node was started with marked files. */
    public void loaded() {
        loaded = true;
    }

    /** The offset that this node may claim to have, if its replication log ends at the given one. */
    public long claim(long offset) {
        return loaded ? Math.min(CLAIM, offset) : offset;
    }

    /**
     * The data of the files are valid again: a primary has continued their history, or this node has become a primary with them. Locks may
     * be held.
     */
    public void confirmed() {
        if (loaded) {
            loaded = false;
            keep();
        }
    }

    /** The files continue to be valid. Removes the marks soon, on another thread. Locks may be held. */
    public void keep() {
        wrong = true;
        threads.startVirtual("marks of files", this::removeMarks);
    }

    private synchronized void removeMarks() {
        if (!wrong) {
            return;
        }
        wrong = false;
        for (Files files : all) {
            try {
                files.mark(false);
            } catch (IOException reason) {
                log.warning("The files of this node are still marked as obsolete: " + DiskReason.of(reason));
            }
        }
    }
}
