package io.granary.tools.backup;

import io.granary.node.changes.CompressionEntry;
import io.granary.node.shared.SavedState;
import io.granary.persistence.RdbOrigin;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Compression;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Gives a cluster the setting {@code compression} and the dictionaries of a backup before its keys, which may not fit otherwise. */
final class CompressionRestoration {

    private static final String DIRECTIVE = "compression";
    /** The target may find a better dictionary than the source had. */
    private static final double CERTAIN_OF_STORED = 0.75;

    private final Survey cluster;
    private final Access access;
    private final MemoryCheck memory;
    private boolean enables;

    CompressionRestoration(Survey cluster, Access access, MemoryCheck memory) {
        this.cluster = cluster;
        this.access = access;
        this.memory = memory;
    }

    /** Decides about the setting as {@link SharedRestoration} does. Changes nothing. */
    void plan(SavedState saved, boolean replace) throws IOException {
        if ("yes".equals(saved.settings().get(DIRECTIVE))
                && cluster.answering().stream().allMatch(node -> node.info().number("compression_enabled") >= 0)) {
            SavedState known = SharedReading.of(cluster.answeringAddresses(), access).state();
            enables = known != null && (replace || !known.hasChangedSetting(DIRECTIVE));
        }
        if (enables) {
            memory.expectCompression();
        }
    }

    /** The share of their uncompressed size that the keys of a backup take at least with its own dictionaries; 1 without any. */
    static double certainShare(List<Backup.Part> parts) throws IOException {
        double share = 1;
        for (Backup.Part part : parts) {
            long storedBytes = size(part.file(), RdbOrigin.STORED_MEMORY);
            if (storedBytes > 0) {
                share = Math.min(share, CERTAIN_OF_STORED * storedBytes / Math.max(1, size(part.file(), "used-mem")));
            }
        }
        return share;
    }

    private static long size(Path file, String field) throws IOException {
        return RdbFile.fact(file, field).filter(text -> text.matches("\\d{1,18}")).map(Long::parseLong).orElse(0L);
    }

    /** A primary that has other keys keeps its own dictionary. */
    void run(List<Backup.Part> parts) throws IOException {
        try (Links links = new Links(access)) {
            for (NodeReport node : enables ? cluster.answering() : List.<NodeReport>of()) {
                links.require(node, "CONFIG", "SET", DIRECTIVE, "yes");
            }
            for (NodeReport primary : cluster.primaries()) {
                if (memory.compresses(primary.address()) && !memory.hadKeys(primary.address())) {
                    sendDictionaries(parts, primary, links);
                }
            }
        }
    }

    private static void sendDictionaries(List<Backup.Part> parts, NodeReport primary, Links links) throws IOException {
        for (Backup.Part part : parts) {
            for (Compression.State state : RdbFile.dictionaries(part.file())) {
                SlotSet slots = state.slots().and(part.slots()).and(primary.slots());
                if (!slots.isEmpty()) {
                    links.require(primary, (Object[]) new CompressionEntry(slots, state.dictionary()).words());
                }
            }
        }
    }
}
