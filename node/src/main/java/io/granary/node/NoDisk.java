package io.granary.node;

import io.granary.persistence.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The disk of a {@link ScratchNode}. It has no files, drops what the node writes to {@code nodes.conf}, and refuses files of data. */
final class NoDisk implements Disk {

    @Override
    public boolean exists(Path file) {
        return false;
    }

    @Override
    public List<String> list(Path directory) {
        return List.of();
    }

    @Override
    public byte[] read(Path file) throws IOException {
        throw missing(file);
    }

    @Override
    public byte[] read(Path file, long from, int bytes) throws IOException {
        throw missing(file);
    }

    @Override
    public ReadableByteChannel open(Path file) throws IOException {
        throw missing(file);
    }

    @Override
    public long size(Path file) throws IOException {
        throw missing(file);
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        throw missing(file);
    }

    @Override
    public OpenFile append(Path file) throws IOException {
        throw missing(file);
    }

    private static IOException missing(Path file) {
        return new NoSuchFileException(file.toString());
    }

    @Override
    public Optional<Closeable> tryLock(Path file) {
        return Optional.of(() -> { });
    }

    @Override
    public void write(Path file, byte[] content) {}

    @Override
    public void sync(Path file) {}

    @Override
    public void move(Path from, Path to) {}

    @Override
    public void delete(Path file) {}

    @Override
    public void createDirectory(Path directory) {}

    @Override
    public void syncDirectory(Path directory) {}
}
