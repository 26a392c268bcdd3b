package io.granary.persistence.disk;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The file systems of this machine. */
public final class FileDisk implements Disk {

    @Override
    public byte[] read(Path file) throws IOException {
        return Files.readAllBytes(file);
    }

    @Override
    public byte[] read(Path file, long from, int bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, READ)) {
            ByteBuffer some = ByteBuffer.allocate(Math.clamp(channel.size() - from, 0, bytes));
            int read = 0;
            while (some.hasRemaining() && read >= 0) {
                read = channel.read(some, from + some.position());
            }
            return Arrays.copyOf(some.array(), some.position());
        }
    }

    @Override
    public boolean isMemory(Path directory) {
        try {
            String type = Files.getFileStore(directory).type();
            return type.equals("tmpfs") || type.equals("ramfs");
        } catch (IOException _) {
            // the system has no /proc
            return false;
        }
    }

    @Override
    public boolean exists(Path file) {
        return Files.exists(file);
    }

    @Override
    public void write(Path file, byte[] content) throws IOException {
        try (FileChannel channel = PrivateFiles.open(file, TRUNCATE_EXISTING)) {
            ByteBuffer rest = ByteBuffer.wrap(content);
            while (rest.hasRemaining()) {
                channel.write(rest);
            }
        }
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        return new WrittenFile(PrivateFiles.open(file, TRUNCATE_EXISTING));
    }

    @Override
    public OpenFile append(Path file) throws IOException {
        return new WrittenFile(PrivateFiles.open(file, APPEND));
    }

    private record WrittenFile(FileChannel channel) implements OpenFile {

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            return channel.write(bytes);
        }

        @Override
        public void sync() throws IOException {
            channel.force(false);
        }

        @Override
        public void truncate(long bytes) throws IOException {
            channel.truncate(bytes);
        }

        @Override
        public boolean isOpen() {
            return channel.isOpen();
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }

    @Override
    public ReadableByteChannel open(Path file) throws IOException {
        return FileChannel.open(file, READ);
    }

    /** Maps the file, so that it needs no memory of its own. */
    @Override
    public MemorySegment content(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, READ)) {
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), Arena.ofAuto());
        }
    }

    @Override
    public long size(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.force(true);
        }
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Some file systems cannot sync a directory, and answer EINVAL. As in Redis, this is no failure. */
    @Override
    public void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, READ)) {
            channel.force(true);
        } catch (IOException failure) {
            if (!isInvalidArgument(failure.getMessage())) {
                throw failure;
            }
        }
    }

    /** Java gives only the text of an error, in the language of the process. On Linux, a sync of /dev/null shows this text. */
    private static boolean isInvalidArgument(@Nullable String text) {
        if ("Invalid argument".equals(text)) {
            return true;
        }
        try (FileChannel channel = FileChannel.open(Path.of("/dev/null"), READ)) {
            channel.force(true);
            return false;
        } catch (IOException sample) {
            return text != null && text.equals(sample.getMessage());
        }
    }

    @Override
    public void delete(Path file) throws IOException {
        Files.deleteIfExists(file);
    }

    @Override
    public void restrict(Path file) throws IOException {
        if (Files.getFileAttributeView(file, PosixFileAttributeView.class) != null) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        }
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            PrivateFiles.createDirectory(directory);
        }
    }

    @Override
    public Optional<Closeable> tryLock(Path file) throws IOException {
        FileChannel channel = PrivateFiles.open(file);
        try {
            FileLock lock = channel.tryLock();
            if (lock != null) {
                return Optional.of(channel);
            }
        } catch (OverlappingFileLockException _) {
            // another node in this JVM holds the lock
        }
        channel.close();
        return Optional.empty();
    }
}
