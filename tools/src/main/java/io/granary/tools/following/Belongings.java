package io.granary.tools.following;

import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Names the users and the cached scripts of an old server. Neither {@code follow} nor {@code import} copies them. */
public final class Belongings {

    private Belongings() {}

    /** What the operator has to do about them. */
    public static List<String> warnings(Connection server, Connection target) throws IOException {
        List<String> warnings = new ArrayList<>();
        List<String> users = new ArrayList<>(users(server));
        users.removeAll(users(target));
        users.remove("default");
        if (!users.isEmpty()) {
            warnings.add("these users are not copied: " + String.join(", ", users) + ". Create those that you need with ACL SETUSER");
        }
        if (server.text("INFO", "commandstats").contains("cmdstat_evalsha")) {
            warnings.add("cached scripts are not copied. Applications that use EVALSHA have to send a script again after NOSCRIPT, "
                    + "as most clients do");
        }
        return warnings;
    }

    private static List<String> users(Connection server) throws IOException {
        try {
            return server.call("ACL", "USERS").items().stream().map(Frame::text).toList();
        } catch (ErrorReply _) {
            return List.of();   // a server before Redis 6, or a user who may not ask
        }
    }
}
