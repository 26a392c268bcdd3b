package io.granary.tools.trial;

import io.granary.node.kit.Writer;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/**
 * The result of a series of writes that each create a key.
 *
 * @param acknowledged the number of acknowledged writes
 * @param promised how many of them a replica had confirmed
 * @param lost how many of the acknowledged writes are lost
 * @param broken how many of the confirmed writes are lost
 */
public record Loss(int acknowledged, int promised, int lost, int broken) {

    /** Looks up the keys of a stopped writer at their present owner. */
    static Loss of(Writer writer, TrialNode owner) throws IOException {
        Set<Integer> lost = missing(writer, owner);
        return new Loss(writer.count(), writer.confirmed(), lost.size(), writer.replicated().lost(write -> !lost.contains(write)).size());
    }

    static Set<Integer> missing(Writer writer, TrialNode owner) throws IOException {
        try (Connection reading = owner.connect()) {
            return new HashSet<>(writer.history().lost(write -> reading.text("EXISTS", writer.key(write)).equals("1")));
        }
    }
}
