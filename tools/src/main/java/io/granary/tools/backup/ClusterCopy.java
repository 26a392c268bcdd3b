package io.granary.tools.backup;

import com.google.common.io.MoreFiles;
import io.granary.node.shared.SavedState;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.Survey;
import io.granary.tools.loader.SideState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The data of a running cluster on their way into a new cluster. They are in a folder until they have been restored, so an interrupted
 * copy can be continued.
 */
public final class ClusterCopy {

    private final Path folder;

    public ClusterCopy(Path folder) {
        this.folder = folder;
    }

    /** Whether an interrupted copy has taken the data, but not written all of them. */
    public boolean isUnfinished() {
        return new Backup(folder).isComplete();
    }

    /** Takes a backup of the running cluster, unless an interrupted copy has already done so. */
    public void take(Address source, Access access) throws IOException {
        Backup backup = new Backup(folder);
        if (!backup.isComplete()) {
            Survey cluster = Survey.spreadingFrom(List.of(source), access).members();
            if (cluster.primaries().isEmpty()) {
                throw new IOException("no cluster answers at " + source);
            }
            backup.take(cluster, access, _ -> { }, _ -> { });
        }
    }

    /**
     * Writes the data into the new cluster, and removes the folder. Returns the number of keys.
     *
     * @param patience begins when the data is written: until when to wait for nodes that do not have all of it yet
     * @param problems gets what the new cluster refuses
     */
    public long write(Survey target, Access access, Supplier<Deadline> patience, Consumer<String> problems) throws IOException {
        SavedState saved = new Backup(folder).shared();
        List<Backup.Part> parts = new Backup(folder).parts();
        SharedRestoration shared = new SharedRestoration(saved, true, KeyChoice.SAME_PLACE);
        MemoryCheck memory = MemoryCheck.of(target, target.primaries(), access,
                "The new cluster runs, and " + target.command("restore", folder + " --replace --ignore-maxmemory") + " lets it evict keys");
        Restoration restoration = new Restoration(target, access, KeyChoice.ALL, PresentKeys.REPLACED, memory);
        try (restoration) {
            // the copy is for trials, and its source keeps running, so a loss is only reported
            restoration.prepare(parts, saved, EnumSet.allOf(SideState.class), problems);
            restoration.run(parts);
        }
        restoration.closedServers().forEach(problems);
        restoration.refusals().named().forEach(problems);
        restoration.losses().forEach(problems);
        Arrival arrival = new Arrival(access, patience.get());
        shared.run(target, access, arrival);
        shared.problems().forEach(problems);
        arrival.awaitKeys(target).forEach(problems);
        memory.requireNoEvictions();
        for (Path file : MoreFiles.listFiles(folder)) {
            Files.delete(file);
        }
        Files.delete(folder);
        return restoration.keys();
    }
}
