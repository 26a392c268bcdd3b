package io.granary.persistence.rdb;

import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The auxiliary field for the limit of a collection ({@code LIMIT}). It comes behind the key with its value. Servers that do not know
 * the field ignore it, so they only lose the limit.
 *
 * <pre>
 * granary-limit    database, a space, the limit, a space, the key; a limit in bytes is negative
 * </pre>
 *
 * @param database its number in the RDB
 * @param keyOffset where the key begins in the value of the field
 */
public record LimitField(int database, CollectionLimit limit, long keyOffset) {

    public static final String NAME = "granary-limit";

    /** More characters than come before the key. */
    private static final int HEAD_CHARS_MAX = 40;

    private static final Pattern HEAD = Pattern.compile("([0-9]{1,9}) (-?[1-9][0-9]{0,18}) ");

    /** Writes the value of a field. A key may be long, so it is not copied to the heap. */
    static void write(int database, CollectionLimit limit, MemorySegment key, long offset, long length, NativeBytes into) {
        byte[] head = (database + " " + limit.number() + " ").getBytes(StandardCharsets.US_ASCII);
        try (Arena arena = Arena.ofConfined()) {
            into.append(arena.allocateFrom(ValueLayout.JAVA_BYTE, head), 0, head.length);
        }
        into.append(key, offset, length);
    }

    /** Reads the value of a field. Returns null if it has another form. */
    public static @Nullable LimitField of(NativeBytes value) {
        Matcher head = HEAD.matcher(value.text(HEAD_CHARS_MAX));
        if (!head.lookingAt()) {
            return null;
        }
        try {
            return new LimitField(
                    Integer.parseInt(head.group(1)), CollectionLimit.ofNumber(Long.parseLong(head.group(2))), head.end());
        } catch (NumberFormatException _) {
            return null;
        }
    }
}
