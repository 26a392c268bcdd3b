package io.granary.node.acl;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Named permissions that users hold in addition to their own. A role is immutable, and a change replaces it.
 *
 * @param selectors the root selector, then the others
 */
public record Role(String name, List<Selector> selectors) {

    /** The word that begins the line of a role in ACL LIST and in files. */
    public static final String KEYWORD = "role";

    /** Why a role cannot have this name; null if it can. A name must survive a configuration file and the list of {@code role=}. */
    public static @Nullable String nameError(String name) {
        if (name.isEmpty()) {
            return "Role names can't be empty";
        }
        if (name.chars().anyMatch(c -> c <= ' ' || c > '~')) {
            return "Role names can only contain printable ASCII characters";
        }
        if (name.contains(",")) {
            return "Role names can't contain commas";
        }
        return name.chars().anyMatch(c -> c == '"' || c == '\'' || c == '\\') ? "Role names can't contain quotes or backslashes" : null;
    }

    /** The roles of a user whose rules ACL LIST shows like this. */
    public static List<String> namesIn(String rules) {
        String last = rules.substring(rules.lastIndexOf(' ') + 1);
        return last.startsWith(UserRules.ROLE_RULE) ? List.of(last.substring(UserRules.ROLE_RULE.length()).split(",")) : List.of();
    }

    /** The rules as ACL LIST shows them after the name. */
    public String rules() {
        return Selector.text(selectors);
    }

    /** The line of ACL LIST. */
    public String text() {
        return KEYWORD + ' ' + name + ' ' + rules();
    }
}
