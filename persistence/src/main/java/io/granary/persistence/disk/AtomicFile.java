package io.granary.persistence.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A small file that is always replaced as a whole, and that has a copy. After a crash at any moment, the file has either the
 * old or the new content. If the file or its copy is damaged, the other one is still available.
 *
 * <p>A replacement writes a temporary file, syncs it, renames it over the file and syncs the directory. Then the copy is
 * replaced in the same way. The caller need not wait for this. So the file itself is never missing and never incomplete. If the
 * file is damaged, its copy lacks at most the last replacement before a crash, and {@link #isCopyCurrent} says whether it does.
 *
 * <p>Content that changes often and may be lost when the machine fails is {@linkplain #write written} without waiting for the
 * disk. It survives the death of the process. After a power failure, the file may be old or damaged. Then the copy contains the
 * last content that was {@linkplain #replace replaced}.
 *
 * <p>If the file is missing but its copy exists, an operator has removed the file on purpose, to make the node forget its
 * content.
 */
public final class AtomicFile {

    private final Disk disk;
    private final Path file;
    private final Path copy;

    public AtomicFile(Disk disk, Path file) {
        this.disk = disk;
        this.file = file.toAbsolutePath();
        this.copy = this.file.resolveSibling(file.getFileName() + ".bak");
    }

    public Path file() {
        return file;
    }

    public Path copy() {
        return copy;
    }

    /**
     * Replaces the content. The new content is durable when this method returns. After a failure, the file has either the old
     * or the new content.
     */
    public void replace(byte[] content) throws IOException {
        replace(file, content);
    }

    /**
     * Like {@link #replace}, for a caller that replaces the copy next. The temporary file of the copy marks it as outdated until then. The
     * mark needs no further fsync, because it is in the directory of the file.
     */
    public void replaceBeforeCopy(byte[] content) throws IOException {
        disk.write(temporary(copy), new byte[0]);
        replace(content);
    }

    /** Whether the copy has the content of the last {@link #replaceBeforeCopy} that has returned, also in an earlier process. */
    public boolean isCopyCurrent() {
        return !disk.exists(temporary(copy));
    }

    /** Replaces the content of the copy with that of the file. It is durable when this method returns. */
    public void replaceCopy(byte[] content) throws IOException {
        replace(copy, content);
    }

    /** Replaces the file but not its copy. The new content is not durable until the next call of {@link #replace}. */
    public void write(byte[] content) throws IOException {
        put(file, content, false);
    }

    private void replace(Path target, byte[] content) throws IOException {
        put(target, content, true);
        disk.syncDirectory(Objects.requireNonNull(target.getParent()));
    }

    private static Path temporary(Path target) {
        return target.resolveSibling(target.getFileName() + ".tmp");
    }

    private void put(Path target, byte[] content, boolean synced) throws IOException {
        Path next = temporary(target);
        try {
            disk.write(next, content);
            if (synced) {
                disk.sync(next);
            }
            disk.move(next, target);
        } catch (IOException failure) {
            try {
                // an outdated copy keeps its mark
                if (!target.equals(copy)) {
                    disk.delete(next);
                }
            } catch (IOException second) {
                failure.addSuppressed(second);
            }
            throw failure;
        }
    }
}
