package io.granary.tools.dashboard;

import io.granary.tools.cluster.NodeDatabase;
import java.util.Base64;

/**
 * A key as the page lists it.
 *
 * @param name the bytes of the key in base64
 * @param text the name for people
 * @param server see {@link NodeDatabase}
 */
record Key(String name, String text, String type, int server, int database) {

    static Key of(byte[] name, String type, NodeDatabase database) {
        return new Key(encoded(name), ReadableText.of(name, false), type, database.server(), database.number());
    }

    static String encoded(byte[] name) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(name);
    }

    static byte[] decoded(String name) {
        return Base64.getUrlDecoder().decode(name);
    }
}
