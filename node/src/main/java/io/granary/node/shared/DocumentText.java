package io.granary.node.shared;

import io.granary.node.config.ConfigLine;
import io.granary.node.system.Digest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A document as text, in the file and on its way to another node:
 *
 * <pre>
 * granary-shared 1
 * library "greetings" 1766354400123 5577006791947779410 "#!lua name=greetings\n..."
 * setting "maxmemory-policy" 1766354400456 8674665223082153551 "allkeys-lru"
 * user "bob" 1766354400789 6129484611666145821
 * sum 5f2b...
 * </pre>
 *
 * A line has the kind, the name, the two numbers of the stamp, and the content, which is missing after a deletion. The last line is the
 * SHA-256 of all lines before it.
 */
final class DocumentText {

    private static final String HEAD = "granary-shared 1\n";
    private static final String SUM = "sum ";
    private static final int SUM_CHARACTERS = 64;
    /** Stamps stay far from the largest number, so that a later change always has a higher one. */
    private static final long TIME_MS_MAX = 1L << 53;
    private static final int WORDS_BEFORE_CONTENT = 4;

    private DocumentText() {}

    static byte[] of(SharedDocument document) {
        StringBuilder text = new StringBuilder(HEAD);
        for (SharedEntry entry : document.entries()) {
            text.append(entry.kind()).append(' ').append(ConfigLine.quoted(entry.name()))
                    .append(' ').append(entry.stamp().timeMs()).append(' ').append(entry.stamp().tie());
            entry.content().forEach(part -> text.append(' ').append(ConfigLine.quoted(part)));
            text.append('\n');
        }
        String sum = sum(text.toString());
        text.append(SUM).append(sum).append('\n');
        return text.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String sum(String text) {
        return Digest.SHA_256.hex(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    static SharedDocument parse(byte[] bytes) throws MalformedDocumentException {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        if (!text.startsWith(HEAD)) {
            throw new MalformedDocumentException(text.startsWith(HEAD.substring(0, HEAD.indexOf(' ') + 1))
                    ? "it was written by a newer version" : "its first line is not '" + HEAD.strip() + "'");
        }
        int end = text.length() - SUM.length() - SUM_CHARACTERS - 1;
        if (end < HEAD.length() || !text.startsWith(SUM, end) || !text.endsWith("\n")
                || !text.startsWith(sum(text.substring(0, end)), end + SUM.length())) {
            throw new MalformedDocumentException("it is damaged or incomplete");
        }
        List<SharedEntry> entries = new ArrayList<>();
        int line = 1;
        for (int from = HEAD.length(); from < end; ) {
            int to = text.indexOf('\n', from);
            entries.add(entry(text.substring(from, to), ++line));
            from = to + 1;
        }
        return SharedDocument.of(entries);
    }

    private static SharedEntry entry(String line, int number) throws MalformedDocumentException {
        List<String> words = ConfigLine.words(line);
        if (words == null || words.size() < WORDS_BEFORE_CONTENT) {
            throw new MalformedDocumentException("line " + number + " is not an entry");
        }
        try {
            long timeMs = Long.parseLong(words.get(2));
            if (timeMs < 0 || timeMs > TIME_MS_MAX) {
                throw new MalformedDocumentException("line " + number + " has an impossible time");
            }
            return new SharedEntry(words.get(0), words.get(1), new Stamp(timeMs, Long.parseLong(words.get(3))),
                    words.subList(WORDS_BEFORE_CONTENT, words.size()));
        } catch (NumberFormatException _) {
            throw new MalformedDocumentException("line " + number + " has no stamp");
        }
    }
}
