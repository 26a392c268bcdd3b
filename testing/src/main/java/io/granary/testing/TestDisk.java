package io.granary.testing;

import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Optional;

/** The disk of one node, which a test can fill. A full disk refuses new content. Reading, renaming and deleting still work. */
final class TestDisk implements Disk {

    private final Disk files = new FileDisk();
    private volatile boolean full;

    void fill() {
        full = true;
    }

    void empty() {
        full = false;
    }

    boolean isFull() {
        return full;
    }

    private void demandRoom(Path file) throws FileSystemException {
        if (full) {
            throw new FileSystemException(file.toString(), null, "No space left on device");
        }
    }

    @Override
    public byte[] read(Path file) throws IOException {
        return files.read(file);
    }

    @Override
    public byte[] read(Path file, long from, int bytes) throws IOException {
        return files.read(file, from, bytes);
    }

    @Override
    public boolean exists(Path file) {
        return files.exists(file);
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
        demandRoom(file);
        files.write(file, content);
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        return new WrittenFile(file, files.create(file));
    }

    @Override
    public OpenFile append(Path file) throws IOException {
        return new WrittenFile(file, files.append(file));
    }

    private final class WrittenFile implements OpenFile {

        private final Path path;
        private final OpenFile file;

        WrittenFile(Path path, OpenFile file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            demandRoom(path);
            return file.write(bytes);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void truncate(long bytes) throws IOException {
            file.truncate(bytes);
        }

        @Override
        public boolean isOpen() {
            return file.isOpen();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    @Override
    public ReadableByteChannel open(Path file) throws IOException {
        return files.open(file);
    }

    @Override
    public long size(Path file) throws IOException {
        return files.size(file);
    }

    @Override
    public void sync(Path file) throws IOException {
        files.sync(file);
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        files.move(from, to);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        files.syncDirectory(directory);
    }

    @Override
    public void delete(Path file) throws IOException {
        files.delete(file);
    }

    @Override
    public void restrict(Path file) throws IOException {
        files.restrict(file);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        demandRoom(directory);
        files.createDirectory(directory);
    }

    @Override
    public Optional<Closeable> tryLock(Path file) throws IOException {
        return files.tryLock(file);
    }
}
