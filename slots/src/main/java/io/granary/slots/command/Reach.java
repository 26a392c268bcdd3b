package io.granary.slots.command;

/**
 * What a command can show or change besides the keys and channels that its request names. This column of the command table keeps tenants
 * apart: the permission check applies it to each user whose key patterns do not cover all keys.
 *
 * <p>A command without keys that declares nothing is {@link #SHARED}, so a forgotten declaration refuses a tenant and leaks nothing.
 */
public enum Reach {
    /** Nothing private. The command uses the keys and channels in its request, the client's own connection, or public facts. */
    REQUEST,
    /**
     * The body skips what the user may not read, with {@link SlotCall#readableKeys} for names, {@link SlotCall#queryableKeys} for
     * values, or {@link SlotCall#usableChannels}. It refuses to change what is not the user's own.
     */
    FILTERED,
    /** All keys of some databases. The user needs {@code ~*}, or a rule that names the command. */
    ALL_KEYS,
    /** State of all users. The user needs {@code ~*} in all databases, or a rule that names the command. */
    SHARED,
    /**
     * The node or the cluster. A user with key patterns needs {@code +@admin}, or a rule that names the command or its container. A user
     * without a key pattern in any selector or role is an operator, and needs no such rule.
     */
    ADMINISTRATION
}
