package io.granary.node.features.following.pair;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The offsets at which both sites of a switchover have the same keys. The old site follows the new one from there, without a copy.
 *
 * @param copyNumber the number of the old site's first copy
 * @param closedMs a time of the old site before the new one was opened
 * @param closed where the logs of the old site's primaries ended when it was closed
 * @param opened where those of the new site's primaries ended before it was opened
 */
record SwitchPoint(long copyNumber, long closedMs, List<Position> closed, List<Position> opened) {

    /** A point in the log of a primary, which has the replication ID {@code id}. */
    record Position(String id, long offset, UpstreamShard shard) {

        /** Such as {@code ID;1024;NODE;0-5460;10.0.0.1:7001 10.0.0.2:7001}. */
        String text() {
            return String.join(";", id, Long.toString(offset), shard.id(), shard.slots().toString(), Server.text(shard.servers()));
        }

        /** @throws IllegalArgumentException unless {@link #text} has written the text */
        static Position parse(String text) {
            String[] parts = split(text, ";", 5);
            return new Position(parts[0], Long.parseLong(parts[1]),
                    new UpstreamShard(parts[2], SlotSet.parse(parts[3]), Server.parse(parts[4])));
        }
    }

    String text() {
        return copyNumber + "|" + closedMs + "|" + text(closed) + "|" + text(opened);
    }

    private static String text(List<Position> positions) {
        return positions.stream().map(Position::text).collect(Collectors.joining("\n"));
    }

    /** @throws IllegalArgumentException unless {@link #text} has written the text */
    static SwitchPoint parse(String text) {
        String[] parts = split(text, "\\|", 4);
        return new SwitchPoint(Long.parseLong(parts[0]), Long.parseLong(parts[1]), parts[2].lines().map(Position::parse).toList(),
                parts[3].lines().map(Position::parse).toList());
    }

    private static String[] split(String text, String separator, int count) {
        String[] parts = text.split(separator, -1);
        if (parts.length != count) {
            throw new IllegalArgumentException(text);
        }
        return parts;
    }
}
