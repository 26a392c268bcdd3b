package io.granary.node.shared;

import io.granary.node.acl.Hmac;
import io.granary.node.acl.PasswordHash;
import io.granary.node.acl.User;
import io.granary.node.acl.Users;
import io.granary.node.config.BusSecrets;
import io.granary.node.config.Configuration;
import io.granary.node.network.Login;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The passwords with which nodes prove to each other that they belong to the same cluster: {@code masterauth}, and those of the user
 * {@code masteruser}.
 *
 * <p>Backups and ACL LIST show the hash of a password, so a proof needs the password itself. A node has it from {@code masterauth},
 * {@code requirepass} or a user line. After ACL SETUSER, the nodes have only the hash of the new password. Until {@code masterauth} is
 * changed, too, they prove that they know both: its value, and that hash. The secret of the bus completes a hash in the same way. It gives
 * nothing away, because a host with this secret can get {@code masterauth} anyway.
 */
final class ClusterKeys {

    /** Who may run this command may see the document. */
    private static final String COMMAND = "cluster|shared";
    static final Set<String> LOGIN_SETTINGS = Set.of("masteruser", SharedSettings.PASSWORD, "requirepass");

    private final Sharing sharing;
    private final Users users;
    private final Configuration configuration;

    /**
     * What a node has to know to prove that it may act as a user.
     *
     * @param hash the SHA-256 of a password of the user, as the ACL keeps it
     * @param password this password, {@code masterauth} or a secret of the bus; empty if this node lacks it
     * @param former whether the nodes have another password now
     */
    record Key(String user, String hash, String password, boolean former) {

        private Key(Login login, boolean former) {
            this(login.name(), PasswordHash.of(login.password()), login.password(), former);
        }

        /** The secret of a {@link Seal}; null if this node lacks the password. */
        byte @Nullable [] secret() {
            return password.isEmpty() ? null : Hmac.derivedKey(password, "granary-shared " + hash);
        }

        /** Never shows the password or the hash. */
        @Override
        public String toString() {
            return user;
        }
    }

    ClusterKeys(Sharing sharing, Users users, Configuration configuration) {
        this.sharing = sharing;
        this.users = users;
        this.configuration = configuration;
    }

    /** The passwords that this node knows, the present ones first. */
    List<Key> known() {
        Login login = Login.of(configuration);
        Set<Key> known = new LinkedHashSet<>();
        if (!login.password().isEmpty()) {
            known.add(new Key(login, false));
        }
        known.addAll(accepted(login.name()));
        for (Login former : formerLogins()) {
            known.add(new Key(former, true));
            hashes(former.name()).forEach(hash -> known.add(new Key(former.name(), hash, former.password(), true)));
        }
        return new ArrayList<>(known);
    }

    private List<Login> formerLogins() {
        return FormerLogins.provable(sharing.document());
    }

    /** The keys with which another node can get the document from this node as this user. */
    List<Key> accepted(String name) {
        Login login = Login.of(configuration);
        Map<String, String> byHash = new HashMap<>();
        Stream.concat(Stream.of(login.password(), login.previousPassword(), configuration.text("requirepass").raw()),
                        formerLogins().stream().map(Login::password))
                .forEach(password -> byHash.put(PasswordHash.of(password), password));
        String substitute = login.name().equals(name) ? login.password() : "";
        Set<Key> accepted = new LinkedHashSet<>();
        for (String hash : hashes(name)) {
            String declared = users.declaredPassword(hash);
            if (declared != null) {
                accepted.add(new Key(name, hash, declared, false));
            }
            accepted.add(new Key(name, hash, byHash.getOrDefault(hash, substitute), false));
            BusSecrets.of(configuration).secrets().forEach(secret -> accepted.add(new Key(name, hash, secret, false)));
        }
        return List.copyOf(accepted);
    }

    /** The present keys, if this node has only the hash of a password. Then it may have no key in common with another member. */
    List<Key> doubtful() {
        List<Key> present = known().stream().filter(key -> !key.former()).toList();
        List<String> complete = present.stream().map(key -> PasswordHash.of(key.password())).toList();
        return present.stream().allMatch(key -> complete.contains(key.hash())) ? List.of() : present;
    }

    /** The hashes of the passwords of a user, if the user may see the document. */
    private List<String> hashes(String name) {
        User user = users.find(name);
        if (user == null || !user.rules().enabled() || !users.mayRun(user, COMMAND)) {
            return List.of();
        }
        if (!user.rules().nopass()) {
            return users.loginRules(user).passwords();
        }
        // This node asks its clients for no password, but other nodes may ask whether it knows theirs.
        Login login = Login.of(configuration);
        return login.password().isEmpty() || !login.name().equals(name) ? List.of() : List.of(PasswordHash.of(login.password()));
    }

    /** Whether this node has no password, and everybody who connects to it may change its users anyway. */
    boolean isOpen() {
        return known().stream().allMatch(Key::former) && users.openToAll() && users.mayRun(users.defaultUser(), COMMAND);
    }

    /** The part of a document that a node needs to prove that it knows the present passwords. */
    SharedDocument passwords(SharedDocument document) {
        List<String> names = List.of(Users.DEFAULT, Login.of(configuration).name());
        return document.only(entry -> (entry.is(SharedKind.USER) && names.contains(entry.name()))
                || (entry.is(SharedKind.ROLE) && names.stream().anyMatch(user -> users.holds(user, entry.name())))
                || (entry.is(SharedKind.SETTING) && LOGIN_SETTINGS.contains(entry.name())));
    }
}
