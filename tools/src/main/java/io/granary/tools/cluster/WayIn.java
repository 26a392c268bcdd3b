package io.granary.tools.cluster;

import com.google.common.hash.Hashing;
import io.granary.node.acl.Users;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;

/**
 * A user with all rights that the nodes know only until their next restart, and whose password only this process knows. It exists because
 * a rule about the other users keeps the tools out. The operator of the machine can start the nodes with it, because their files are here.
 */
public final class WayIn {

    private static final int PASSWORD_BYTES = 32;

    /** The nodes may remember that an earlier one was deleted. */
    private final String user = "granary-rescue-" + Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);
    private final String password;

    public WayIn() {
        byte[] random = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(random);
        password = HexFormat.of().formatHex(random);
    }

    /** The words with which a node starts. Other users of the machine may see them, but not the password. */
    List<String> arguments() {
        return List.of("--user", user, "on", "#" + Hashing.sha256().hashString(password, StandardCharsets.UTF_8), "~*", "&*", "+@all");
    }

    /**
     * Gives a user all rights. If the user does not get in with the password that the operator has given, it becomes a password of this
     * user.
     *
     * @param access the user, who is the default user without a name
     */
    public void open(List<Address> nodes, Access access) throws IOException {
        String name = Objects.requireNonNullElse(access.user(), Users.DEFAULT);
        for (Address node : nodes) {
            open(node, name, access);
        }
    }

    private void open(Address node, String name, Access access) throws IOException {
        try (Connection connection = Connection.open(node, new Access(user, password, access.tls(), access.timeoutMs()))) {
            connection.call("ACL", "SETUSER", name, "on", "~*", "&*", "+@all");
            if (!letsIn(node, access)) {
                if (access.password() == null) {
                    throw new IOException("the user " + name + " has a password; give it a new one with --askpass or -a");
                }
                connection.call("ACL", "SETUSER", name, ">" + access.password());
            }
        }
    }

    private static boolean letsIn(Address node, Access access) throws IOException {
        try (Connection connection = Connection.open(node, access)) {
            connection.call("PING");
            return true;
        } catch (ErrorReply refused) {
            // a node that is still loading answers with another error
            return !refused.is("NOAUTH", "WRONGPASS");
        }
    }
}
