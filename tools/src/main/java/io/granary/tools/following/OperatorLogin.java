package io.granary.tools.following;

import io.granary.node.acl.AclName;
import io.granary.node.acl.PasswordHash;
import io.granary.node.acl.User;
import io.granary.node.shared.SavedState;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks that the operator's login at a cluster still works when that cluster gets the users of the active site. */
public final class OperatorLogin {

    private OperatorLogin() {}

    /** @param access how the operator has logged in at the future standby */
    public static void requireLasting(Connection active, Connection standby, Access access) throws IOException {
        String user = standby.call("ACL", "WHOAMI").text();
        if (staysAtSite(user, standby)) {
            return;
        }
        List<String> rules = staysAtSite(user, active) ? List.of() : rules(user, active);
        if (rules.isEmpty() ? isShared(user, standby) : !admits(rules, access.password()) || !mayFollow(user, active)) {
            throw new IOException("a standby gets the users of the active site, so it would " + (rules.isEmpty() ? "delete" : "replace")
                    + " the user " + user + ", with which you are logged in. Give the active site this user with the same password and "
                    + "rights, or log in as another one. Nothing was changed");
        }
    }

    private static boolean staysAtSite(String user, Connection site) throws IOException {
        return user.equals("default") || user.equals(site.call("CONFIG", "GET", "masteruser").items().getLast().text());
    }

    /** The words of the user's line in ACL LIST; empty if there is none. */
    private static List<String> rules(String user, Connection site) throws IOException {
        return site.call("ACL", "LIST").items().stream().map(line -> List.of(line.text().split(" ")))
                .filter(words -> words.subList(0, 2).equals(List.of(User.KEYWORD, user))).findFirst().orElse(List.of());
    }

    /** A standby keeps a user that only its files declare. */
    private static boolean isShared(String user, Connection site) throws IOException {
        return site.call("CLUSTER", "SHARED") instanceof Frame.Bulk text
                && SavedState.parse(text.bytes()).hasChanged(AclName.ofUser(user));
    }

    /** @param password null if a certificate has named the user */
    private static boolean admits(List<String> rules, @Nullable String password) {
        return rules.contains("on") && (password == null || rules.contains("nopass") || rules.contains("#" + PasswordHash.of(password)));
    }

    private static boolean mayFollow(String user, Connection site) throws IOException {
        return site.call("ACL", "DRYRUN", user, "CLUSTER", "FOLLOW", "STATUS").text().equals("OK");
    }
}
