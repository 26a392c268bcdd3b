package io.granary.node.features.following.link;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes one JSON object. A node has no Jackson, so an application that embeds nodes is free to choose its version. */
public final class Json {

    private static final String HEX = "0123456789abcdef";

    private final StringBuilder out = new StringBuilder("{");

    public Json put(String name, @Nullable String value) {
        if (value != null) {
            name(name);
            text(value);
        }
        return this;
    }

    public Json put(String name, long value) {
        name(name);
        out.append(value);
        return this;
    }

    public Json put(String name, boolean value) {
        name(name);
        out.append(value);
        return this;
    }

    public Json putObject(String name, @Nullable Json object) {
        if (object != null) {
            name(name);
            out.append(object);
        }
        return this;
    }

    /** Adds an array of objects. */
    public Json put(String name, List<String> objects) {
        name(name);
        out.append('[').append(String.join(",", objects)).append(']');
        return this;
    }

    /** Adds an array of strings. */
    public Json putTexts(String name, List<String> texts) {
        name(name);
        out.append('[');
        for (int i = 0; i < texts.size(); i++) {
            out.append(i == 0 ? "" : ",");
            text(texts.get(i));
        }
        out.append(']');
        return this;
    }

    private void name(String name) {
        if (out.length() > 1) {
            out.append(',');
        }
        text(name);
        out.append(':');
    }

    private void text(String value) {
        out.append('"');
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c < ' ' || c > '~') {
                out.append("\\u");
                for (int shift = Character.SIZE - 4; shift >= 0; shift -= 4) {
                    out.append(HEX.charAt(c >>> shift & 0xf));
                }
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }

    @Override
    public String toString() {
        return out + "}";
    }
}
