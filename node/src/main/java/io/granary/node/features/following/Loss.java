package io.granary.node.features.following;

import io.granary.slots.SlotSet;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a site had received from the other one when it took over without its cooperation.
 *
 * @param completeUpToMs the recovery point: the site has each write that was acknowledged before this time; 0 if there is no such time
 */
public record Loss(long completeUpToMs, List<Position> positions) {

    /**
     * How far the log of one primary of the old site had been received. Its later changes of these slots have diverged.
     *
     * @param id the replication ID of the log
     * @param database the database that is selected at the offset, by its number in files
     * @param slots the slots that are complete up to the offset; not empty
     */
    public record Position(String id, long offset, int database, SlotSet slots) {

        private String text() {
            return id + "/" + offset + "/" + database + "/" + slots.toString().replace(' ', ',');
        }

        private static Position parse(String text) {
            String[] parts = text.split("/", -1);
            if (parts.length != 4) {
                throw new IllegalArgumentException(text);
            }
            return new Position(parts[0], Long.parseLong(parts[1]), Integer.parseInt(parts[2]), SlotSet.parse(parts[3].replace(',', ' ')));
        }
    }

    public Loss {
        positions = List.copyOf(positions);
    }

    /** One word: {@code time;id/offset/database/0-99,200;...} */
    public String text() {
        return completeUpToMs + positions.stream().map(position -> ";" + position.text()).collect(Collectors.joining());
    }

    /** Reads what {@link #text} has written. Returns null for another text. */
    public static @Nullable Loss parse(String text) {
        String[] parts = text.split(";", -1);
        try {
            return new Loss(Long.parseLong(parts[0]), Arrays.stream(parts).skip(1).map(Position::parse).toList());
        } catch (IllegalArgumentException _) {
            return null;
        }
    }
}
