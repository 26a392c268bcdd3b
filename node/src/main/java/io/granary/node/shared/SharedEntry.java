package io.granary.node.shared;

import java.util.List;

/**
 * The latest change of one user, library or setting.
 *
 * @param kind a name of {@link SharedKind}, or a kind of a newer version, which this version only passes on
 * @param name each character stands for a byte, also in the content
 * @param content empty if the entry was deleted. For a user or role its rules, for a library its code, for a setting its value. The
 *     passwords that {@code masterauth} had before follow its value. The roles of a user follow its own rules, because 0.6.0 reads only
 *     the first part, and would keep the user's old password and permissions if that had an unknown rule
 */
record SharedEntry(String kind, String name, Stamp stamp, List<String> content) {

    SharedEntry {
        content = List.copyOf(content);
    }

    boolean is(SharedKind other) {
        return kind.equals(other.word());
    }

    boolean isDeleted() {
        return content.isEmpty();
    }

    String key() {
        return key(kind, name);
    }

    static String key(String kind, String name) {
        return kind + ' ' + name;
    }
}
