package io.granary.tools.surplus;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.slots.SlotSet;
import io.granary.tools.following.PairState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * What a site knows about the take-over that has closed it.
 *
 * @param pair the ID of the pair
 * @param epoch the site epoch that the take-over has begun
 * @param other the address of the site that has taken over
 * @param otherIsActive whether that site answers now, and accepts writes
 */
public record TakeOver(String pair, long epoch, String other, boolean otherIsActive, List<Cut> cuts) {

    /** @throws IOException if the other site has not taken over */
    public static TakeOver of(PairState pair) throws IOException {
        String other = pair.other();
        switch (pair.state()) {
            case "closed", "standby" -> { }
            case "active" -> throw new IOException("this site is active. If " + other + " has taken over, this site has not heard of it; "
                    + "granary check tells more");
            default -> throw new IOException("this site has not heard from " + other + " since its start; granary check tells more");
        }
        List<Cut> cuts = new ArrayList<>();
        for (JsonNode position : pair.document().path("loss").path("positions")) {
            cuts.add(new Cut(position.path("id").asText(), position.path("offset").asLong(), position.path("database").asInt(),
                    SlotSet.parse(position.path("slots").asText())));
        }
        return new TakeOver(pair.id(), pair.epoch(), other, pair.otherState().equals("active"), cuts);
    }
}
