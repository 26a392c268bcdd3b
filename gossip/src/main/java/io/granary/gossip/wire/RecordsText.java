package io.granary.gossip.wire;

import static io.granary.gossip.wire.VotersText.ids;
import static io.granary.gossip.wire.VotersText.number;
import static io.granary.gossip.wire.VotersText.parts;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.StoredRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * In-sync records as words, for the bus and the nodes file. Each method that reads throws an {@link IllegalArgumentException} for other
 * text. The exclusions are a separate word, which release 0.7 skips.
 *
 * <pre>
 * record              shard/term/version/members/set/term of the floor/offset of the floor     members and set are id+id+...
 * exclusions          id:term:offset+id:term:offset+...                                        empty for none
 * stored              fence,MARK,flags,record,record,...                                       flags is a number
 * stored exclusions   exclusions,exclusions,...                                                in the order of the records
 * </pre>
 */
public final class RecordsText {

    // Earlier releases wrote the flags 0 and 1. Release 0.7 accepts any number, and takes a new config epoch unless it is 0.
    private static final int STRICT_MARK = 2;
    private static final int AUTHOR = 4;

    private RecordsText() {}

    static String of(InSyncRecord record) {
        return record.shard() + "/" + record.term() + "/" + record.version() + "/" + of(record.members()) + "/" + of(record.set())
                + "/" + record.floor().term() + "/" + record.floor().offset();
    }

    public static String of(StoredRecords stored) {
        int flags = (stored.strictMark() ? STRICT_MARK : 0) | (stored.author() ? AUTHOR : 0);
        return stored.fence() + "," + stored.mark() + "," + flags + ","
                + stored.records().stream().map(RecordsText::of).collect(Collectors.joining(","));
    }

    static String exclusionsOf(InSyncRecord record) {
        return record.exclusions().isEmpty() ? "" : new TreeMap<>(record.exclusions()).entrySet().stream()
                .map(exclusion -> exclusion.getKey() + ":" + exclusion.getValue().term() + ":" + exclusion.getValue().offset())
                .collect(Collectors.joining("+"));
    }

    public static String exclusionsOf(StoredRecords stored) {
        return stored.records().stream().map(RecordsText::exclusionsOf).collect(Collectors.joining(","));
    }

    private static String of(Set<NodeId> nodes) {
        return VotersText.of(new TreeSet<>(nodes));
    }

    static InSyncRecord record(String text) {
        String[] parts = parts(text, "/", 7);
        return new InSyncRecord(new NodeId(parts[0]).hex(), number(parts[1]), number(parts[2]), nodes(parts[3]), nodes(parts[4]),
                position(parts[5], parts[6]));
    }

    static InSyncRecord withExclusions(InSyncRecord record, String text) {
        if (text.isEmpty()) {
            return record;
        }
        Map<NodeId, LogPosition> exclusions = new HashMap<>();
        // further entries stay in the last part, and make it invalid
        for (String exclusion : text.split("\\+", BusLayout.GOSSIP_LIMIT)) {
            String[] parts = parts(exclusion, ":", 3);
            exclusions.put(new NodeId(parts[0]), position(parts[1], parts[2]));
        }
        return record.withExclusions(exclusions);
    }

    public static StoredRecords withExclusions(StoredRecords stored, String text) {
        String[] parts = parts(text, ",", stored.records().size());
        return new StoredRecords(stored.fence(), stored.mark(), stored.strictMark(), stored.author(),
                IntStream.range(0, parts.length).mapToObj(i -> withExclusions(stored.records().get(i), parts[i])).toList());
    }

    public static StoredRecords stored(String text) {
        String[] parts = parts(text, ",", 4);
        long flags = number(parts[2]);
        return new StoredRecords(number(parts[0]), Intact.Mark.valueOf(parts[1]), (flags & STRICT_MARK) != 0, (flags & AUTHOR) != 0,
                parts[3].isEmpty() ? List.of() : Stream.of(parts[3].split(",", -1)).map(RecordsText::record).toList());
    }

    private static LogPosition position(String term, String offset) {
        return new LogPosition(Long.parseLong(term), number(offset));
    }

    private static Set<NodeId> nodes(String text) {
        return Set.copyOf(ids(text, BusLayout.GOSSIP_LIMIT));
    }
}
