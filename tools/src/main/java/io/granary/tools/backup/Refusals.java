package io.granary.tools.backup;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What a cluster cannot take of a backup, because it runs a server or a release that does not know a type of values or a command. The
 * restoration continues with the other keys. For all threads.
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
        add(key, "the server does not know the type or the format of its value (" + reason + ")");
    }

    /** Notes that a key is not in the cluster. */
    public synchronized void add(byte[] key, String reason) {
        values++;
        if (named.size() < NAMED_MAX) {
            named.add(text(key, reason));
        }
    }

    /** Sends commands that give keys their protection from eviction (BLESS) or their limit (LIMIT). */
    public void notes(Connection node, List<Object[]> commands) throws IOException {
        List<Frame> replies = node.callAll(commands);
        for (int i = 0; i < replies.size(); i++) {
            // the key may have expired since
            if (replies.get(i) instanceof ErrorFrame(String message) && !ErrorText.NO_SUCH_KEY.isIn(message)) {
                note(commands.get(i), message);
            }
        }
    }

    private synchronized void note(Object[] command, String reason) {
        notes++;
        byte[] key = (byte[]) (command[1] instanceof byte[] limited ? limited : command[2]);
        noteReason = "'" + shown(key) + "': " + reason;
    }

    /** Notes a sorted set whose members expire, which Redis and Valkey take without these expiries. */
    synchronized void withoutExpiries(byte[] key) {
        lastingSets++;
        lastingSet = shown(key);
    }

    /** Notes a key that the writer of a file has left out. */
    synchronized void lacking(String text) {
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

    private static String shown(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, SHOWN_KEY_CHARS_MAX + 1), StandardCharsets.ISO_8859_1)
                .replaceAll("[^ -~]", "?");
        return text.length() > SHOWN_KEY_CHARS_MAX ? text.substring(0, SHOWN_KEY_CHARS_MAX) + "..." : text;
    }
}
