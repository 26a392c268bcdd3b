package io.granary.slots.command;

import io.granary.resp.Request;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A glob-style pattern: {@code *}, {@code ?}, {@code [a-z]}, {@code [^a]} and {@code \} before a character that is meant
 * literally.
 *
 * <p>It accepts the same patterns as Redis's stringmatchlen (util.c), including the unusual cases. A class without a closing
 * bracket ends with the pattern. {@code [^} matches any byte. Only the empty pattern matches an empty text. Ranges compare signed
 * bytes.
 *
 * <p>There is no recursion. Every element except a star matches exactly one byte. If the pattern behind the latest star does not
 * match, a longer match for an earlier star cannot help. So it is enough to go back to the latest star, and the number of steps
 * is at most the product of the two lengths. A limit on the steps makes sure that even this product cannot block a node. A text
 * that reaches the limit does not match.
 */
public final class Glob {

    /** The matcher gives up after this many steps, which no useful pattern needs. */
    private static final int STEPS_MAX = 1 << 22;

    /** A pattern with more groups of stars matches nothing. Redis stops at the same depth of its recursion. */
    private static final int STARS_MAX = 1000;

    /** So many literals are enough to tell a pattern from others. */
    private static final int LITERALS_MAX = 16;

    private final byte[] pattern;
    private final boolean ignoreCase;

    /** @param pattern must not change afterwards */
    public Glob(byte[] pattern, boolean ignoreCase) {
        this.pattern = pattern;
        this.ignoreCase = ignoreCase;
    }

    /** Creates a pattern for names in ASCII. */
    public static Glob of(String pattern, boolean ignoreCase) {
        return new Glob(pattern.getBytes(StandardCharsets.ISO_8859_1), ignoreCase);
    }

    /** Whether the pattern is a single star. By convention it also matches the empty text. */
    public boolean matchesEverything() {
        return pattern.length == 1 && pattern[0] == '*';
    }

    /** Runs of bytes that each matching text contains, if the case is not ignored. For {@link LiteralIndex}. */
    public List<byte[]> literals() {
        List<byte[]> literals = new ArrayList<>();
        ByteArrayOutputStream run = new ByteArrayOutputStream();
        int p = 0;
        while (p < pattern.length && literals.size() < LITERALS_MAX) {
            byte first = pattern[p];
            p = behindElement(p);
            boolean wildcard = first == '*' || first == '?' || first == '[';
            if (!wildcard) {
                run.write(pattern[p - 1]);
            }
            if ((wildcard || p == pattern.length) && run.size() > 0) {
                literals.add(run.toByteArray());
                run.reset();
            }
        }
        return literals;
    }

    /** Where the element after that at {@code from} begins. It reads a class as {@link #stepClass} does. */
    private int behindElement(int from) {
        int p = from + 1;
        if (pattern[from] == '[') {
            p += p < pattern.length && pattern[p] == '^' ? 1 : 0;
            while (p < pattern.length && pattern[p] != ']') {
                int left = pattern.length - p;
                p += pattern[p] == '\\' && left >= 2 ? 2 : left >= 3 && pattern[p + 1] == '-' ? 3 : 1;
            }
        }
        return pattern[from] == '[' || pattern[from] == '\\' ? Math.min(p + 1, pattern.length) : p;
    }

    public boolean matches(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        return matches(bytes, bytes.length);
    }

    /** As the other methods, for a text outside of the heap. Of a long text, only the beginning is compared. */
    public boolean matches(MemorySegment text, long offset, long length) {
        int compared = (int) Math.min(length, Request.COPY_BYTES_MAX);
        return matches(text.asSlice(offset, compared).toArray(ValueLayout.JAVA_BYTE), compared);
    }

    /** Whether the first {@code length} bytes of {@code text} match. */
    public boolean matches(byte[] text, int length) {
        if (length == 0) {
            return pattern.length == 0;
        }
        int p = 0;
        int s = 0;
        int starPattern = -1;
        int starText = 0;
        int stars = 0;
        for (int steps = 0; steps < STEPS_MAX; steps++) {
            if (s == length) {
                return isOnlyStars(p);
            }
            if (p < pattern.length && pattern[p] == '*') {
                while (p < pattern.length && pattern[p] == '*') {
                    p++;
                }
                if (p == pattern.length) {
                    return true;
                }
                if (++stars > STARS_MAX) {
                    return false;
                }
                starPattern = p;
                starText = s;
                continue;
            }
            int next = p < pattern.length ? step(p, text[s]) : -1;
            if (next >= 0) {
                p = next;
                s++;
            } else if (starPattern >= 0) {
                p = starPattern;
                s = ++starText;
            } else {
                return false;
            }
        }
        return false;
    }

    private boolean isOnlyStars(int from) {
        int p = from;
        while (p < pattern.length && pattern[p] == '*') {
            p++;
        }
        return p == pattern.length;
    }

    /**
     * Matches the element at {@code p}, which is not a star, with one byte. Returns where the next element begins, or -1 if the
     * byte does not match.
     */
    private int step(int p, byte b) {
        switch (pattern[p]) {
            case '?':
                return p + 1;
            case '[':
                return stepClass(p + 1, b);
            case '\\':
                int literal = p + 1 < pattern.length ? p + 1 : p;
                return same(pattern[literal], b) ? literal + 1 : -1;
            default:
                return same(pattern[p], b) ? p + 1 : -1;
        }
    }

    /** As {@link #step} for a class whose opening bracket lies before {@code from}. */
    private int stepClass(int from, byte b) {
        int p = from;
        boolean negated = p < pattern.length && pattern[p] == '^';
        if (negated) {
            p++;
        }
        boolean found = false;
        while (p < pattern.length && pattern[p] != ']') {
            int left = pattern.length - p;
            if (pattern[p] == '\\' && left >= 2) {
                found |= pattern[p + 1] == b;
                p += 2;
            } else if (left >= 3 && pattern[p + 1] == '-') {
                found |= isBetween(pattern[p], pattern[p + 2], b);
                p += 3;
            } else {
                found |= same(pattern[p], b);
                p++;
            }
        }
        return found != negated ? Math.min(p + 1, pattern.length) : -1;
    }

    private boolean isBetween(byte one, byte other, byte b) {
        int start = fold((byte) Math.min(one, other));
        int end = fold((byte) Math.max(one, other));
        int c = fold(b);
        return c >= start && c <= end;
    }

    private boolean same(byte one, byte other) {
        return fold(one) == fold(other);
    }

    private int fold(byte b) {
        return ignoreCase && b >= 'A' && b <= 'Z' ? b + ('a' - 'A') : b;
    }
}
