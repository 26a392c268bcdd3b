package io.granary.tools.following;

import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Names the users and the cached scripts of an old server. Neither {@code follow} nor {@code import} copies them. */
public final class UncopiedState {

    /** Before Redis 7, the statistics have no subcommands. */
    private static final Pattern SCRIPTS = Pattern.compile("cmdstat_(evalsha|script:|script\\|load)");

    private UncopiedState() {}

    /** What the operator has to do about them. */
    public static List<String> warnings(Connection server, Connection target) throws IOException {
        List<String> warnings = new ArrayList<>();
        try {
            List<String> users = new ArrayList<>(users(server));
            users.removeAll(users(target));
            users.remove("default");
            if (!users.isEmpty()) {
                warnings.add("these users are not copied: " + String.join(", ", users) + ". Create those that you need with ACL SETUSER");
            }
        } catch (ErrorReply refusal) {
            warnings.add("users are not copied, and cannot be compared: " + refusal.getMessage());
        }
        if (SCRIPTS.matcher(server.text("INFO", "commandstats")).find()) {
            warnings.add("cached scripts are not copied. Applications that use EVALSHA have to send a script again after NOSCRIPT, "
                    + "as most clients do");
        }
        return warnings;
    }

    private static List<String> users(Connection server) throws IOException {
        try {
            return server.call("ACL", "USERS").items().stream().map(Frame::text).toList();
        } catch (ErrorReply refusal) {
            if (refusal.is("NOPERM")) {
                throw refusal;
            }
            return List.of();   // a server before Redis 6
        }
    }
}
