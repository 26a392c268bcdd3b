package io.granary.tools.surplus;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.granary.slots.SlotSet;
import java.util.Map;

/**
 * A file with the replication log of one primary, from its {@link Cut} to its end.
 *
 * @param primary the address of the primary
 * @param id its replication ID at the end
 * @param database the database that is selected at the beginning, by its number in RDBs
 * @param slots the slots of which the file has all changes since the cut
 */
record SavedLog(String file, long bytes, String primary, String id, int database, SlotSet slots) {

    static SavedLog of(JsonNode facts) {
        return new SavedLog(facts.path("file").asText(), facts.path("bytes").asLong(), facts.path("primary").asText(),
                facts.path("id").asText(), facts.path("database").asInt(), SlotSet.parse(facts.path("slots").asText()));
    }

    Map<String, Object> facts() {
        return ImmutableMap.of("file", file, "bytes", bytes, "primary", primary, "id", id, "database", database, "slots", slots.toString());
    }
}
