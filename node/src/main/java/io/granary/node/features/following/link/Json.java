package io.granary.node.features.following.link;

import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Writes one JSON object. A node has no Jackson, so an application that embeds nodes is free to choose its version. */
public final class Json {

    private final StringJoiner fields = new StringJoiner(",", "{", "}");

    public Json put(String name, @Nullable String value) {
        return value == null ? this : field(name, quoted(value));
    }

    public Json put(String name, long value) {
        return field(name, Long.toString(value));
    }

    public Json put(String name, boolean value) {
        return field(name, Boolean.toString(value));
    }

    public Json putObject(String name, @Nullable Json object) {
        return object == null ? this : field(name, object.toString());
    }

    /** Adds an array of objects. */
    public Json put(String name, List<String> objects) {
        return field(name, "[" + String.join(",", objects) + "]");
    }

    /** Adds an array of strings. */
    public Json putTexts(String name, List<String> texts) {
        return put(name, texts.stream().map(Json::quoted).toList());
    }

    private Json field(String name, String encoded) {
        fields.add(quoted(name) + ":" + encoded);
        return this;
    }

    private static String quoted(String value) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c < ' ' || c > '~') {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
