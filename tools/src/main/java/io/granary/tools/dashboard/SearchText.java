package io.granary.tools.dashboard;

import io.granary.node.config.Latin1;
import java.util.HexFormat;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a user has typed or pasted into the search: a key's name or a glob-style pattern, with the escapes of {@link ReadableText}. */
record SearchText(String typed) {

    private static final Pattern ESCAPE = Pattern.compile(
            "\\\\(x\\p{XDigit}{2}|u\\p{XDigit}{4}|U00(?:0\\p{XDigit}|10)\\p{XDigit}{4}|[nrt\\\\])");
    private static final Pattern GLOB_SYNTAX = Pattern.compile("[*?\\[\\]\\\\]");

    /** The key that {@link ReadableText} shows as this text. */
    byte[] name() {
        return unescaped(UnaryOperator.identity());
    }

    /** The argument of MATCH. An escaped byte matches only itself. */
    byte[] pattern() {
        return unescaped(bytes -> GLOB_SYNTAX.matcher(bytes).replaceAll("\\\\$0"));
    }

    private byte[] unescaped(UnaryOperator<String> quoting) {
        return Latin1.bytes(ESCAPE.matcher(Latin1.ofUtf8(typed))
                .replaceAll(escape -> Matcher.quoteReplacement(quoting.apply(bytesOf(escape.group(1))))));
    }

    private static String bytesOf(String escape) {
        return switch (escape.charAt(0)) {
            case 'x' -> Character.toString(HexFormat.fromHexDigits(escape.substring(1)));
            case 'u', 'U' -> Latin1.ofUtf8(Character.toString(HexFormat.fromHexDigits(escape.substring(1))));
            default -> ("\\" + escape).translateEscapes();
        };
    }
}
