package io.granary.tools.cluster;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The {@code field:value} lines that INFO and CLUSTER INFO answer with. */
public record InfoText(Map<String, String> fields) {

    public static InfoText parse(String text) {
        Map<String, String> fields = new LinkedHashMap<>();
        text.lines().forEach(line -> {
            int colon = line.indexOf(':');
            if (colon > 0 && line.charAt(0) != '#') {
                fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        });
        return new InfoText(fields);
    }

    /** The value of a field, or an empty text if the node does not report it. */
    public String text(String field) {
        return fields.getOrDefault(field, "");
    }

    /** The value of a field as a number, or -1 if the node does not report it. */
    public long number(String field) {
        return Long.parseLong(fields.getOrDefault(field, "-1"));
    }

    /** The parts of a field such as {@code ip=10.0.0.1,port=7001}. */
    public InfoText parts(String field) {
        return parse(text(field).replace('=', ':').replace(',', '\n'));
    }

    /** The server and its version from the section {@code server}, such as {@code valkey 8.0.1}; empty without this section. */
    public String version() {
        for (String server : List.of("granary", "valkey", "redis")) {
            String version = text(server + "_version");
            if (!version.isEmpty()) {
                return server + " " + version;
            }
        }
        return "";
    }

    /** The version with what tells its builds apart: {@code granary 0.7.0 (commit 1a2b3c4d)}. It needs the default sections of INFO. */
    public String build() {
        return text("granary_commit").isEmpty() ? version() : version() + " (commit " + text("granary_commit") + ")";
    }
}
