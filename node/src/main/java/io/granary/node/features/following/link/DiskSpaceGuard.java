package io.granary.node.features.following.link;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Keeps a part of the disk free for the node's own files. The receiving thread waits until there is free space again. */
final class DiskSpaceGuard {

    /** The disk is checked each time this many bytes have arrived. */
    private static final long CHECK_BYTES = 16 << 20;
    private static final long FREE_BYTES_MAX = 1L << 30;
    private static final int FREE_DIVISOR = 20;
    private static final long PAUSE_MS = 200;

    private final Directory directory;
    private final BooleanSupplier closed;
    private final Consumer<@Nullable String> problem;
    private long left = CHECK_BYTES;

    /** @param problem gets the reason of a wait, and null when it has ended */
    DiskSpaceGuard(Directory directory, BooleanSupplier closed, Consumer<@Nullable String> problem) {
        this.directory = directory;
        this.closed = closed;
        this.problem = problem;
    }

    /** Records that this many bytes will be written. Waits if the disk is nearly full. */
    void await(long bytes) throws IOException {
        left -= bytes;
        if (left > 0) {
            return;
        }
        left = CHECK_BYTES;
        boolean waits = isNearlyFull();
        if (waits) {
            problem.accept("the disk of this node is nearly full");
        }
        while (isNearlyFull() && !closed.getAsBoolean()) {
            try {
                Thread.sleep(PAUSE_MS);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", interrupted);
            }
        }
        if (waits) {
            problem.accept(null);
        }
    }

    private boolean isNearlyFull() throws IOException {
        Disk.Space space = directory.disk().space(directory.path());
        return space.usableBytes() < Math.min(FREE_BYTES_MAX, space.totalBytes() / FREE_DIVISOR);
    }
}
