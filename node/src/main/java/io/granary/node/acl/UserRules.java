package io.granary.node.acl;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules of one user at one moment. They are immutable, and a change replaces them as a whole. */
public final class UserRules {

    static final String ROLE_RULE = "role=";

    private final boolean enabled;
    private final boolean nopass;
    private final boolean checksPayloads;
    private final List<String> passwords;
    private final List<Selector> own;
    private final List<Role> roles;
    private final List<Selector> selectors;
    private final boolean unrestricted;
    private final boolean tenant;

    /** Made at the first use. Each thread gets an equal text. */
    private @Nullable String shown;
    private volatile @Nullable PushedKeys pushedKeys;

    /**
     * @param nopass         whether every password works
     * @param checksPayloads whether payloads of RESTORE are checked deeply
     * @param passwords      their SHA-256 in hexadecimal digits
     * @param own            the root selector, then the others
     */
    UserRules(boolean enabled, boolean nopass, boolean checksPayloads, List<String> passwords, List<Selector> own, List<Role> roles) {
        this.enabled = enabled;
        this.nopass = nopass;
        this.checksPayloads = checksPayloads;
        this.passwords = List.copyOf(passwords);
        this.own = List.copyOf(own);
        this.roles = List.copyOf(roles);
        selectors = List.copyOf(Stream.concat(own.stream(), roles.stream().flatMap(role -> role.selectors().stream())).toList());
        unrestricted = selectors.stream().anyMatch(Selector::unrestricted);
        tenant = selectors.stream().anyMatch(selector -> !selector.keys().isEmpty());
    }

    /** The same rules with other passwords. */
    UserRules withPasswords(boolean anyWorks, List<String> hashes) {
        return new UserRules(enabled, anyWorks, checksPayloads, hashes, own, roles);
    }

    /** The same rules with other roles. */
    UserRules withRoles(List<Role> others) {
        return new UserRules(enabled, nopass, checksPayloads, passwords, own, others);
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

    /** Whether any selector, also of a role, has a key pattern other than {@code ~*}. */
    boolean isTenant() {
        return tenant;
    }

    /** The selectors that are given to the user directly, the root selector first. */
    public List<Selector> ownSelectors() {
        return own;
    }

    /** The selectors that decide about a request: the user's own, then those of its roles. */
    List<Selector> selectors() {
        return selectors;
    }

    /** The keys that push messages may name. They are computed at the first use. */
    public PushedKeys pushedKeys() {
        PushedKeys known = pushedKeys;
        if (known == null) {
            known = new PushedKeys(this);
            pushedKeys = known;
        }
        return known;
    }

    List<Role> roles() {
        return roles;
    }

    public List<String> roleNames() {
        return roles.stream().map(Role::name).toList();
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
            known = String.join(" ", parts());
            shown = known;
        }
        return known;
    }

    /** The parts of {@link #text}: the user's own rules and, if it holds roles, the rule {@code role=}. */
    public List<String> parts() {
        StringBuilder text = new StringBuilder(String.join(" ", flags())).append(' ');
        passwords.forEach(hash -> text.append('#').append(hash).append(' '));
        text.append(Selector.text(own));
        return roles.isEmpty() ? List.of(text.toString()) : List.of(text.toString(), ROLE_RULE + String.join(",", roleNames()));
    }
}
