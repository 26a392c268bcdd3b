package io.granary.tools.client;

import io.granary.gossip.Output;
import java.util.regex.Pattern;

/**
 * The errors of servers that only their text tells apart, mostly because their code is ERR. Released versions of Redis, Valkey and Granary
 * send these texts. For all other errors, use {@link ErrorReply#code}.
 */
public enum ErrorText {
    UNKNOWN_COMMAND("unknown command"),
    /** The server does not know a command, a subcommand or an option. */
    UNKNOWN_WORD("^ERR unknown"),
    /** A command of Granary needs another one, which the configuration has removed. */
    NEEDS_REMOVED_COMMAND("which rename-command has removed"),
    WRONG_ARITY("wrong number of arguments"),
    /** The server has no room for another client. It closes the connection after this error. */
    TOO_MANY_CLIENTS("^ERR max number of clients"),
    /** The reply to AUTH of a server that needs no password. */
    NO_PASSWORD_SET("without any password configured"),

    // ---- clusters ----

    CLUSTER_DISABLED("cluster support disabled"),
    UNKNOWN_NODE("^ERR Unknown node"),
    /** A replica was told to forget its own primary. */
    OWN_PRIMARY("^ERR Can't forget my master"),
    FAILOVER_AT_PRIMARY("send CLUSTER FAILOVER to a replica"),
    /** The source of a move has lost its last slot, and has already become a replica of the target. */
    SETSLOT_AT_REPLICA("^ERR Please use SETSLOT only with masters"),
    /** A node of Granary refuses CLUSTER SETSLOT for a moment, for example while it hands over other slots. */
    SETSLOT_LATER(Output.Answer.TRY_AGAIN),
    /** The message of a slot migration whose target is full. */
    IMPORT_OUT_OF_MEMORY("\\(OOM\\)"),

    // ---- data ----

    /** Redis, Valkey and Granary have different texts for a missing database. */
    NO_SUCH_DATABASE("^ERR (DB index|SELECT is not allowed)"),
    NO_SUCH_KEY("^ERR no such key$"),
    NO_SUCH_SERIES("TSDB: the key does not exist"),
    NO_SUCH_DICTIONARY("could not open dict key"),
    /** RESTORE does not know the type or the format of a value. */
    UNKNOWN_FORMAT("^ERR (Bad data format|DUMP payload version or checksum are wrong)"),
    /** The name of an index, an alias or a library of functions is taken. */
    NAME_TAKEN("already exists"),
    HOTKEYS_RUNNING("in progress");

    private final Pattern pattern;

    ErrorText(String pattern) {
        this.pattern = Pattern.compile(pattern);
    }

    /** @param error as the server has sent it */
    public boolean isIn(String error) {
        return pattern.matcher(error).find();
    }
}
