package io.granary.tools.following;

import io.granary.tools.cluster.InfoText;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds out whether a primary has a later version than those whose snapshots Granary is tested with. It may save values in a new form. */
final class UpstreamVersion {

    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");
    private static final int REDIS = 808;
    private static final int VALKEY = 901;

    private UpstreamVersion() {}

    /** What the operator can do; empty if there is nothing to do. */
    static String advice(UpstreamPrimary primary) {
        InfoText info = primary.info();
        boolean valkey = !info.text("valkey_version").isEmpty();
        String version = info.text(valkey ? "valkey_version" : "redis_version");
        return number(version) <= (valkey ? VALKEY : REDIS) ? ""
                : primary.address() + " has version " + version + " of " + (valkey ? "Valkey" : "Redis")
                + ", which is later than this version of Granary. "
                + "If the copy meets a value that Granary cannot read, it stops and names the key. "
                + "To find out before, save the data there with BGSAVE, and run granary check-rdb with the file";
    }

    /** 808 for 8.8. */
    private static int number(String version) {
        Matcher found = VERSION.matcher(version);
        return found.matches() ? 100 * Integer.parseInt(found.group(1)) + Integer.parseInt(found.group(2)) : 0;
    }
}
