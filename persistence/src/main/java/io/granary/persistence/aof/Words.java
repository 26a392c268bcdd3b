package io.granary.persistence.aof;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The words of a line of the manifest: separated by blanks, and in quotes if they contain a blank or an unprintable byte.
 * Source: {@code sdssplitargs} and {@code sdscatrepr} of Redis.
 */
final class Words {

    private static final String ESCAPED = "nrtba";
    private static final String MEANT = "\n\r\t\b\u0007";

    private final byte[] line;
    private final ByteArrayOutputStream word = new ByteArrayOutputStream();
    private int at;

    private Words(String line) {
        this.line = line.getBytes(StandardCharsets.UTF_8);
    }

    /** Splits a line into its words. Returns null if a quote is not closed. */
    static @Nullable List<String> split(String line) {
        return new Words(line).split();
    }

    private @Nullable List<String> split() {
        List<String> words = new ArrayList<>();
        while (true) {
            while (at < line.length && isSpace(line[at])) {
                at++;
            }
            if (at == line.length) {
                return words;
            }
            word.reset();
            while (at < line.length && !isSpace(line[at])) {
                byte b = line[at++];
                if (b != '"' && b != '\'') {
                    word.write(b);
                } else if (!quoted(b) || (at < line.length && !isSpace(line[at]))) {
                    return null;
                }
            }
            words.add(word.toString(StandardCharsets.UTF_8));
        }
    }

    /** Reads up to the closing quote. Returns false if there is none. */
    private boolean quoted(byte quote) {
        while (at < line.length) {
            byte b = line[at++];
            if (b == quote) {
                return true;
            }
            if (b == '\\' && at < line.length && (quote == '"' || line[at] == '\'')) {
                escaped();
            } else {
                word.write(b);
            }
        }
        return false;
    }

    private void escaped() {
        byte b = line[at++];
        if (b == 'x' && at + 1 < line.length && Character.digit(line[at], 16) >= 0 && Character.digit(line[at + 1], 16) >= 0) {
            word.write(Character.digit(line[at], 16) * 16 + Character.digit(line[at + 1], 16));
            at += 2;
        } else {
            int index = ESCAPED.indexOf(b);
            word.write(index < 0 ? b : MEANT.charAt(index));
        }
    }

    /** The word in the format of the manifest. As in Redis, its escapes are those that redis-cli prints. */
    static String quoted(String word) {
        byte[] bytes = word.getBytes(StandardCharsets.UTF_8);
        boolean plain = bytes.length > 0;
        for (byte b : bytes) {
            plain &= b > ' ' && b < 0x7f && b != '\\' && b != '"' && b != '\'';
        }
        return plain ? word : CliText.of(new Frame.Bulk(bytes));
    }
}
