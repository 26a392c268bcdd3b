package io.granary.node.features.following.link;

import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** Writes requests into native memory, argument by argument. */
final class Requests {

    private static final byte[] LINE_END = {'\r', '\n'};

    private Requests() {}

    /** The beginning of a request with so many words, the name included. */
    static byte[] begin(String name, int words) {
        return ("*" + words + "\r\n$" + name.length() + "\r\n" + name + "\r\n").getBytes(StandardCharsets.US_ASCII);
    }

    static void begin(NativeBytes out, String name, int words) {
        append(out, begin(name, words));
    }

    static void argument(NativeBytes out, MemorySegment bytes, long from, long length) {
        append(out, ("$" + length + "\r\n").getBytes(StandardCharsets.US_ASCII));
        out.append(bytes, from, length);
        append(out, LINE_END);
    }

    static void argument(NativeBytes out, byte[] bytes) {
        argument(out, MemorySegment.ofArray(bytes), 0, bytes.length);
    }

    static void argument(NativeBytes out, String word) {
        argument(out, word.getBytes(StandardCharsets.ISO_8859_1));
    }

    static void argument(NativeBytes out, long number) {
        argument(out, Long.toString(number));
    }

    /**
     * A RESTORE that replaces the value of a key.
     *
     * @param payload as DUMP gives it
     * @param expiryMs since 1970; negative without an expiry
     * @param more the number of words that the caller adds
     */
    static void restore(NativeBytes out, MemorySegment key, MemorySegment payload, long expiryMs, int more) {
        boolean expires = expiryMs >= 0;
        begin(out, "RESTORE", (expires ? 6 : 5) + more);
        argument(out, key, 0, key.byteSize());
        // a time of 0 would stand for no expiry
        argument(out, expires ? Math.max(1, expiryMs) : 0);
        argument(out, payload, 0, payload.byteSize());
        argument(out, "REPLACE");
        if (expires) {
            argument(out, "ABSTTL");
        }
    }

    private static void append(NativeBytes out, byte[] bytes) {
        out.append(MemorySegment.ofArray(bytes), 0, bytes.length);
    }
}
