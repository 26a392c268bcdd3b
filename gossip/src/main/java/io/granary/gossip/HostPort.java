package io.granary.gossip;

/**
 * The two parts of {@code host:port}. Redis writes an IPv6 address with brackets in some places and without them in others, such as
 * {@code ::1:7000} in CLUSTER NODES, so the port always follows the last colon. Neither part is validated, because each command has its own
 * error text.
 *
 * @param host as it was written; empty if the text has no colon
 * @param port the whole text if it has no colon
 */
public record HostPort(String host, String port, boolean hasColon) {

    public static HostPort split(String text) {
        int colon = text.lastIndexOf(':');
        return new HostPort(text.substring(0, Math.max(0, colon)), text.substring(colon + 1), colon >= 0);
    }

    /** Joins the parts, with brackets around an IPv6 address. */
    public static String join(String host, int port) {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }

    public boolean hasBrackets() {
        return host.startsWith("[") && host.endsWith("]");
    }

    /** The host without the brackets of an IPv6 address. */
    public String bareHost() {
        return hasBrackets() ? host.substring(1, host.length() - 1) : host;
    }
}
