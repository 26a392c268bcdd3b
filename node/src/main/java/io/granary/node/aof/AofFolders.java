package io.granary.node.aof;

import io.granary.persistence.disk.Disk;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Finds the folder of the append-only file according to the directives. There is one object for each folder, so that a manifest
 * is never replaced by an older one.
 */
final class AofFolders {

    private final Disk disk;
    private final AofSettings settings;
    private @Nullable AofFolder latest;

    AofFolders(Disk disk, AofSettings settings) {
        this.disk = disk;
        this.settings = settings;
    }

    /** The folder now: {@code dir} may change. */
    synchronized AofFolder current() {
        Path path = settings.folder();
        String fileName = settings.fileName();
        AofFolder folder = latest;
        if (folder == null || !folder.is(path, fileName)) {
            folder = new AofFolder(disk, path, fileName, settings.clustered());
            latest = folder;
        }
        return folder;
    }
}
