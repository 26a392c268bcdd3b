package io.granary.node.config;

import io.granary.gossip.wire.Names;
import io.granary.node.system.IpAddress;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.packed.DoubleParser;
import org.jspecify.annotations.Nullable;

/** What the text of a directive must be. */
enum TextRule {
    NONE("text"),
    /** A path, which may not exist yet. */
    PATH("a path"),
    /** A file name without a path. */
    SNAPSHOT_NAME("a file name"),
    LOG_NAME("a file name"),
    LOG_FOLDER("a directory name"),
    HOSTNAME("a host name"),
    NODENAME("a name"),
    /** Any text. Earlier releases accepted each one, so a file with it must still do. */
    ZONE("a name"),
    ADDRESS("an address"),
    IPV4("an IPv4 address"),
    IPV6("an IPv6 address"),
    PEER_NAMES("names in one argument, separated by spaces"),
    DISTANCE("a non-negative number"),
    RATE("a number between 0 and 1"),
    COMPACTIONS("rules, separated by semicolons"),
    /** A text with variables in braces, where two opening braces are a brace itself. */
    TITLE_TEMPLATE("a template");

    private static final int LONGEST_HOSTNAME = 255;
    private static final String TITLE_VARIABLES =
            "{title}{listen-addr}{server-mode}{port}{tls-port}{unixsocket}{config-file}";

    private final String shape;

    TextRule(String shape) {
        this.shape = shape;
    }

    String shape() {
        return shape;
    }

    /** The reason to refuse a text, or null. */
    @Nullable String objection(String text) {
        return switch (this) {
            case NONE, ZONE -> null;
            case PATH -> text.indexOf(0) >= 0 ? "A path can't contain a null byte" : null;
            case SNAPSHOT_NAME -> text.isEmpty() ? "dbfilename can't be empty" : isPath(text)
                    ? "dbfilename can't be a path, just a filename" : null;
            case LOG_NAME -> text.isEmpty() ? "appendfilename can't be empty"
                    : isPath(text) ? "appendfilename can't be a path, just a filename" : null;
            case LOG_FOLDER -> text.isEmpty() ? "appenddirname can't be empty"
                    : isPath(text) ? "appenddirname can't be a path, just a dirname" : null;
            case HOSTNAME -> hostnameObjection(text);
            case NODENAME -> Names.isHumanName(text) ? null : "Announced human node name contained invalid character";
            case ADDRESS -> Names.isAddress(text) ? null : "An address of a node has less than 46 characters, and no blanks";
            case IPV4 -> text.isEmpty() || isIp(text) && !text.contains(":") ? null : "Invalid IPv4 address";
            case IPV6 -> text.isEmpty() || isIp(text) && text.contains(":") ? null : "Invalid IPv6 address";
            case PEER_NAMES -> peerNamesObjection(text);
            case DISTANCE -> DoubleParser.parse(text) >= 0 ? null : "argument must be a non-negative number";
            case RATE -> DoubleParser.parse(text) > 0 && DoubleParser.parse(text) < 1 ? null : "argument must be a number between 0 and 1";
            case COMPACTIONS -> TimeSeriesSettings.Compaction.parse(text) != null ? null
                    : "a rule is aggregator:bucketDuration:retention[:alignment], with the units m (milliseconds), s, M, h and d";
            case TITLE_TEMPLATE -> isTitle(text) ? null : "template format is invalid or contains unknown variables";
        };
    }

    /** The value that the directive gets from a text without an objection. */
    String value(String text) {
        return this == ZONE ? Names.zone(text) : text;
    }

    /** Whether a text is an IP address without a zone, which would mean nothing on another machine. */
    private static boolean isIp(String text) {
        return Names.isAddress(text) && !text.contains("%") && IpAddress.parse(text) != null;
    }

    private static boolean isPath(String text) {
        return text.indexOf('/') >= 0 || text.indexOf('\\') >= 0 || text.indexOf(0) >= 0;
    }

    private static @Nullable String hostnameObjection(String name) {
        if (name.length() > LONGEST_HOSTNAME) {
            return "Hostnames must be less than 256 characters";
        }
        return name.matches("[A-Za-z0-9.-]*") ? null : "Hostnames may only contain alphanumeric characters, hyphens or dots";
    }

    private static @Nullable String peerNamesObjection(String names) {
        if (names.chars().anyMatch(c -> c != ' ' && Character.isWhitespace(c))) {
            return "tls-expected-peer-name must not contain whitespace other than spaces";
        }
        return names.isBlank() && !names.isEmpty() ? "tls-expected-peer-name must contain at least one name" : null;
    }

    private static boolean isTitle(String template) {
        int open = template.indexOf('{');
        while (open >= 0) {
            boolean quoted = template.startsWith("{{", open);
            int close = quoted ? open + 1 : template.indexOf('}', open);
            if (close < 0 || !quoted && !TITLE_VARIABLES.contains(template.substring(open, close + 1))) {
                return false;
            }
            open = template.indexOf('{', close + 1);
        }
        return !template.isEmpty();
    }
}
