package io.granary.tools.following;

import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds out whether a primary sends scripts to its replicas instead of their changes. A cluster cannot repeat scripts. */
final class UpstreamScripts {

    private static final String SETTING = "lua-replicate-commands";
    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\..*");
    /** From this version on, a server sends changes unless the setting forbids it. */
    private static final int WITH_SETTING = 5;
    /** From this version on, a server always sends changes. */
    private static final int WITHOUT_SCRIPTS = 7;

    private UpstreamScripts() {}

    /**
     * What the operator can do.
     *
     * @param calls how often clients have called each command
     * @return empty if there is nothing to do
     */
    static String advice(UpstreamPrimary primary, Map<String, Long> calls) throws IOException {
        Matcher version = VERSION.matcher(primary.info().text("redis_version"));
        boolean runsScripts = calls.getOrDefault("eval", 0L) + calls.getOrDefault("evalsha", 0L) > 0;
        if (!runsScripts || !version.matches() || Integer.parseInt(version.group(1)) >= WITHOUT_SCRIPTS) {
            return "";
        }
        if (Integer.parseInt(version.group(1)) < WITH_SETTING) {
            return primary.address() + " always sends scripts instead of their changes, which a cluster cannot repeat. "
                    + "If its scripts write, use granary import, or replace the server by Redis 5 or later first";
        }
        return isOff(primary) ? primary.address()
                + " sends scripts instead of their changes, which a cluster cannot repeat. If its scripts write, "
                + "run there first: CONFIG SET " + SETTING + " yes" : "";
    }

    private static boolean isOff(UpstreamPrimary primary) throws IOException {
        try {
            return primary.connection().setting(SETTING).equals("no");
        } catch (ErrorReply _) {
            return false;   // the user may not ask
        }
    }
}
