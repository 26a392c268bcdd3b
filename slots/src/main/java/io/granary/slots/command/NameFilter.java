package io.granary.slots.command;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;

/** The names of keys or channels that match at least one of a user's patterns. It is immutable, so any thread may use it. */
public final class NameFilter {

    /** Matches every name, even the empty one. */
    public static final NameFilter ALL = new NameFilter(List.of("*"));

    private final List<String> patterns;
    private final List<Glob> globs;

    private NameFilter(List<String> patterns) {
        this.patterns = patterns;
        globs = patterns.stream().map(pattern -> Glob.of(pattern, false)).toList();
    }

    /** Creates a filter from glob-style patterns, whose characters are their bytes. */
    public static NameFilter of(Collection<String> patterns) {
        return patterns.contains("*") ? ALL : new NameFilter(List.copyOf(patterns));
    }

    /** The patterns, from which another node can create the same filter. */
    public List<String> patterns() {
        return patterns;
    }

    /** Whether every name matches, so that the caller need not look at the names. */
    public boolean isAll() {
        return this == ALL;
    }

    /** The characters of the name are its bytes. */
    public boolean matches(String name) {
        return isAll() || matches(name.getBytes(StandardCharsets.ISO_8859_1));
    }

    public boolean matches(byte[] name) {
        return matches(name, name.length);
    }

    /** Whether the first {@code length} bytes match. */
    public boolean matches(byte[] name, int length) {
        if (isAll()) {
            return true;
        }
        for (int i = 0; i < globs.size(); i++) {
            if (globs.get(i).matches(name, length)) {
                return true;
            }
        }
        return false;
    }

    /** Whether every name with a prefix matches. The characters of the prefix are its bytes. */
    public boolean matchesAllWith(String prefix) {
        byte[] bytes = prefix.getBytes(StandardCharsets.ISO_8859_1);
        return isAll() || IntStream.range(0, globs.size()).anyMatch(
                i -> patterns.get(i).endsWith("*") && !patterns.get(i).endsWith("\\*") && globs.get(i).matches(bytes, bytes.length));
    }

    /** As the other methods, for a name outside of the heap. */
    public boolean matches(MemorySegment bytes, long offset, long length) {
        if (isAll()) {
            return true;
        }
        for (int i = 0; i < globs.size(); i++) {
            if (globs.get(i).matches(bytes, offset, length)) {
                return true;
            }
        }
        return false;
    }
}
