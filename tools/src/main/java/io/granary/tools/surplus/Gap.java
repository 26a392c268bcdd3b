package io.granary.tools.surplus;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.granary.slots.SlotSet;
import java.util.Map;

/**
 * Slots in which an acknowledged write may be neither at the active site nor in the surplus.
 *
 * @param lost whether the closed site itself may have lost such a write. Otherwise its backup has the write, but the keys are not known
 * @param reason a clause for people
 */
public record Gap(SlotSet slots, boolean lost, String reason) {

    static Gap unlisted(SlotSet slots, String reason) {
        return new Gap(slots, false, reason);
    }

    static Gap lost(SlotSet slots, String reason) {
        return new Gap(slots, true, reason);
    }

    static Gap of(JsonNode facts) {
        return new Gap(SlotSet.parse(facts.path("slots").asText()), facts.path("lost").asBoolean(), facts.path("reason").asText());
    }

    /** The same for programs. */
    public Map<String, Object> facts() {
        return ImmutableMap.of("slots", slots.toString(), "lost", lost, "reason", reason);
    }
}
