package io.granary.tools.client;

import io.granary.resp.Frame;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads replies that are arrays of keys and values. The tools use RESP2, which has no maps. */
public final class Replies {

    private Replies() {}

    public static Map<String, Frame> map(Frame reply) {
        Map<String, Frame> map = new LinkedHashMap<>();
        List<Frame> items = reply.items();
        for (int i = 0; i + 1 < items.size(); i += 2) {
            map.put(items.get(i).text(), items.get(i + 1));
        }
        return map;
    }

    /** The same for values that are texts or numbers. */
    public static Map<String, String> texts(Frame reply) {
        Map<String, String> texts = new LinkedHashMap<>();
        map(reply).forEach((name, value) -> texts.put(name, value instanceof Frame.Null ? "" : value.text()));
        return texts;
    }

    /** The value in a reply of CONFIG GET; empty if the server does not have the directive, or does not show it to this user. */
    public static String setting(Frame reply) {
        return reply.items().size() < 2 ? "" : reply.items().get(1).text();
    }
}
