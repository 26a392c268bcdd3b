package io.granary.node.features.following.link;

import io.granary.node.features.following.link.Lookahead.Key;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The keys that SORT reads beside its own one: {@code SORT users BY age_* GET name_*->first STORE sorted}. Their names contain the sorted
 * elements.
 */
final class SortPatterns {

    private static final String FIELD = "->";

    private SortPatterns() {}

    /** Whether a request has such patterns. */
    static boolean areIn(Request request, Command<?> command) {
        if (command.name().equals("SORT")) {
            for (int i = 2; i + 1 < request.count(); i++) {
                if (isPattern(request, i)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isPattern(Request request, int option) {
        return (request.is(option, "BY") || request.is(option, "GET")) && request.toText(option + 1).indexOf('*') >= 0;
    }

    /** The keys that the patterns name for these elements. */
    static Set<Key> keys(Request request, int database, List<byte[]> elements) {
        Set<Key> keys = new LinkedHashSet<>();
        for (int i = 2; i + 1 < request.count(); i++) {
            if (isPattern(request, i)) {
                byte[] pattern = request.toBytes(i + 1);
                int star = request.toText(i + 1).indexOf('*');
                int arrow = request.toText(i + 1).indexOf(FIELD, star + 1);
                int end = arrow >= 0 && arrow + FIELD.length() < pattern.length ? arrow : pattern.length;
                for (byte[] element : elements) {
                    ByteArrayOutputStream name = new ByteArrayOutputStream();
                    name.write(pattern, 0, star);
                    name.writeBytes(element);
                    name.write(pattern, star + 1, end - star - 1);
                    keys.add(new Key(database, ByteBuffer.wrap(name.toByteArray())));
                }
                i++;
            }
        }
        return keys;
    }
}
