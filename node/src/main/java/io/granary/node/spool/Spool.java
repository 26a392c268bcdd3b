package io.granary.node.spool;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Stands between a queue in memory and its reader. While the queue is short, the reader gets its blocks directly. If it takes too much
 * memory, the thread of {@link Spools} takes the oldest blocks in the reader's place, writes them to files, and fetches them again shortly
 * before the reader needs them.
 *
 * <pre>
 * source --&gt; staged --&gt; files --&gt; fetched --&gt; reader
 * </pre>
 *
 * The reader gets the first block of the last stage that is not empty. Staged blocks stay in memory until the disk has confirmed them, so
 * a write that fails or hangs keeps nothing from the reader. If blocks cannot be fetched, the spool fails, and its reader has to give up.
 */
public final class Spool implements AutoCloseable {

    /** A file frees its space only as a whole. So a spool has many files, which become larger with it. */
    private static final long FILE_BYTES = 32 << 20;
    private static final int FILE_DIVISOR = 16;

    /** A queue of blocks in memory. Any thread may ask for its figures, whatever locks it holds. */
    public interface Source {

        /** Removes the oldest block, which is not empty; null if there is none. Called under the monitor of the spool. */
        @Nullable ByteBuf next();

        /** The memory that {@link #next} can free. */
        long movableBytes();

        /** Further memory that waits for the same reader. */
        default long fixedBytes() {
            return 0;
        }

        /** Beyond so many movable bytes, blocks go to disk even if the node has memory left. */
        default long movableBytesMax() {
            return Long.MAX_VALUE;
        }

        /** The limit of the files. */
        long diskBytesMax();

        /** Whether writers may have to wait for the sake of this reader. */
        default boolean maySlowWriters() {
            return true;
        }

        /** The blocks for which the reader waits were fetched, or the spool has failed. No lock is held. */
        default void wakeReader() {}
    }

    private final Spools spools;
    private final Source source;
    private final AtomicLong checkedBytes = new AtomicLong();
    /** Whether the thread has been called, and has not come yet. So few writers need its monitor. */
    private volatile boolean announced;

    @GuardedBy("this")
    private final ArrayDeque<ByteBuf> staged = new ArrayDeque<>();
    @GuardedBy("this")
    private final ArrayDeque<ByteBuf> fetched = new ArrayDeque<>();

    // Changed under the monitor.
    private volatile long stagedBytes;
    private volatile long diskBytes;
    private volatile long fetchedBytes;
    private volatile boolean closed;
    private volatile @Nullable String failure;

    // Only for the thread of the spools.
    private final ArrayDeque<SpoolFile> files = new ArrayDeque<>();
    /** How many of the first blocks in the files the reader has taken from memory while they were written. */
    private int overtaken;

    Spool(Spools spools, Source source) {
        this.spools = spools;
        this.source = source;
    }

    // ---- any thread, whatever locks it holds ----

    /** Call this when the source has grown. Moves blocks to disk, and slows the writers down, if that is necessary. */
    public void check() {
        boolean hasDisk = hasDisk();
        if (hasDisk && !announced && isTooLarge()) {
            announced = true;
            spools.serve(this);
        }
        long bytes = stagedBytes + source.movableBytes() + source.fixedBytes();
        long grownBytes = bytes - checkedBytes.getAndSet(bytes);
        // without a disk, writers would wait in vain for a reader that stands still
        if (grownBytes > 0 && hasDisk && source.maySlowWriters()) {
            spools.grown(bytes, grownBytes);
        }
    }

    /** Whether blocks can go to disk. */
    public boolean hasDisk() {
        return !closed && diskBytes < source.diskBytesMax() && spools.hasDisk();
    }

    private boolean isTooLarge() {
        long bytes = stagedBytes + source.movableBytes();
        return bytes > source.movableBytesMax() || spools.lacksMemoryFor(bytes);
    }

    /** The bytes that wait in files. */
    public long diskBytes() {
        return diskBytes;
    }

    /** Why the blocks in the files were given up, or null. */
    public @Nullable String failure() {
        return failure;
    }

    // ---- the reader ----

    /** The next block, which the caller releases. Null if there is none, if it is still on disk, or after a {@link #failure}. */
    public synchronized @Nullable ByteBuf poll() {
        ByteBuf block = fetched.poll();
        if (block != null) {
            fetchedBytes -= block.readableBytes();
            if (diskBytes > 0 && fetchedBytes <= spools.smallBytes() / 2) {
                spools.serve(this);
            }
            return block;
        }
        if (closed || diskBytes > 0) {
            return null;
        }
        block = staged.poll();
        if (block == null) {
            return source.next();
        }
        stagedBytes -= block.readableBytes();
        return block;
    }

