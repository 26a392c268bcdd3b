package io.granary.modules.search.index;

import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.PathParser;
import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where a value lies in a key.
 *
 * @param name the field of a hash, as native memory
 * @param path the path in a JSON document; null for a hash
 */
public record Source(MemorySegment name, int length, @Nullable JsonPath path) {

    private static final Pattern WITHOUT_DOT = Pattern.compile("^\\$(\\w+)(?=[.\\[]|$)");

    /** The source of an index on hashes or on JSON documents. Throws the error of an invalid path. */
    public static Source of(String text, boolean json) {
        // Redis reads $name as $.name here. To the commands for JSON, the dollar sign belongs to the name
        String full = json ? WITHOUT_DOT.matcher(text).replaceFirst("\\$['$1','$0']") : text;
        byte[] bytes = full.getBytes(StandardCharsets.ISO_8859_1);
        return new Source(Layouts.nativeCopy(bytes), bytes.length, json ? PathParser.parse(bytes, false) : null);
    }

    /** Whether a key has at most one value there. */
    public boolean isDefinite() {
        return path == null || path.isDefinite();
    }
}
