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
 * The slots and keys that a request between nodes concerns. Its text is {@code [+][!]slots[~pattern,pattern,..][;scope]}, with each
 * pattern in hexadecimal digits and followed by a comma. A node of version 0.7.0 is asked only for the slots.
 *
 * @param imported whether the node does not own the slots, but gets their keys one by one from their owner ({@code CLUSTER SETSLOT})
 * @param readable the keys that the client may read
 * @param noTouch whether the client has sent {@code CLIENT NO-TOUCH ON}
 * @param scope lets the node send less, in a format that the command defines; empty for the whole result
 */
public record SlotQuestion(SlotSet slots, boolean imported, NameFilter readable, boolean noTouch, String scope) {

    /** Version 0.7.0 also replies this to a text with more than slots. */
    static final CommandException INVALID = new CommandException("ERR Invalid slot");
    private static final String IMPORTED = "+";
    private static final String NO_TOUCH = "!";
    private static final char PATTERNS = '~';
    private static final char SCOPE = ';';

    public SlotQuestion(SlotSet slots, boolean imported, NameFilter readable) {
        this(slots, imported, readable, false, "");
    }

    /** Reads the text of {@link #toString}. */
    public static SlotQuestion of(String text) {
        boolean imported = text.startsWith(IMPORTED);
        boolean noTouch = text.startsWith(NO_TOUCH, imported ? 1 : 0);
        int scope = text.indexOf(SCOPE);
        String keys = text.substring((imported ? 1 : 0) + (noTouch ? 1 : 0), scope < 0 ? text.length() : scope);
        int patterns = keys.indexOf(PATTERNS);
        return new SlotQuestion(slots(patterns < 0 ? keys : keys.substring(0, patterns)), imported,
                patterns < 0 ? NameFilter.ALL : filter(keys.substring(patterns + 1)), noTouch, scope < 0 ? "" : text.substring(scope + 1));
    }

    /** The same question about other slots. */
    SlotQuestion about(SlotSet others, boolean areImported) {
        return new SlotQuestion(others, areImported, readable, noTouch, scope);
    }

    /** Whether version 0.7.0 understands this question. */
    boolean hasOnlySlots() {
        return readable.isAll() && !noTouch && scope.isEmpty();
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
        return (imported ? IMPORTED : "") + (noTouch ? NO_TOUCH : "") + slots + patterns + (scope.isEmpty() ? "" : SCOPE + scope);
    }
}
