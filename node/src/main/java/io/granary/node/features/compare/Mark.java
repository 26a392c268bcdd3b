package io.granary.node.features.compare;

import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.ReservedKeys;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The point in the history of a slot at which a primary has digested some keys of a batch. In the log, it is a GETDEL of a key that does
 * not exist. Each server, file and standby takes this request as a write of the slot. It changes nothing and needs no memory, and its
 * event {@code keymiss} tells the node that it has run. A DEL would not do, because it has no event for a missing key.
 *
 * @param token names the batch
 * @param from the index of the first key in the batch
 * @param to the index after the last key
 */
record Mark(long token, int from, int to) {

    static final String COMMAND = "GETDEL";

    private static final int BYTES_MAX = 80;
    private static final Pattern NAME = Pattern.compile(ReservedKeys.MARK + "(\\p{XDigit}{1,16}):(\\d{1,9}):(\\d{1,9})\\{\\w+}");

    /** Made for the first comparison. */
    private static final class Tags {
        private static final SlotTags ALL = new SlotTags();
    }

    /** The first call takes milliseconds, so the caller holds no lock. */
    static SlotTags tags() {
        return Tags.ALL;
    }

    /** @param tag that of the slot */
    String key(String tag) {
        return ReservedKeys.MARK + Long.toHexString(token) + ':' + from + ':' + to + '{' + tag + '}';
    }

    /** The mark that an event of a key stands for; null for other events. */
    static @Nullable Mark of(MemorySegment key, long offset, int length, @Nullable String event) {
        if (length > BYTES_MAX || !ReservedKeys.isMark(key, offset, length) || !"keymiss".equals(event)) {
            return null;
        }
        Matcher name = NAME.matcher(new String(key.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.ISO_8859_1));
        return name.matches()
                ? new Mark(Long.parseUnsignedLong(name.group(1), 16), Integer.parseInt(name.group(2)), Integer.parseInt(name.group(3)))
                : null;
    }
}
