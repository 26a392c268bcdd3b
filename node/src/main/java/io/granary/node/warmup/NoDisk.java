package io.granary.node.warmup;

import io.granary.persistence.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The disk of a temporary node. Like {@code /dev/null}, it accepts each change and stays empty. */
final class NoDisk implements Disk {

    /** No file can exist there, so code that bypasses the disk finds and leaves nothing. */
    static final String DIRECTORY = "/dev/null/warm-up";

    private static final long SPACE_BYTES = 1L << 40;

    @Override
    public byte[] read(Path file) throws IOException {
        throw new NoSuchFileException(file.toString());
    }

    @Override
    public byte[] read(Path file, long from, int bytes) throws IOException {
        return read(file);
    }

    @Override
    public ReadableByteChannel open(Path file) throws IOException {
        throw new NoSuchFileException(file.toString());
    }

    @Override
    public boolean exists(Path file) {
        return false;
    }

    @Override
    public long size(Path file) {
        return 0;
    }

    @Override
    public List<String> list(Path directory) {
        return List.of();
    }

    @Override
    public Space space(Path directory) {
        return new Space(SPACE_BYTES, SPACE_BYTES);
    }

    @Override
    public Optional<Closeable> tryLock(Path file) {
        return Optional.of(new NoFile());
    }

    @Override
    public OpenFile create(Path file) {
        return new NoFile();
    }

    @Override
    public OpenFile append(Path file) {
        return new NoFile();
    }

    @Override
    public void write(Path file, byte[] content) { }

    @Override
    public void sync(Path file) { }

    @Override
    public void move(Path from, Path to) { }

    @Override
    public void link(Path file, Path name) { }

    @Override
    public void delete(Path file) { }

    @Override
    public void createDirectory(Path directory) { }

    @Override
    public void syncDirectory(Path directory) { }

    private static final class NoFile implements OpenFile {

        @Override
        public int write(ByteBuffer bytes) {
            int count = bytes.remaining();
            bytes.position(bytes.limit());
            return count;
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public void sync() { }

        @Override
        public void truncate(long bytes) { }

        @Override
        public void close() { }
    }
}
