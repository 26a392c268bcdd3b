package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.sites.plays.Ledger.Answer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The folder of a {@code rejoin}. The sites do not compress their snapshots, so a history can be found in the bytes of the files.
 *
 * @param gaps as the command has printed them
 * @param durable whether the old site has promised to keep each acknowledged write
 */
record SavedSurplus(Path folder, JsonNode gaps, boolean durable) {

    static SlotSet slots(JsonNode text) {
        return text.asText().isEmpty() ? SlotSet.EMPTY : SlotSet.parse(text.asText().replace(',', ' '));
    }

    /** @param writes the acknowledged writes of the old site that the new one does not have */
    void require(List<Answer> writes) throws IOException {
        String list = Files.readString(folder.resolve("keys.txt"));
        String saved = snapshotsIn(folder);
        String backup = snapshotsIn(folder.resolve("site"));
        for (Answer write : writes) {
            boolean inGap = gaps.valueStream().anyMatch(gap -> slots(gap.required("slots")).contains(write.place().slot()));
            String history = write.content().history();
            if (!inGap) {
                String database = (write.place().standalone() ? "standalone-1/" : "") + write.place().database();
                assertThat(list).as("%s lists %s", folder, write)
                        .contains("changed\t" + database + "\t\"" + write.place().key("history") + '"');
                assertThat(saved.contains(history)).as("%s has %s", folder, write).isTrue();
            }
            if (!inGap || durable) {
                assertThat(backup.contains(history)).as("the backup in %s has %s", folder, write).isTrue();
            }
            Simulation.count("a write in the surplus", !inGap);
            Simulation.count("a write in a gap of the surplus", inGap);
        }
    }

    private static String snapshotsIn(Path folder) throws IOException {
        StringBuilder bytes = new StringBuilder();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.filter(each -> each.toString().endsWith(".rdb")).toList()) {
                bytes.append(Files.readString(file, StandardCharsets.ISO_8859_1));
            }
        }
        return bytes.toString();
    }
}
