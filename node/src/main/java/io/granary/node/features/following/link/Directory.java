package io.granary.node.features.following.link;

import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** A directory for the files that this node has received. */
record Directory(Disk disk, Path path) {

    Path file(String name) {
        return path.resolve(name);
    }

    Directory subdirectory(String name) {
        return new Directory(disk, file(name));
    }

    boolean exists() {
        return disk.exists(path);
    }

    /** Creates the directory and its parent, unless they exist. */
    void create() throws IOException {
        disk.createDirectory(Objects.requireNonNull(path.getParent()));
        disk.createDirectory(path);
    }

    /** The names of its entries; none if this is no directory. */
    List<String> names() throws IOException {
        return disk.list(path);
    }

    /** Deletes the directory recursively. */
    void delete() throws IOException {
        for (String name : names()) {
            subdirectory(name).delete();
        }
        disk.delete(path);
    }
}
