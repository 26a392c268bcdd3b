package io.granary.node.acl;

import static io.granary.resp.Segments.getByte;

import io.granary.resp.Request;
import io.granary.slots.command.Glob;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A pattern for the names of keys or channels. Each command of a restricted user needs it, so the usual forms, a name and
 * {@code prefix*}, are compared without copying the name.
 */
final class NamePattern {
    private static final String SPECIAL = "*?[\\";

    private final String text;
    private final Glob glob;
    /** The fixed beginning of the pattern. */
    private final byte[] prefix;
    /** The first eight bytes of the prefix. The next field masks the bytes that the prefix really has. */
    private final long head;
    private final long headMask;
    private final Rest rest;

    /** What may follow the prefix. */
    private enum Rest { NOTHING, ANYTHING, A_PATTERN }

    NamePattern(String text) {
        this.text = text;
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        int plain = 0;
        while (plain < bytes.length && SPECIAL.indexOf(text.charAt(plain)) < 0) {
            plain++;
        }
        prefix = Arrays.copyOf(bytes, plain);
        headMask = mask(plain);
        head = Layouts.word(MemorySegment.ofArray(prefix), 0);
        rest = plain == bytes.length ? Rest.NOTHING : text.substring(plain).equals("*") ? Rest.ANYTHING : Rest.A_PATTERN;
        glob = new Glob(bytes, false);
    }

    String text() {
        return text;
    }

    private static long mask(int bytes) {
        return bytes >= Long.BYTES ? -1L : (1L << (Byte.SIZE * bytes)) - 1;
    }

    /** The first eight bytes of an argument, padded with zeros. They are read once, and rule out most patterns quickly. */
    static long head(Request request, int argument) {
        return Layouts.word(request.bytes(), request.offset(argument)) & mask(request.length(argument));
    }

    /**
     * Whether an argument of a request matches. An empty one is matched by the empty pattern alone.
     *
     * @param argumentHead the {@link #head} of the argument
     */
    boolean matches(Request request, int argument, long argumentHead) {
        return (argumentHead & headMask) == head && matchesBehindHead(request, argument);
    }

    private boolean matchesBehindHead(Request request, int argument) {
        int length = request.length(argument);
        boolean fits = rest == Rest.NOTHING ? length == prefix.length : length > 0 && length >= prefix.length;
        if (!fits || !hasPrefix(request.bytes(), request.offset(argument))) {
            return false;
        }
        return rest != Rest.A_PATTERN || (length <= Request.COPY_BYTES_MAX && matches(request.toBytes(argument)));
    }

    /** Whether the argument begins with the whole prefix. Its first eight bytes already match. */
    private boolean hasPrefix(MemorySegment bytes, long offset) {
        for (int i = Long.BYTES; i < prefix.length; i++) {
            if (getByte(bytes, offset + i) != prefix[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether every name with a prefix matches. The characters of the prefix are its bytes. */
    boolean matchesAllWith(String beginning) {
        return rest == Rest.ANYTHING && beginning.startsWith(new String(prefix, StandardCharsets.ISO_8859_1));
    }

    boolean matches(byte[] name) {
        return glob.matches(name, name.length);
    }
}
