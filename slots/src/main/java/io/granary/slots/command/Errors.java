package io.granary.slots.command;

import io.granary.resp.Request;
import java.util.Locale;

/** The texts of errors that many commands share, exactly as in Redis (server.c, object.c, networking.c). */
public final class Errors {

    public static final CommandException WRONG_TYPE =
            new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
    public static final CommandException SYNTAX = new CommandException("ERR syntax error");
    public static final CommandException NO_SUCH_KEY = new CommandException("ERR no such key");
    public static final CommandException SAME_OBJECT =
            new CommandException("ERR source and destination objects are the same");
    public static final CommandException INDEX_OUT_OF_RANGE = new CommandException("ERR index out of range");
    public static final CommandException DB_INDEX_OUT_OF_RANGE = new CommandException("ERR DB index is out of range");
    public static final CommandException NOT_AN_INTEGER =
            new CommandException("ERR value is not an integer or out of range");
    public static final CommandException NOT_A_FLOAT = new CommandException("ERR value is not a valid float");
    public static final CommandException OUT_OF_RANGE = new CommandException("ERR value is out of range");
    public static final CommandException NOT_POSITIVE =
            new CommandException("ERR value is out of range, must be positive");
    public static final CommandException INVALID_CURSOR = new CommandException("ERR invalid cursor");
    public static final CommandException OVERFLOW = new CommandException("ERR increment or decrement would overflow");
    public static final CommandException NAN_OR_INFINITY =
            new CommandException("ERR increment would produce NaN or Infinity");
    public static final CommandException STRING_TOO_LONG =
            new CommandException("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
    public static final CommandException OFFSET_OUT_OF_RANGE = new CommandException("ERR offset is out of range");
    public static final CommandException BAD_DATA_FORMAT = new CommandException("ERR Bad data format");
    public static final CommandException BUSY_KEY = new CommandException("BUSYKEY Target key name already exists.");
    public static final CommandException OUT_OF_MEMORY =
            new CommandException("OOM command not allowed when used memory > 'maxmemory'.");
    public static final CommandException BEYOND_LIMIT = new CommandException("OOM the request needs more memory than the container of "
            + "this node has left. Give the node more memory (memory-limit), or lower maxmemory");
    public static final CommandException LOADING =
            new CommandException("LOADING Redis is loading the dataset in memory");
    public static final CommandException MASTER_DOWN = new CommandException(
            "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
    public static final CommandException UNSYNCED = new CommandException("MASTERDOWN This replica has not completed its first sync.");
    public static final CommandException UNSAVED = new CommandException(
            "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may"
                    + " modify the data set are disabled, because this instance is configured to report errors during writes if"
                    + " RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details"
                    + " about the RDB error.");
    public static final CommandException READ_ONLY =
            new CommandException("READONLY You can't write against a read only replica.");
    public static final CommandException NO_AUTH = new CommandException("NOAUTH Authentication required.");
    public static final CommandException EXEC_ABORT =
            new CommandException("EXECABORT Transaction discarded because of previous errors.");
    public static final CommandException NO_REPLICAS =
            new CommandException("NOREPLICAS Not enough good replicas to write.");

    /** @param reason the operating system's error for the append-only file */
    public static CommandException unwritten(String reason) {
        return new CommandException("MISCONF Errors writing to the AOF file: " + reason);
    }

    /** The most bytes of a client's text that an error repeats. */
    private static final int ECHO_MAX_BYTES = 128;

    private Errors() {
    }

    /** What EXEC answers when it is refused for a reason that concerns the whole transaction. */
    public static CommandException discarded(CommandException reason) {
        String text = reason.text();
        return new CommandException("EXECABORT Transaction discarded because of: "
                + (text.startsWith("ERR ") ? text.substring(4) : text));
    }

    /** An error with the code {@code ERR} and this text. */
    public static CommandException err(String text) {
        return new CommandException("ERR " + text);
    }

    /** The error for an invalid expiry. The command is given by its {@link Command#fullName()}. */
    public static CommandException invalidExpireTime(String fullName) {
        return err("invalid expire time in '" + fullName + "' command");
    }

    /** The error for too few or too many arguments. */
    public static CommandException wrongArity(Command<?> command) {
        String name = command.fullName();
        // Redis names these commands in capital letters, because they belong to a module
        return wrongArity(command.group() == Group.VECTOR_SET ? name.toUpperCase(Locale.ROOT) : name);
    }

    /** As {@link #wrongArity(Command)}, for a command's body that checks the number of arguments itself. */
    public static CommandException wrongArity(String fullName) {
        return err("wrong number of arguments for '" + fullName + "' command");
    }

    /** The error for an unknown command. It repeats at most 128 bytes of the name and of the arguments. */
    public static CommandException unknownCommand(Request request) {
        StringBuilder arguments = new StringBuilder();
        for (int i = 1; i < request.count() && arguments.length() < ECHO_MAX_BYTES; i++) {
            String argument = text(request, i, ECHO_MAX_BYTES - arguments.length());
            arguments.append('\'').append(argument).append("' ");
        }
        return err("unknown command '" + text(request, 0, ECHO_MAX_BYTES) + "', with args beginning with: " + arguments);
    }

    /** The error for an unknown subcommand of a known command. */
    public static CommandException unknownSubcommand(Request request) {
        return err("unknown subcommand '" + text(request, 1, ECHO_MAX_BYTES) + "'. Try " + upper(request) + " HELP.");
    }

    /**
     * The error for an unknown subcommand, or one with the wrong number of arguments. For bodies that parse their subcommands
     * themselves.
     */
    public static CommandException subcommandSyntax(Request request) {
        return err("unknown subcommand or wrong number of arguments for '" + text(request, 1, ECHO_MAX_BYTES) + "'. Try "
                + upper(request) + " HELP.");
    }

    private static String upper(Request request) {
        return request.toText(0).toUpperCase(Locale.ROOT);
    }

    /** The text of an argument as C prints it: it ends before the first zero byte. */
    public static String text(Request request, int argument) {
        return text(request, argument, Integer.MAX_VALUE);
    }

    /** The text of an argument as C prints it: it ends before the first zero byte, and after {@code max} bytes at the latest. */
    private static String text(Request request, int argument, int max) {
        String text = request.toText(argument, max);
        int zero = text.indexOf('\0');
        return zero < 0 ? text : text.substring(0, zero);
    }
}
