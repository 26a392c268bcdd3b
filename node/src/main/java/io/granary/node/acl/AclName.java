package io.granary.node.acl;

/** Identifies a user or a role. A role may have the name of a user. */
public record AclName(boolean isRole, String name) {

    public static AclName ofUser(String name) {
        return new AclName(false, name);
    }

    public static AclName ofRole(String name) {
        return new AclName(true, name);
    }

    /** The user or role of a line of ACL LIST. */
    public static AclName ofLine(String line) {
        String[] words = line.split(" ", 3);
        return new AclName(words[0].equals(Role.KEYWORD), words[1]);
    }

    public String keyword() {
        return isRole ? Role.KEYWORD : User.KEYWORD;
    }
}
