package io.granary.node.tls;

import io.granary.node.config.FileText;
import io.granary.node.config.Latin1;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * One block of a PEM file. As in OpenSSL, text outside of blocks is ignored, so a file may hold a certificate, its key and a
 * description of both.
 *
 * @param label what stands behind BEGIN: {@code CERTIFICATE}, {@code PRIVATE KEY}
 * @param headers lines of the form {@code Name: value} before the content: old encrypted keys have them
 */
record PemBlock(String label, Map<String, String> headers, byte[] content) {

    static final String CERTIFICATE = "CERTIFICATE";

    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";
    private static final int FILE_BYTES_MAX = 16 << 20;

    boolean isCertificate() {
        return label.equals(CERTIFICATE) || label.equals("X509 CERTIFICATE") || label.equals("TRUSTED CERTIFICATE");
    }

    boolean isPrivateKey() {
        return label.endsWith("PRIVATE KEY");
    }

    /** All blocks of a file. The message of a failure is its reason, without the name of the file. */
    static List<PemBlock> read(Path file) throws IOException {
        if (Files.size(file) > FILE_BYTES_MAX) {
            throw new IOException("the file is too large for certificates or keys");
        }
        return parse(Latin1.toUtf8(FileText.of(Files.readAllBytes(file))));
    }

    static List<PemBlock> parse(String text) throws IOException {
        List<PemBlock> blocks = new ArrayList<>();
        Iterator<String> lines = text.lines().map(String::strip).iterator();
        while (lines.hasNext()) {
            String line = lines.next();
            if (line.startsWith(BEGIN) && line.endsWith(DASHES)) {
                blocks.add(block(line.substring(BEGIN.length(), line.length() - DASHES.length()), lines));
            }
        }
        return blocks;
    }

    private static PemBlock block(String label, Iterator<String> lines) throws IOException {
        Map<String, String> headers = new HashMap<>();
        StringBuilder content = new StringBuilder();
        while (lines.hasNext()) {
            String line = lines.next();
            if (line.startsWith(END)) {
                if (!line.equals(END + label + DASHES)) {
                    throw new IOException("the block " + label + " has the end of another one");
                }
                return new PemBlock(label, headers, decoded(label, content.toString()));
            }
            int colon = line.indexOf(':');
            if (colon > 0 && content.isEmpty()) {
                headers.put(line.substring(0, colon).strip(), line.substring(colon + 1).strip());
            } else {
                content.append(line);
            }
        }
        throw new IOException("the block " + label + " has no end");
    }

    private static byte[] decoded(String label, String base64) throws IOException {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException _) {
            throw new IOException("the block " + label + " is damaged");
        }
    }
}
