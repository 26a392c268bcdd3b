package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Bytes of keys and values as text for people. UTF-8 is shown as it is. Bytes that are no UTF-8 become {@code \xff}, and
 * characters that cannot be seen or that change the order of others become {@code \u202e}. In a name, a backslash is doubled,
 * so {@link SearchText} can restore its bytes. A value keeps its backslashes, lines and kinds of space.
 */
final class ReadableText {

    private static final HexFormat HEX = HexFormat.of();

    private ReadableText() {}

    static String of(Frame reply) {
        return of(reply.text().getBytes(StandardCharsets.ISO_8859_1), false);
    }

    /** A value, or one of its elements. */
    static String value(Frame reply) {
        return of(reply.text().getBytes(StandardCharsets.ISO_8859_1), true);
    }

    /** A value that is decoded already. */
    static String value(String characters) {
        StringBuilder text = new StringBuilder(characters.length());
        append(text, characters, true);
        return text.toString();
    }

    /** A value in one line for people; the elements of an array with commas. */
    static String line(Frame value) {
        return switch (value) {
            case Frame.Null _ -> "none";
            case Frame.Array(List<Frame> items) -> items.stream().map(ReadableText::line).collect(Collectors.joining(", "));
            default -> of(value);
        };
    }

    /** @param value false for a name */
    static String of(byte[] bytes, boolean value) {
        StringBuilder text = new StringBuilder(bytes.length);
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length + 1);
        while (true) {
            CoderResult result = decoder.decode(in, out, true);
            append(text, out.flip(), value);
            out.clear();
            if (!result.isError()) {
                return text.toString();
            }
            for (int i = 0; i < result.length(); i++) {
                text.append("\\x").append(HEX.toHexDigits(in.get()));
            }
            decoder.reset();
        }
    }

    private static void append(StringBuilder text, CharSequence characters, boolean value) {
        characters.codePoints().forEach(each -> {
            if (each == '\\') {
                text.append(value ? "\\" : "\\\\");
            } else if (isVisible(each) || (value ? isSpace(each) || shapesText(each) : shapesText(each) && endsBeyondAscii(text))) {
                text.appendCodePoint(each);
            } else {
                text.append(switch (each) {
                    case '\n' -> "\\n";
                    case '\r' -> "\\r";
                    case '\t' -> "\\t";
                    default -> each < 0x80 ? "\\x" + HEX.toHexDigits((byte) each) : each < 0x10000
                            ? "\\u" + HEX.toHexDigits((short) each) : "\\U" + HEX.toHexDigits(each);
                });
            }
        });
    }

    private static boolean isSpace(int character) {
        return character == '\n' || character == '\t' || Character.getType(character) == Character.SPACE_SEPARATOR;
    }

    /** The joiners and direction marks of scripts such as Persian, and the joiner and the tags of emoji. */
    private static boolean shapesText(int character) {
        return (character >= 0x200c && character <= 0x200f) || character == 0x061c || (character >= 0xe0020 && character <= 0xe007f);
    }

    /** After an ASCII character, a joiner has no visible effect, and would only make two names look alike. */
    private static boolean endsBeyondAscii(StringBuilder text) {
        return !text.isEmpty() && text.charAt(text.length() - 1) >= 0x80;
    }

    private static boolean isVisible(int character) {
        return switch (Character.getType(character)) {
            case Character.CONTROL, Character.FORMAT, Character.SURROGATE, Character.PRIVATE_USE, Character.UNASSIGNED,
                    Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> false;
            case Character.SPACE_SEPARATOR -> character == ' ';
            default -> true;
        };
    }

    /** The beginning of a text that is longer than allowed. A character of two {@code char}s is not cut in half. */
    static String shortened(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(length - 2)) ? length - 2 : length - 1;
        return text.substring(0, end) + "…";
    }
}
