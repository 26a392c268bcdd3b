package io.granary.persistence.disk;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The operations of a disk, and their guarantees. Content is only durable after a sync. The name of a file is only durable
 * after a sync of its directory. A move is atomic.
 */
public interface Disk {

    /** Reads the whole file, which must be a small one. Throws {@link java.nio.file.NoSuchFileException} if it does not exist. */
    byte[] read(Path file) throws IOException;

    /** Reads some bytes of a file. The result is shorter if the file ends before. */
    byte[] read(Path file, long from, int bytes) throws IOException;

    boolean exists(Path file);

    /** Creates a file or replaces its content. After a crash, the file may contain any part of the new content. */
    void write(Path file, byte[] content) throws IOException;

    /** Creates or empties a file, and opens it for several writes. After a crash, the file may contain any part of the new content. */
    OpenFile create(Path file) throws IOException;

    /** Opens a file for writing at its end. Creates the file if it does not exist. */
    OpenFile append(Path file) throws IOException;

    /** A file that is being written. */
    interface OpenFile extends WritableByteChannel {

        /** Makes the content written so far durable, but not the name of the file. */
        void sync() throws IOException;

        /** Truncates the file to this length. The next write continues there. */
        void truncate(long bytes) throws IOException;
    }

    /** Opens a file for reading. Throws {@link java.nio.file.NoSuchFileException} if it does not exist. */
    ReadableByteChannel open(Path file) throws IOException;

    /**
     * The content of a file that is only replaced as a whole. It lies outside the heap, and the garbage collector frees it. Throws {@link
     * java.nio.file.NoSuchFileException} if the file does not exist.
     */
    default MemorySegment content(Path file) throws IOException {
        MemorySegment content = Arena.ofAuto().allocate(size(file));
        try (ReadableByteChannel channel = open(file)) {
            for (long at = 0; at < content.byteSize(); ) {
                int count = channel.read(content.asSlice(at, Math.min(1 << 20, content.byteSize() - at)).asByteBuffer());
                if (count < 0) {
                    throw new EOFException(file + " has become shorter");
                }
                at += count;
            }
        }
        return content;
    }

    /**
     * Extends a file to so many bytes without taking their space, and maps it. The mapping shows later writes. A disk that keeps no real
     * files has to override this.
     */
    default MemorySegment map(Path file, long bytes, Arena arena) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            return channel.map(FileChannel.MapMode.READ_WRITE, 0, bytes, arena);
        }
    }

    /** The length of the file in bytes. */
    long size(Path file) throws IOException;

    /** Makes the content of a file durable. */
    void sync(Path file) throws IOException;

    /** Renames a file and replaces {@code to}. At any moment, {@code to} is either the old file or the new one. */
    void move(Path from, Path to) throws IOException;

    /** Gives a file a second name, which must not exist: a hard link. A disk that keeps no real files has to override this. */
    default void link(Path file, Path name) throws IOException {
        Files.createLink(name, file);
    }

    /** Makes the names of all files in a directory durable. */
    void syncDirectory(Path directory) throws IOException;

    void delete(Path file) throws IOException;

    /** Lets only the user of this process read and write a file. Has no effect on a disk that knows no permissions. */
    default void restrict(Path file) throws IOException {
        // A disk in memory has no other users.
    }

    /** Creates a directory if it does not exist. Its parent must exist. */
    void createDirectory(Path directory) throws IOException;

    /** The names in a directory; none if this is no directory. A disk that keeps no real files has to override this. */
    default List<String> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        }
    }

    /** How much of a file system this process may still use, and its size. */
    record Space(long usableBytes, long totalBytes) {}

    /** The space for the files of a directory. A disk that keeps no real files has to override this. */
    default Space space(Path directory) throws IOException {
        // Files.getFileStore would need /proc
        return new Space(directory.toFile().getUsableSpace(), directory.toFile().getTotalSpace());
    }

    /** Whether two directories are on one file system. True if the system does not tell. */
    default boolean shareSpace(Path directory, Path other) {
        try {
            return Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (IOException | UnsupportedOperationException _) {
            return true;
        }
    }

    /** Whether the files of a directory take memory, as on a tmpfs. */
    default boolean isMemory(Path directory) {
        return false;
    }

    /**
     * Locks a file against all other processes, and all other nodes in this process. Creates the file if necessary. Returns
     * empty if another one holds the lock.
     */
    Optional<Closeable> tryLock(Path file) throws IOException;
}
