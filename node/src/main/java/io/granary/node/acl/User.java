package io.granary.node.acl;

/** A user. Connections refer to it while they are logged in. A change of its rules applies to all of them at once. */
public final class User {

    /** The word that begins the line of a user in ACL LIST and in files. */
    public static final String KEYWORD = "user";

    private final String name;
    private final UserUsage usage = new UserUsage();
    private volatile UserRules rules;
    private volatile boolean deleted;

    User(String name, UserRules rules) {
        this.name = name;
        this.rules = rules;
    }

    public String name() {
        return name;
    }

    public UserUsage usage() {
        return usage;
    }

    public UserRules rules() {
        return rules;
    }

    void rules(UserRules newRules) {
        rules = newRules;
    }

    /** Whether the user was deleted. Its connections are closed. */
    public boolean deleted() {
        return deleted;
    }

    /** Deletes the user. Its connections have no rights until they are closed. */
    void delete(UserRules nothing) {
        rules = nothing;
        deleted = true;
    }

    /** The line of ACL LIST. */
    public String text() {
        return KEYWORD + ' ' + name + ' ' + rules.text();
    }
}
