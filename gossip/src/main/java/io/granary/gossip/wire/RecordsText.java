package io.granary.gossip.wire;

import static io.granary.gossip.wire.VotersText.ids;
import static io.granary.gossip.wire.VotersText.number;
import static io.granary.gossip.wire.VotersText.parts;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.Intact;
import io.granary.gossip.LogPosition;
import io.granary.gossip.NodeId;
import io.granary.gossip.StoredRecords;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * In-sync records as one word, for the bus and the nodes file. Each method that reads throws an {@link IllegalArgumentException} for other
 * text.
 *
 * <pre>
 * record   shard/term/version/members/set/term of the floor/offset of the floor     members and set are id+id+...
 * stored   fence,MARK,format,record,record,...                                      the format is 2, or in older files 0 or 1
 * </pre>
 */
public final class RecordsText {

    /** Release 0.7 accepts any number here, and takes a new config epoch unless it is 0. */
    private static final int STRICT_MARK = 2;

    private RecordsText() {}

    static String of(InSyncRecord record) {
        return record.shard() + "/" + record.term() + "/" + record.version() + "/" + of(record.members()) + "/" + of(record.set())
                + "/" + record.floor().term() + "/" + record.floor().offset();
    }

    public static String of(StoredRecords stored) {
        return stored.fence() + "," + stored.mark() + "," + (stored.strictMark() ? STRICT_MARK : 0) + ","
                + stored.records().stream().map(RecordsText::of).collect(Collectors.joining(","));
    }

    private static String of(Set<NodeId> nodes) {
        return VotersText.of(nodes.stream().sorted().toList());
    }

    static InSyncRecord record(String text) {
        String[] parts = parts(text, "/", 7);
        return new InSyncRecord(new NodeId(parts[0]).hex(), number(parts[1]), number(parts[2]), nodes(parts[3]), nodes(parts[4]),
                new LogPosition(Long.parseLong(parts[5]), number(parts[6])));
    }

    public static StoredRecords stored(String text) {
        String[] parts = parts(text, ",", 4);
        return new StoredRecords(number(parts[0]), Intact.Mark.valueOf(parts[1]), number(parts[2]) >= STRICT_MARK,
                parts[3].isEmpty() ? List.of() : Stream.of(parts[3].split(",", -1)).map(RecordsText::record).toList());
    }

    private static Set<NodeId> nodes(String text) {
        return Set.copyOf(ids(text, BusLayout.GOSSIP_LIMIT));
    }
}
