package io.granary.slots.command;

/** What the user of one request may do with keys, and with the objects that are named like keys. */
public interface KeyRights {

    /** The keys whose names a reply may list. */
    NameFilter readableKeys();

    /** The keys whose content this request may read. Only the selectors that allow the request count. */
    NameFilter queryableKeys();

    NameFilter writableKeys();

    /**
     * Records in ACL LOG that the user has no permission for a named object, and returns the error to throw.
     *
     * @param kind how the error calls the object, such as "a key"
     */
    CommandException denied(String name, String kind);

    /** The error of {@link #denied}. It omits the name, which may be that of another user's object. */
    static CommandException refusal(String kind) {
        return new CommandException("NOPERM No permissions to access " + kind);
    }
}
