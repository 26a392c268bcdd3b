package io.granary.node.client;

/**
 * The errors for the client of a write that has run, if the reply cannot be sent. The changes may last or be lost.
 *
 * <p>Clients send a request again by themselves after some errors, such as CLUSTERDOWN, TRYAGAIN, NOREPLICAS or UNBLOCKED: in Redis, these
 * say that the command has not run. So does MISCONF, after which applications try again. Some clients also do so after their connection
 * has ended. Here the write could then be done twice. So it gets an error that clients pass on to the application.
 */
final class Unconfirmed {

    static final String WITHOUT_LEASE = because("the other primaries have not confirmed this one in time");
    static final String REPLACED = because("this node has become a replica");
    static final String WITHOUT_REPLICAS = because("too few replicas have confirmed the changes in time");
    static final String REVOKED_POP = because("a planned change could not wait for the reply, so popped elements return to their queue");

    /** The error instead of all these if the requests have certainly changed nothing. */
    static final String READ = "TRYAGAIN This node cannot confirm that its data are current and safe";

    private Unconfirmed() {}

    /** The error while the append-only file cannot be written; {@code reason} is that of the operating system. */
    static String unwritten(String reason) {
        return because("Errors writing to the AOF file: " + reason);
    }

    private static String because(String reason) {
        return "UNCONFIRMED The command has run, but its changes may be lost: " + reason;
    }
}
