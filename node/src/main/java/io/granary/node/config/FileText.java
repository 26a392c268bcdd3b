package io.granary.node.config;

import java.nio.charset.StandardCharsets;

/** The text of a file that people edit, on whatever system. */
public final class FileText {

    private FileText() {}

    /**
     * Decodes a file to one character for each byte. Editors on Windows write a byte-order mark first, and may save the file as
     * UTF-16, which its first bytes show. Some programs end lines with only a carriage return.
     */
    public static String of(byte[] content) {
        String text = characters(content);
        return text.indexOf('\n') < 0 ? text.replace('\r', '\n') : text;
    }

    private static String characters(byte[] content) {
        String bytes = new String(content, StandardCharsets.ISO_8859_1);
        if (bytes.startsWith("\u00ff\u00fe") || bytes.startsWith("\u00fe\u00ff")) {
            return Latin1.ofUtf8(new String(content, StandardCharsets.UTF_16));
        }
        // no decoder for UTF-8, because a password may consist of any bytes
        return bytes.startsWith("\u00ef\u00bb\u00bf") ? bytes.substring(3) : bytes;
    }
}
