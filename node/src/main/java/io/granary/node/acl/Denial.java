package io.granary.node.acl;

import io.granary.node.config.Latin1;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import org.jspecify.annotations.Nullable;

/**
 * Why a user may not run a request.
 *
 * @param argument the index of the key or channel that is not allowed; 0 if the command itself or a database is not
 * @param database the number of the database that is not allowed, or the command that uses it ({@link DatabaseRule#denied}); null for
 *     another reason
 */
public record Denial(Reason reason, int argument, @Nullable String database) {

    Denial(Reason reason, int argument) {
        this(reason, argument, null);
    }

    /** ACL LOG shows this much of a name. */
    public static final int NAME_BYTES_MAX = 1024;

    /** The reason for a denial. The reasons are in ascending order of importance. */
    public enum Reason {
        DATABASE, COMMAND, KEY, AUTH, CHANNEL, TLS_CERT;

        /** As ACL LOG shows it. */
        public String text() {
            return Latin1.lower(name()).replace('_', '-');
        }
    }

    /**
     * Whether this denial is more important than that of another selector. Redis reports the last key or channel that no
     * selector allows.
     */
    boolean saysMoreThan(Denial other) {
        return reason == other.reason ? argument > other.argument : reason.compareTo(other.reason) > 0;
    }

    /** The name of the denied command, key or channel. A long name is truncated. */
    public String object(Command<?> command, Request request) {
        return database != null ? database
                : reason == Reason.COMMAND ? command.fullName() : request.toText(argument, NAME_BYTES_MAX);
    }

    /** The error for the client, without its code. */
    public String message(String user, Command<?> command) {
        return reason == Reason.COMMAND ? commandMessage(user, command)
                : "No permissions to access " + (reason == Reason.DATABASE ? "" : "a ") + reason.text();
    }

    /** The answer of ACL DRYRUN, which contains the name of the key or channel. */
    public String explanation(String user, Command<?> command, Request request) {
        return switch (reason) {
            case COMMAND -> commandMessage(user, command);
            case DATABASE -> "User " + user + " has no permissions to access database " + object(command, request);
            default -> "User " + user + " has no permissions to access the '" + object(command, request) + "' " + reason.text();
        };
    }

    private static String commandMessage(String user, Command<?> command) {
        return "User " + user + " has no permissions to run the '" + command.fullName() + "' command";
    }
}
