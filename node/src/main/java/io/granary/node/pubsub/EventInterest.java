package io.granary.node.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.granary.slots.command.Glob;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The channels and patterns with which clients of one node have subscribed to keyspace events. Nodes send each other this
 * information as text. For each name the text has a letter for the kind, the length in two characters, and the name. If there
 * are too many names, one pattern for all events replaces them.
 */
public final class EventInterest {

    private static final String SPECIAL_IN_PATTERNS = "*?[\\";

    /** Heartbeats hold the text, so it must be short. */
    private static final int TEXT_MAX = 2048;

    private static final char CHANNEL = 'c';
    private static final char PATTERN = 'p';

    /** The text for all events. */
    static final String ALL = entry(PATTERN, "__key*");

    private final Set<ChannelName> channels = new HashSet<>();
    private final List<Glob> patterns = new ArrayList<>();

    private EventInterest() {}

    /** Parses the text of another node. If the text is truncated, the complete names are used. */
    public static EventInterest of(String text) {
        EventInterest interest = new EventInterest();
        int at = 0;
        while (at + 3 <= text.length()) {
            int end = at + 3 + (text.charAt(at + 1) << 8 | text.charAt(at + 2));
            if (end > text.length()) {
                break;
            }
            byte[] name = text.substring(at + 3, end).getBytes(ISO_8859_1);
            if (text.charAt(at) == PATTERN) {
                interest.patterns.add(new Glob(name, false));
            } else {
                interest.channels.add(new ChannelName(name));
            }
            at = end;
        }
        return interest;
    }

    /** Whether an event that is published in a channel is wanted. */
    public boolean matches(ChannelName channel) {
        if (channels.contains(channel)) {
            return true;
        }
        for (Glob pattern : patterns) {
            if (pattern.matches(channel.bytes(), channel.bytes().length)) {
                return true;
            }
        }
        return false;
    }

    /** Whether keyspace events may go to subscribers of this topic. */
    static boolean isOf(TopicKind kind, byte[] name) {
        return kind != TopicKind.SHARD_CHANNEL && (mayStartWith("__keyspace@", kind, name) || mayStartWith("__keyevent@", kind, name));
    }

    private static boolean mayStartWith(String prefix, TopicKind kind, byte[] name) {
        int equal = 0;
        while (equal < Math.min(prefix.length(), name.length) && name[equal] == prefix.charAt(equal)) {
            equal++;
        }
        return equal == prefix.length()
                || (kind == TopicKind.PATTERN && equal < name.length && SPECIAL_IN_PATTERNS.indexOf(name[equal]) >= 0);
    }

    /** Appends a topic to the text for other nodes. Returns false if it does not fit. */
    static boolean append(StringBuilder text, TopicKind kind, byte[] name) {
        boolean fits = text.length() + 3 + name.length <= TEXT_MAX;
        if (fits) {
            text.append(entry(kind == TopicKind.PATTERN ? PATTERN : CHANNEL, new String(name, ISO_8859_1)));
        }
        return fits;
    }

    private static String entry(char kind, String name) {
        return "" + kind + (char) (name.length() >> 8) + (char) (name.length() & 0xff) + name;
    }
}
