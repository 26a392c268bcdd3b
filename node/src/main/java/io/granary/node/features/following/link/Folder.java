package io.granary.node.features.following.link;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** A folder with what this node has received. */
record Folder(Disk disk, Path path) {

    Path file(String name) {
        return path.resolve(name);
    }

    Folder subfolder(String name) {
        return new Folder(disk, file(name));
    }

    boolean exists() {
        return disk.exists(path);
    }

    /** Creates the folder and its parent, unless they exist. */
    void create() throws IOException {
        disk.createDirectory(Objects.requireNonNull(path.getParent()));
        disk.createDirectory(path);
    }

    /** The names of its files and folders; none if this is no folder. */
    List<String> names() throws IOException {
        return disk.list(path);
    }

    /** Deletes the folder with all that it contains. */
    void delete() throws IOException {
        for (String name : names()) {
            subfolder(name).delete();
        }
        disk.delete(path);
    }
}
