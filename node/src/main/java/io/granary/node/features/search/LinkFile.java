package io.granary.node.features.search;

import io.granary.modules.search.index.Indexes;
import io.granary.modules.search.vector.SavedLinks;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A file beside the data with the links between the vectors of search indexes, so that a restart need not find them again. If it is
 * missing, damaged or too old, the node finds the links itself. A node that does not save its data does not write this file.
 *
 * <p>A thread reads and writes it. It holds locks only while it copies some links.
 */
public final class LinkFile implements AutoCloseable {

    private static final long SYNC_BYTES = 4 << 20;

    /** Links to write. */
    @FunctionalInterface
    interface Source {

        /** Appends some links. Returns whether there are more. */
        boolean write(NativeBytes into);
    }

    private final Disk disk;
    private final Configuration configuration;
    private final String name;
    private final NodeLog log;
    private final Faults faults;
    private final NodeThreads threads;

    /** The thread that reads or writes the file; null if there is none. */
    private @Nullable Thread thread;
    /** Whether the file was read for the indexes that need it now. */
    private boolean isRead;
    private @Nullable SavedLinks saved;
    private volatile boolean closed;

    /** @param name of the file */
    public LinkFile(Disk disk, Configuration configuration, String name, NodeLog log, Faults faults) {
        this.disk = disk;
        this.configuration = configuration;
        this.name = name;
        this.log = log;
        this.faults = faults;
        threads = faults.threads().with(ThreadPriority.BATCH);
    }

    private boolean isEnabled() {
        return configuration.flag("appendonly").value() || !configuration.text("save").isEmpty();
    }

    private void start(Runnable work) {
        thread = threads.unstarted("search-links", () -> {
            try {
                work.run();
            } catch (RuntimeException | Error fault) {
                faults.report("the links of search indexes", fault);
            } finally {
                end();
            }
        });
        thread.start();
    }

    private synchronized void end() {
        thread = null;
    }

    // -- reading

    /**
     * Lets new indexes take links from the file.
     *
     * @param scope distinguishes these indexes from others in the file
     * @return false if the file must be read first. The caller then tries again later
     */
    synchronized boolean restore(Indexes indexes, String scope) {
        if (!indexes.wantLinks()) {
            return true;
        }
        if (thread != null || closed) {
            return false;
        }
        if (!isRead && isEnabled()) {
            start(this::read);
            return false;
        }
        if (saved != null) {
            log.verbose("Search indexes take the links of their vectors from " + name);
        }
        indexes.restoreLinks(saved, scope);
        saved = null;
        isRead = false;
        return true;
    }

    private void read() {
        SavedLinks found = null;
        Path file = configuration.directory().resolve(name);
        try {
            found = SavedLinks.read(disk.content(file));
            if (found == null) {
                log.notice(file + " is damaged or comes from another version. The node finds the links of search indexes again.");
            }
        } catch (NoSuchFileException _) {
            // the first start, or nothing was saved
        } catch (IOException failure) {
            log.notice(file + " cannot be read: " + DiskReason.of(failure) + ". The node finds the links of search indexes again.");
        }
        synchronized (this) {
            saved = found;
            isRead = true;
        }
    }

    // -- writing

    /** Replaces the file soon, unless the node is reading or writing it, or does not save its data. */
    synchronized void save(Supplier<Source> source) {
        if (thread == null && !closed && isEnabled()) {
            start(() -> write(source.get()));
        }
    }

    private void write(Source source) {
        Path file = configuration.directory().resolve(name);
        try (NativeBytes part = new NativeBytes();
                Replacement replacement = new Replacement(disk, file.resolveSibling(name + ".tmp"), file, SYNC_BYTES)) {
            SavedLinks.Checksum checksum = new SavedLinks.Checksum();
            SavedLinks.begin(part);
            boolean more = true;
            while (more && !closed) {
                more = source.write(part);
                ByteBuffer bytes = part.segment().asSlice(0, part.length()).asByteBuffer();
                checksum.add(bytes.duplicate());
                replacement.write(bytes);
                part.clear();
            }
            if (!closed) {
                checksum.end(part);
                replacement.write(part.segment().asSlice(0, part.length()).asByteBuffer());
                replacement.commit();
            }
        } catch (IOException failure) {
            log.warning(file + " cannot be written: " + DiskReason.of(failure)
                    + ". After a restart, searches for vectors take longer for some time.");
        } catch (HeldLongException _) {
            // a script is busy; links that change later are saved then
        }
    }

    /** Ends the work. Call this before the indexes are freed. */
    @Override
    public void close() {
        Thread last;
        synchronized (this) {
            closed = true;
            last = thread;
        }
        if (last != null) {
            NodeThreads.joinUninterruptibly(last);
        }
    }
}
