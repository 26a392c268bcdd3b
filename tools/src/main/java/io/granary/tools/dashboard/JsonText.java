package io.granary.tools.dashboard;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Indents JSON for people, without any change of its numbers and texts. */
final class JsonText {

    private static final String STEP = "  ";

    private JsonText() {}

    /** The text with a line for each element, if it is a JSON object or array; any other text stays as it is. */
    static String indented(String text) {
        String json = text.strip();
        if ((!json.startsWith("{") && !json.startsWith("[")) || !isJson(json)) {
            return text;
        }
        StringBuilder out = new StringBuilder(json.length() * 2);
        int depth = 0;
        boolean quoted = false;
        for (int i = 0; i < json.length(); i++) {
            char each = json.charAt(i);
            if (quoted) {
                out.append(each);
                if (each == '\\') {
                    out.append(json.charAt(++i));
                }
                quoted = each != '"';
            } else if (each == '{' || each == '[') {
                int next = afterSpace(json, i + 1);
                if (json.charAt(next) == each + 2) {
                    out.append(each).append(json.charAt(next));
                    i = next;
                } else {
                    line(out.append(each), ++depth);
                }
            } else if (each == '}' || each == ']') {
                line(out, --depth);
                out.append(each);
            } else if (each == ',') {
                line(out.append(each), depth);
            } else if (each == ':') {
                out.append(": ");
            } else if (!Character.isWhitespace(each)) {
                out.append(each);
                quoted = each == '"';
            }
        }
        return out.toString();
    }

    /** The closing brackets follow the opening ones by two in ASCII. */
    private static int afterSpace(String json, int from) {
        int i = from;
        while (Character.isWhitespace(json.charAt(i))) {
            i++;
        }
        return i;
    }

    private static void line(StringBuilder out, int depth) {
        out.append('\n').append(STEP.repeat(depth));
    }

    private static boolean isJson(String text) {
        try {
            Json.read(text.getBytes(StandardCharsets.UTF_8));
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
