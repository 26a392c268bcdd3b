package io.granary.node.log;

import java.util.regex.Pattern;

/**
 * Removes keys and values from the log, for {@code hide-user-data-from-log}. The name of a key often travels in the message of an exception
 * from a module that has no log. So it is recognized by its form: the word "key", and the name in quotes.
 */
final class UserData {

    /** The same text as in the log of Redis. */
    static final String REDACTED = "*redacted*";

    /** Double quotes enclose escapes, as in redis-cli. Single quotes do not, so such a name ends at the last one of its line. */
    private static final Pattern KEY = Pattern.compile("\\bkey (?:\"(?:[^\"\\\\]++|\\\\.)*+\"?(?:\\.{3})?|'.*')");

    private static final int CAUSES_MAX = 10;

    private UserData() {}

    static String withoutKeys(String message) {
        return KEY.matcher(message).replaceAll("key " + REDACTED);
    }

    /** A copy with the types and the stacks of an exception and its causes. Their messages may quote any input. */
    static Throwable withoutMessages(Throwable fault) {
        return withoutMessages(fault, CAUSES_MAX);
    }

    private static Throwable withoutMessages(Throwable fault, int causesLeft) {
        Throwable cause = fault.getCause();
        Throwable copy = new Throwable(fault.getClass().getName() + ": " + REDACTED,
                cause == null || causesLeft == 0 ? null : withoutMessages(cause, causesLeft - 1));
        copy.setStackTrace(fault.getStackTrace());
        return copy;
    }
}
