package io.granary.persistence.disk;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Creates the files and directories of the server and the tools, so that only their owner and group have access. The umask decides what the
 * group may do. A launcher could not do this with a umask, because embedded nodes have none of their own.
 */
public final class PrivateFiles {

    private static final String OF_FILE = "rw-rw----";
    private static final String OF_DIRECTORY = "rwxrwx---";

    /** Unlike the POSIX permissions, this attribute includes the set-group-ID bit, on which {@code fsGroup} of Kubernetes depends. */
    private static final String MODE = "unix:mode";
    private static final int OF_OTHERS = 7;

    private PrivateFiles() {}

    /** Opens a file for writing, and creates it if necessary. An existing file becomes private, too. */
    public static FileChannel open(Path file, OpenOption... further) throws IOException {
        Set<OpenOption> options = new HashSet<>(List.of(further));
        options.addAll(List.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE));
        denyOthers(file);
        return FileChannel.open(file, options, permissions(file, OF_FILE));
    }

    /** Creates a file or replaces its content. */
    public static void write(Path file, byte[] content) throws IOException {
        createIfMissing(file);
        denyOthers(file);
        Files.write(file, content);
    }

    /** Opens a log for appending, and creates it if necessary. An existing log keeps the permissions that its operator has chosen. */
    public static OutputStream appendToLog(Path file) throws IOException {
        createIfMissing(file);
        return Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private static void createIfMissing(Path file) throws IOException {
        try {
            if (!Files.exists(file)) {
                Files.createFile(file, permissions(file, OF_FILE));
            }
        } catch (FileAlreadyExistsException _) {
            // another process was faster
        }
    }

    /** Creates a directory, which must not exist. Its parent must exist. */
    public static Path createDirectory(Path directory) throws IOException {
        return Files.createDirectory(directory, permissions(directory, OF_DIRECTORY));
    }

    /** Creates a directory and its parents. Those that exist keep their permissions. */
    public static Path createDirectories(Path directory) throws IOException {
        return Files.createDirectories(directory, permissions(directory, OF_DIRECTORY));
    }

    /** Removes the permissions of other users from a regular file or a directory, if it exists and this process may change them. */
    public static void denyOthers(Path path) {
        if (!hasModes(path) || !(Files.isRegularFile(path) || Files.isDirectory(path))) {
            return;
        }
        try {
            int mode = (int) Files.getAttribute(path, MODE);
            if ((mode & OF_OTHERS) != 0) {
                Files.setAttribute(path, MODE, mode & ~OF_OTHERS);
            }
        } catch (IOException _) {
            // The file belongs to another user, or the mount fixes its permissions. Stored data must still open.
        }
    }

    private static FileAttribute<?>[] permissions(Path path, String permissions) {
        return hasModes(path) ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))}
                : new FileAttribute<?>[0];
    }

    /** On Windows, a file inherits the access rights of its directory. */
    private static boolean hasModes(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }
}
