package io.granary.tools.backup;

import io.granary.persistence.disk.PrivateFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongConsumer;

/**
 * A new file for data that come from a node. Each failure of the disk is a {@link DiskFailure}, so it can be told from a failure of the
 * connection. A long file is synced while it is written, because a single sync at the end would hold up the node.
 */
public final class DiskOutput extends OutputStream {

    private static final long UNSYNCED_BYTES_MAX = 64 << 20;

    private final FileChannel file;
    private final LongConsumer written;
    private long unsynced;

    private DiskOutput(FileChannel file, LongConsumer written) {
        this.file = file;
        this.written = written;
    }

    /** Creates a file, or empties it. */
    public static DiskOutput to(Path file) throws DiskFailure {
        return to(file, _ -> { });
    }

    /** @param written is called with the length of each piece that was written */
    static DiskOutput to(Path file, LongConsumer written) throws DiskFailure {
        FileChannel opened = DiskFailure.fromDisk(() -> PrivateFiles.open(file, StandardOpenOption.TRUNCATE_EXISTING));
        return new DiskOutput(opened, written);
    }

    @Override
    public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(bytes, from, length);
        while (rest.hasRemaining()) {
            DiskFailure.onDisk(() -> file.write(rest));
        }
        written.accept(length);
        unsynced += length;
        if (unsynced > UNSYNCED_BYTES_MAX) {
            sync();
        }
    }

    /** Makes the content durable. */
    public void sync() throws DiskFailure {
        DiskFailure.onDisk(() -> file.force(true));
        unsynced = 0;
    }

    @Override
    public void close() throws IOException {
        DiskFailure.onDisk(file::close);
    }
}
