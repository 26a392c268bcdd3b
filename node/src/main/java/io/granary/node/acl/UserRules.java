package io.granary.node.acl;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rules of one user at one moment. They are immutable, and a change replaces them as a whole. */
public final class UserRules {

    private final boolean enabled;
    private final boolean nopass;
    private final boolean checksPayloads;
    private final List<String> passwords;
    private final List<Selector> selectors;
    private final boolean unrestricted;

    /** Made at the first use. Each thread gets an equal text. */
    private @Nullable String shown;

    /**
     * @param nopass         whether every password works
     * @param checksPayloads whether payloads of RESTORE are checked deeply
     * @param passwords      their SHA-256 in hexadecimal digits
     * @param selectors      the root selector, then the others
     */
    UserRules(boolean enabled, boolean nopass, boolean checksPayloads, List<String> passwords, List<Selector> selectors) {
        this.enabled = enabled;
        this.nopass = nopass;
        this.checksPayloads = checksPayloads;
        this.passwords = List.copyOf(passwords);
        this.selectors = List.copyOf(selectors);
        unrestricted = selectors.stream().anyMatch(Selector::unrestricted);
    }

    /** The same rules with other passwords. */
    UserRules withPasswords(boolean anyWorks, List<String> hashes) {
        return new UserRules(enabled, anyWorks, checksPayloads, hashes, selectors);
    }

    /** Whether new logins are allowed. */
    public boolean enabled() {
        return enabled;
    }

    /** Whether every password works. */
    public boolean nopass() {
        return nopass;
    }

    boolean checksPayloads() {
        return checksPayloads;
    }

    /** The SHA-256 of each password, in hexadecimal digits. */
    public List<String> passwords() {
        return passwords;
    }

    /** Whether the user may do everything, so that no request needs a check. */
    public boolean unrestricted() {
        return unrestricted;
    }

    /** The permissions that are given to the user directly. */
    public Selector root() {
        return selectors.getFirst();
    }

    /** All selectors, the root selector first. */
    public List<Selector> selectors() {
        return selectors;
    }

    /** Whether a client with this password may log in. */
    public boolean accepts(byte[] password) {
        return enabled && (nopass || PasswordHash.isAmong(passwords, password));
    }

    /** The flags of the user, in the order of Redis. */
    public List<String> flags() {
        List<String> flags = new ArrayList<>(3);
        flags.add(enabled ? "on" : "off");
        if (nopass) {
            flags.add("nopass");
        }
        flags.add(checksPayloads ? "sanitize-payload" : "skip-sanitize-payload");
        return flags;
    }

    /** As ACL LIST, ACL SAVE and CONFIG REWRITE show the rules. */
    public String text() {
        String known = shown;
        if (known == null) {
            known = describe();
            shown = known;
        }
        return known;
    }

    private String describe() {
        StringBuilder text = new StringBuilder(String.join(" ", flags())).append(' ');
        passwords.forEach(hash -> text.append('#').append(hash).append(' '));
        text.append(root().text());
        selectors.stream().skip(1).forEach(selector -> text.append(" (").append(selector.text()).append(')'));
        return text.toString();
    }
}
