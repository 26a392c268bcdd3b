package io.granary.node.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.granary.node.acl.PushedKeys;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the key that a keyspace notification names. It reads the message itself, so the result is the same for a notification that
 * another node has forwarded. {@link KeyspaceNotifications} and {@link FieldNotifications} write the formats.
 */
final class NotifiedKey {

    private static final Pattern CHANNEL = Pattern.compile("__((?:sub)?key(?:space|event|spaceitem|spaceevent))@(\\d{1,9})__:");
    private static final Pattern KEY_LENGTH = Pattern.compile("(\\d{1,9}):");

    private NotifiedKey() {}

    /** A quick test that rules out nearly all channels of applications. */
    static boolean isPossibleOn(byte[] channel) {
        return channel.length > 2 && channel[0] == '_' && channel[1] == '_';
    }

    /** Whether a message is a notification about a key that the user may not read. */
    static boolean isHidden(Message message, PushedKeys readable) {
        return isHidden(message.channel().bytes(), message, readable);
    }

    /** Whether the name of a channel contains a key that the user may not read. */
    static boolean isHiddenChannel(byte[] channel, PushedKeys readable) {
        return isHidden(channel, null, readable);
    }

    private static boolean isHidden(byte[] channel, @Nullable Message message, PushedKeys readable) {
        if (readable.isAll() || !isPossibleOn(channel)) {
            return false;
        }
        String name = new String(channel, ISO_8859_1);
        Matcher start = CHANNEL.matcher(name);
        if (!start.lookingAt()) {
            return false;
        }
        String rest = name.substring(start.end());
        String key = switch (start.group(1)) {
            case "keyevent" -> message == null ? null : new String(message.text(), ISO_8859_1);
            case "subkeyevent" -> message == null ? null : keyBeforeFields(new String(message.text(), ISO_8859_1));
            case "subkeyspaceitem" -> rest.split("\n", 2)[0];
            case "subkeyspaceevent" -> rest.substring(rest.indexOf('|') + 1);
            default -> rest;
        };
        return key != null && !readable.contains(Integer.parseInt(start.group(2)), key.getBytes(ISO_8859_1));
    }

    /** A client may publish any text on the same channel, so the length is not trusted. */
    private static String keyBeforeFields(String text) {
        Matcher length = KEY_LENGTH.matcher(text);
        return length.lookingAt()
                ? text.substring(length.end(), Math.min(text.length(), length.end() + Integer.parseInt(length.group(1)))) : text;
    }
}
