package io.granary.tools.following;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A pair as one of its sites sees it: a part of the reply to CLUSTER FOLLOW STATUS.
 *
 * @param state {@code active}, {@code unconfirmed}, {@code standby} or {@code closed}
 * @param other the address of the other site
 * @param otherState the same for the other site; {@code none} if it has left the pair, and empty if it does not answer
 * @param completeUpToMs a standby has each write that was acknowledged before this time; 0 if there is no such time
 * @param problem why the other site does not answer; empty if it does
 * @param document all fields
 */
public record PairState(
        String id, long epoch, String state, String other, String otherState, long completeUpToMs, String problem, JsonNode document) {

    private static final Duration WITHOUT_DATE = Duration.ofHours(1);

    static PairState of(JsonNode pair) {
        return new PairState(pair.path("id").asText(), pair.path("epoch").asLong(), pair.path("state").asText(),
                pair.path("other").asText(), pair.path("otherState").asText(""), pair.path("completeUpTo").asLong(),
                pair.path("problem").asText(""), pair);
    }

    public boolean isActive() {
        return state.equals("active");
    }

    public boolean isUnconfirmed() {
        return state.equals("unconfirmed");
    }

    public boolean isStandby() {
        return state.equals("standby");
    }

    public boolean isClosed() {
        return state.equals("closed");
    }

    /** Whether the other site is a standby that keeps keys which this site has lost. */
    public boolean isOtherHeld() {
        return document.path("otherHeld").asBoolean();
    }

    /** The settings that applications have at the active site, and would miss at the other one. */
    public List<String> standbyLacks() {
        return document.path("standbyLacks").valueStream().map(JsonNode::asText).toList();
    }

    /** A sentence about {@link #standbyLacks}; empty if nothing lacks. */
    public Optional<String> difference() {
        List<String> lacks = standbyLacks();
        return lacks.isEmpty() ? Optional.empty() : Optional.of((isActive() || isUnconfirmed() ? other : "This site") + " lacks "
                + String.join(", ", lacks) + ", which applications have at the active site.");
    }

    /** {@code 14:03:07 UTC}, with the date if that was long ago. The sites are in different time zones. */
    public static String time(long unixMs) {
        Instant time = Instant.ofEpochMilli(unixMs);
        boolean recent = Duration.between(time, Instant.now()).abs().compareTo(WITHOUT_DATE) < 0;
        return DateTimeFormatter.ofPattern(recent ? "HH:mm:ss 'UTC'" : "yyyy-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
                .format(time.atOffset(ZoneOffset.UTC));
    }
}
