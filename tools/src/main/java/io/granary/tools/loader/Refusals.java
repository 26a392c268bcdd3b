package io.granary.tools.loader;

import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The keys that a cluster cannot take, for example because it runs a server or a release that does not know their type. A restoration or
 * an import continues with the other keys. For all threads.
 */
public final class Refusals {

    private static final int NAMED_MAX = 10;
    private static final int SHOWN_KEY_CHARS_MAX = 128;

    private final List<String> named = new ArrayList<>();
    private final Set<String> lacking = new LinkedHashSet<>();
    private long values;
    private long notes;
    private String noteReason = "";
    private long lastingSets;
    private String lastingSet = "";

    /**
     * Notes that a node has refused a key.
     *
     * @throws IOException if the reason may apply to all keys
     */
    public synchronized void value(byte[] key, String reason) throws IOException {
        if (!ErrorText.UNKNOWN_FORMAT.isIn(reason)) {
            throw new IOException(text(key, reason));
        }
        add(key, unknownFormat(reason));
    }

    /** The reason for a key that RESTORE has answered with this error. */
    public static String unknownFormat(String error) {
        return "the server does not know the type or the format of its value (" + error + ")";
    }

    /** Notes that a key is not in the cluster. */
    public synchronized void add(byte[] key, String reason) {
        values++;
        if (named.size() < NAMED_MAX) {
            named.add(text(key, reason));
        }
    }

    /** Notes a key that has lost its protection from eviction (BLESS) or its limit (LIMIT). */
    public synchronized void note(byte[] key, String reason) {
        notes++;
        noteReason = "'" + shown(key) + "': " + reason;
    }

    /** Notes a sorted set whose members expire, which Redis and Valkey take without these expiries. */
    public synchronized void withoutExpiries(byte[] key) {
        lastingSets++;
        lastingSet = shown(key);
    }

    /** Notes a key that the writer of a file has left out. */
    public synchronized void lacking(String text) {
        if (lacking.size() < NAMED_MAX) {
            lacking.add(text);
        }
    }

    /** What keys of the cluster have lost: texts for people. */
    public synchronized List<String> losses() {
        List<String> losses = new ArrayList<>(lacking);
        if (notes > 0) {
            losses.add(notes + " keys have lost their limit (LIMIT) or their protection from eviction (BLESS), such as " + noteReason);
        }
        if (lastingSets > 0) {
            losses.add("the members of " + lastingSets + " sorted sets no longer expire, such as those of '" + lastingSet + "'");
        }
        return losses;
    }

    /** The number of keys that are not in the cluster. */
    public synchronized long values() {
        return values;
    }

    /** The first keys that are not in the cluster, with the reasons. */
    public synchronized List<String> named() {
        return List.copyOf(named);
    }

    /** A refusal, with the name of the key in a form that is safe for a terminal. */
    public static String text(byte[] key, String reason) {
        return "key '" + shown(key) + "' was refused: " + reason;
    }

    /** The name of a key in a form that is safe for a terminal. */
    public static String shown(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, SHOWN_KEY_CHARS_MAX + 1), StandardCharsets.ISO_8859_1)
                .replaceAll("[^ -~]", "?");
        return text.length() > SHOWN_KEY_CHARS_MAX ? text.substring(0, SHOWN_KEY_CHARS_MAX) + "..." : text;
    }
}
