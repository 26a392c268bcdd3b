package io.granary.node.shards;

import io.granary.node.config.Latin1;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Collectors;

/**
 * The slots and keys that a request between nodes concerns. Its text is {@code [+]slots[~pattern,pattern,..]}, with each pattern in
 * hexadecimal digits and followed by a comma.
 *
 * @param imported whether the node does not own the slots, but gets their keys one by one from their owner ({@code CLUSTER SETSLOT})
 * @param readable the keys that the client may read
 */
public record SlotQuestion(SlotSet slots, boolean imported, NameFilter readable) {

    /** Version 0.7.0 also replies this to a text with patterns. */
    static final CommandException INVALID = new CommandException("ERR Invalid slot");
    private static final String IMPORTED = "+";
    private static final char PATTERNS = '~';

    /** Reads the text of {@link #toString}. */
    public static SlotQuestion of(String text) {
        boolean imported = text.startsWith(IMPORTED);
        int patterns = text.indexOf(PATTERNS);
        SlotSet slots = slots(text.substring(imported ? 1 : 0, patterns < 0 ? text.length() : patterns));
        return new SlotQuestion(slots, imported, patterns < 0 ? NameFilter.ALL : filter(text.substring(patterns + 1)));
    }

    /** Reads the text of {@link SlotSet#toString}. */
    static SlotSet slots(String text) {
        try {
            return text.isEmpty() ? SlotSet.EMPTY : SlotSet.parse(text);
        } catch (IllegalArgumentException _) {
            throw INVALID;
        }
    }

    private static NameFilter filter(String text) {
        String[] patterns = text.split(",", -1);
        if (!patterns[patterns.length - 1].isEmpty()) {
            throw INVALID;
        }
        try {
            return NameFilter.of(Arrays.stream(patterns, 0, patterns.length - 1)
                    .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1)).toList());
        } catch (IllegalArgumentException _) {
            throw INVALID;
        }
    }

    @Override
    public String toString() {
        String patterns = readable.isAll() ? "" : PATTERNS + readable.patterns().stream()
                .map(pattern -> HexFormat.of().formatHex(Latin1.bytes(pattern)) + ',').collect(Collectors.joining());
        return (imported ? IMPORTED : "") + slots + patterns;
    }
}
