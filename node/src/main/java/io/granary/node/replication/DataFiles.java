package io.granary.node.replication;

import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.ReceivedFile;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The data files from which a node restarts, which a full sync replaces. */
@FunctionalInterface
public interface DataFiles {

    /** Makes a snapshot of the primary the file that a restart loads. Returns the files that it has replaced; null without persistence. */
    ObsoleteFiles.@Nullable Files adopt(ReceivedFile snapshot) throws IOException;
}
