package io.granary.node.shared;

import io.granary.node.config.Configuration;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import io.granary.persistence.disk.Replacement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The document of one node on disk, beside {@code cluster-config-file}. The file is replaced atomically. Only the user of the node can
 * read it, because it contains passwords.
 */
final class SharedFile {

    /** The first line if the document was made by a node that knew no other node. Then {@link DocumentText} follows. */
    private static final String ALONE = "alone\n";

    private final Disk disk;
    private final Path file;
    private final Path changes;
    private final Path fingerprints;

    /**
     * What a file contains.
     *
     * @param alone whether the node knew no other node
     */
    record Content(SharedDocument document, boolean alone) {}

    SharedFile(Disk disk, Path nodesFile) {
        this.disk = disk;
        this.file = Configuration.sharedStateFile(nodesFile);
        this.changes = file.resolveSibling(file.getFileName() + ".changes");
        this.fingerprints = file.resolveSibling(file.getFileName() + ".files");
    }

    /** The content of the file. A node without the file has an empty document. */
    Content read() throws StartFailure {
        return read(file);
    }

    /**
     * The changes that clients have made while the nodes formed a cluster. They are in a file of their own, which lasts until it is formed.
     */
    SharedDocument changes() throws StartFailure {
        return read(changes).document();
    }

    /** See {@link FileEdits}. They never leave the node. */
    SharedDocument fingerprints() throws StartFailure {
        return read(fingerprints).document();
    }

    void writeFingerprints(SharedDocument latest) throws IOException {
        replace(fingerprints, "", latest);
    }

    private Content read(Path path) throws StartFailure {
        if (!disk.exists(path)) {
            return new Content(SharedDocument.EMPTY, true);
        }
        try {
            byte[] bytes = disk.read(path);
            int first = ALONE.length();
            boolean alone = bytes.length >= first && new String(bytes, 0, first, StandardCharsets.ISO_8859_1).equals(ALONE);
            return new Content(DocumentText.parse(alone ? Arrays.copyOfRange(bytes, first, bytes.length) : bytes), alone);
        } catch (IOException failure) {
            throw new StartFailure("The shared users, functions and settings in " + path + " cannot be read: " + DiskReason.of(failure));
        } catch (MalformedDocumentException problem) {
            throw new StartFailure("The shared users, functions and settings in " + path + " cannot be used: " + problem.getMessage()
                    + ". If you remove the file, this node gets them from the other nodes.");
        }
    }

    /** Replaces {@link #changes}. */
    void writeChanges(SharedDocument latest) throws IOException {
        if (latest.isEmpty()) {
            disk.delete(changes);
        } else {
            replace(changes, "", latest);
        }
    }

    /** Replaces the content of the file. The new content is durable when this method returns. */
    void write(Content content) throws IOException {
        replace(file, content.alone() ? ALONE : "", content.document());
    }

    private void replace(Path path, String firstLine, SharedDocument document) throws IOException {
        Path temporary = path.resolveSibling(path.getFileName() + ".tmp");
        try (Replacement replacement = new Replacement(disk, temporary, path, 0)) {
            disk.restrict(temporary);
            replacement.write(ByteBuffer.wrap(firstLine.getBytes(StandardCharsets.ISO_8859_1)));
            replacement.write(ByteBuffer.wrap(DocumentText.of(document)));
            replacement.commit();
        }
    }
}
