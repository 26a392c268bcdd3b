package io.granary.slots.command;

import java.util.Locale;

/**
 * A property of a command that the dispatcher checks. COMMAND INFO shows most of the flags in this order. Hidden flags exist only
 * inside the server.
 */
public enum CommandFlag {
    /** May change the data. */
    WRITE,
    /** Reads keys and changes nothing. */
    READONLY,
    /** May use more memory. Refused when the memory limit is reached. */
    DENYOOM,
    /** An administrative command. */
    ADMIN,
    /** Belongs to publish/subscribe. */
    PUBSUB,
    /** Not callable from scripts. */
    NOSCRIPT,
    /** May block the client until data arrives. */
    BLOCKING,
    /** Allowed while the server loads its data. */
    LOADING,
    /** Allowed on a replica whose data is stale. */
    STALE,
    /** Not shown to monitors. */
    SKIP_MONITOR,
    /** Not written to the slow log. */
    SKIP_SLOWLOG,
    /** Runs in a slot that is being imported, even without ASKING. */
    ASKING,
    /** Constant or logarithmic time. */
    FAST,
    /** Needs no authentication. */
    NO_AUTH,
    /** Accepts keys, but does not need any. */
    NO_MANDATORY_KEYS,
    /** Refused while a replica loads new data beside the old data. */
    NO_ASYNC_LOADING,
    /** Not allowed in a transaction. */
    NO_MULTI,
    /**
     * The first key, the last key and the step do not describe all keys. This flag follows from the key specifications and is
     * never declared.
     */
    MOVABLEKEYS,
    /** Allowed while a script runs too long. */
    ALLOW_BUSY,
    /** May be replicated although it is not a write command. */
    MAY_REPLICATE(true),
    /** Disabled until a directive enables it. */
    PROTECTED(true),
    /** Accesses keys that are not among its arguments. */
    TOUCHES_ARBITRARY_KEYS(true),
    /**
     * Takes locks of slots beside those of its keys, because it visits or empties the keyspace, or looks into some slot. A
     * transaction with such a command takes all locks before it begins. Otherwise it would take them out of order.
     */
    WHOLE_KEYSPACE(true),
    /** Runs a script or a function, which may run forever. */
    RUNS_SCRIPT(true),
    /** Removes elements of a list or a sorted set, so that its reply is their only copy. */
    POP(true);

    private final boolean hidden;

    CommandFlag() {
        this(false);
    }

    CommandFlag(boolean hidden) {
        this.hidden = hidden;
    }

    /** The flag in {@link Command#flagBits()}. */
    public long bit() {
        return 1L << ordinal();
    }

    /** Whether replies never show the flag. */
    public boolean hidden() {
        return hidden;
    }

    /** The flag's name in replies. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
