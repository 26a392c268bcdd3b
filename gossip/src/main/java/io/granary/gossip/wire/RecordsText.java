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
 * stored   fence,MARK,flags,record,record,...                                       flags is a number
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
        long flags = number(parts[2]);
        return new StoredRecords(number(parts[0]), Intact.Mark.valueOf(parts[1]), (flags & STRICT_MARK) != 0, (flags & AUTHOR) != 0,
                parts[3].isEmpty() ? List.of() : Stream.of(parts[3].split(",", -1)).map(RecordsText::record).toList());
    }

    private static Set<NodeId> nodes(String text) {
        return Set.copyOf(ids(text, BusLayout.GOSSIP_LIMIT));
    }
}