    /** Whether the next block is still on disk. {@link Source#wakeReader} follows then. */
    public synchronized boolean awaitsDisk() {
        return diskBytes > 0 && fetched.isEmpty();
    }

    /** As {@link #poll}, but waits for the disk. */
    public synchronized @Nullable ByteBuf take() throws InterruptedException {
        while (awaitsDisk()) {
            wait();
        }
        return poll();
    }

    /** Drops all blocks, and takes no more from the source. Does not wait for the disk. */
    @Override
    public synchronized void close() {
        closed = true;
        release(staged);
        release(fetched);
        stagedBytes = 0;
        diskBytes = 0;
        fetchedBytes = 0;
        notifyAll();
    }

    private static void release(ArrayDeque<ByteBuf> blocks) {
        blocks.forEach(ByteBuf::release);
        blocks.clear();
    }

    // ---- the thread of the spools ----

    boolean hasFiles() {
        return !files.isEmpty();
    }

    /** Fetches some blocks, and stores some. Returns false if there was nothing to do. */
    boolean work(SpoolFolder folder) {
        announced = false;
        try {
            if (diskBytes > 0) {
                folder.requireRoomToStay(0);
            }
            boolean hasFetched = fetch();
            return (hasDisk() && isTooLarge() && store(folder)) || hasFetched;
        } catch (IOException reason) {
            fail(reason);
            return false;
        } finally {
            if (diskBytes == 0) {
                closeFiles();
            }
        }
    }

    private boolean fetch() throws IOException {
        long bytes = 0;
        // a reader that is as fast as the disk must gain on the writers
        while (diskBytes > 0 && fetchedBytes < spools.smallBytes() && bytes < 2 * spools.batchBytes()) {
            while (files.getFirst().isRead()) {
                files.removeFirst().close();
            }
            ByteBuf block = files.getFirst().next(spools.allocator());
            bytes += block.readableBytes();
            if (overtaken > 0) {
                overtaken--;
                block.release();
            } else if (offer(block)) {
                source.wakeReader();
            }
        }
        return bytes > 0;
    }

    /** Returns whether the reader may be waiting for this block. */
    private synchronized boolean offer(ByteBuf block) {
        if (closed) {
            block.release();
            return false;
        }
        fetched.add(block);
        fetchedBytes += block.readableBytes();
        diskBytes -= block.readableBytes();
        notifyAll();
        return fetched.size() == 1;
    }

    private boolean store(SpoolFolder folder) {
        List<ByteBuf> batch = List.of();
        try {
            folder.requireRoomToGrow();
            SpoolFile file = lastFile(folder);
            batch = stage();
            if (batch.isEmpty()) {
                return false;
            }
            file.append(batch);
            spools.stored(unstage(batch.size()));
            return true;
        } catch (IOException reason) {
            spools.refused(reason);
            if (hasFiles() && files.getLast().isRead()) {
                files.removeLast().close();
            }
            return false;
        } finally {
            batch.forEach(ByteBuf::release);
        }
    }

    private SpoolFile lastFile(SpoolFolder folder) throws IOException {
        SpoolFile last = files.peekLast();
        if (last == null || last.isTorn() || last.writtenBytes() - diskBytes / FILE_DIVISOR >= FILE_BYTES) {
            files.add(folder.create());
        }
        return files.getLast();
    }

    /** Takes blocks from the source. Returns views of all staged blocks, which stay valid if the reader takes these. */
    private synchronized List<ByteBuf> stage() {
        ByteBuf block;
        while (!closed && stagedBytes < spools.batchBytes() && source.movableBytes() > 0 && (block = source.next()) != null) {
            staged.add(block);
            stagedBytes += block.readableBytes();
        }
        return staged.stream().map(ByteBuf::retainedDuplicate).toList();
    }

    /** The disk has confirmed so many blocks. Returns the bytes that this frees, which must not hide growth from {@link #check}. */
    private synchronized long unstage(int blocks) {
        long bytes = stagedBytes;
        overtaken += blocks - staged.size();
        release(staged);
        diskBytes += bytes;
        stagedBytes = 0;
        checkedBytes.addAndGet(-bytes);
        return bytes;
    }

    void fail(Throwable reason) {
        failure = "the bytes that waited on disk were given up: " + reason.getMessage();
        close();
        closeFiles();
        source.wakeReader();
    }

    private void closeFiles() {
        files.forEach(SpoolFile::close);
        files.clear();
        overtaken = 0;
    }
}
